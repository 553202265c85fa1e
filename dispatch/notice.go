package dispatch

import (
	"strconv"

	"example.com/belfry/dispatch/event"
	"example.com/belfry/dispatch/outbox"
	"example.com/belfry/dispatch/report"
	"example.com/belfry/dispatch/webhook"
	"example.com/belfry/fsm/model"
)

// tell passes on a notice. There are no notices about notices: with a dead
// webhook they would never end.
func (d *Dispatcher) tell(channel string, n report.Notice) {
	if d.opts.OnNotice != nil && channel != event.ChannelOperator {
		d.opts.OnNotice(n)
	}
}

// tellDead reports that a delivery became a dead letter, unless its event is being erased.
func (d *Dispatcher) tellDead(o *outbox.Delivery, s *outbox.Settlement) {
	if d.hidden(o) {
		return
	}
	d.tell(o.Event.Channel, report.Dead(o, s.Attempt, s.Failure))
}

// tellState notifies the account that a circuit breaker opened or closed. From feature level 5 it does
// nothing, because the outbox then queues the notices about failing webhooks.
func (d *Dispatcher) tellState(a *attempt, name string, res webhook.Result) {
	first := &a.request.deliveries[0]
	if d.opts.Groups.Store(first.Group).Level() >= model.LevelFive {
		return
	}
	fields := map[string]any{"at": res.Started, "outcome": string(res.Class), "statusCode": res.StatusCode, "error": res.Error}
	d.tell(first.Event.Channel, report.Notice{
		Account: first.Event.Account, Name: name, ProfileID: first.Target.ProfileID,
		ID:     name + "-" + first.ID + "-" + strconv.Itoa(first.Attempt+1),
		Fields: report.WithDestination(fields, first),
	})
}
