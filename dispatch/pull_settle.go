package dispatch

import (
	"cmp"
	"context"
	"errors"
	"maps"
	"slices"
	"time"

	"example.com/belfry/dispatch/event"
	"example.com/belfry/dispatch/history"
	"example.com/belfry/dispatch/internal/outage"
	"example.com/belfry/dispatch/outbox"
	"example.com/belfry/dispatch/report"
	"example.com/belfry/dispatch/webhook"
	"example.com/belfry/fsm/model"
)

// conclusion asks the owner of a partition to settle deliveries of a pull profile.
type conclusion struct {
	Account   string `json:"account"`
	ProfileID string `json:"profileId"`
	// Confirmed covers the deliveries that the receiver has.
	Confirmed outbox.Cursor `json:"confirmed"`
	// Failed are deliveries for which the transform failed in a poll: the errors by their ids.
	Failed map[string]string `json:"failed,omitempty"`
	// Unwanted are deliveries that a poll found no subscription for: the reasons by their ids.
	Unwanted map[string]string `json:"unwanted,omitempty"`
}

// concluding is a conclusion that this node carries out, a command at a time.
type concluding struct {
	conclusion
	key outbox.LaneKey

	// The result of a step.
	proposed int
	answered <-chan struct{} // nil: nothing is left to do
}

func errUnsettled(cause error) error {
	return model.Errorf(model.CodeUnknownOutcome, "not all events were confirmed in time: retry the request").WithCause(cause)
}

// conclude returns when none of the deliveries is pending any more, with the number that
// it has settled itself.
func (d *Dispatcher) conclude(ctx context.Context, c *concluding) (n int, err error) {
	for {
		if stopped := d.ask(ctx, func(s *scheduler) { err = c.step(s) }); stopped != nil {
			return n, errUnsettled(stopped)
		}
		if err != nil || c.answered == nil {
			return n, err
		}
		n += c.proposed
		select {
		case <-c.answered:
		case <-time.After(groupRecheck):
		case <-ctx.Done():
			return n, errUnsettled(context.Cause(ctx))
		}
	}
}

// step proposes the next settlements.
func (c *concluding) step(s *scheduler) error {
	c.proposed, c.answered = 0, nil
	for group, store := range s.d.opts.Groups.Of(c.key.Account) {
		if o := s.owned[c.key.Partition]; o == nil || !o.claimed.Has(group) {
			return model.Errorf(model.CodeUnavailable, "this node does not own partition %d", c.key.Partition)
		}
		ds, err := c.pending(group, store)
		if err != nil {
			return err
		}
		if len(ds) > 0 {
			c.propose(s, group, ds)
			break
		}
	}
	return nil
}

// pending returns the next deliveries to settle in an event group.
func (c *concluding) pending(group int, store *outbox.Store) (ds []outbox.Delivery, _ error) {
	for _, id := range slices.AppendSeq(slices.Collect(maps.Keys(c.Failed)), maps.Keys(c.Unwanted)) {
		o, ok, err := store.Delivery(id)
		if err != nil {
			return nil, err
		}
		if ok && !o.Status.Final() {
			ds = append(ds, o)
		}
	}
	covered, err := store.Covered(c.key, c.Confirmed[group], event.MaxPollEvents, event.MaxPollBytes)
	return append(ds, covered...), err
}

func (c *concluding) propose(s *scheduler, group int, ds []outbox.Delivery) {
	l := s.lane(c.key)
	s.readConfig(l, s.d.opts.Now())
	if l.pulled.answered == nil {
		l.pulled.answered = make(chan struct{})
	}
	c.answered = l.pulled.answered
	if s.settling >= MaxSettling || s.unsettled >= s.d.opts.MaxUnsettled {
		return
	}
	var out outcomeSet
	var confirmed, failed bool // notices count for neither
	for i := range ds {
		switch why := cmp.Or(s.orphaned(l, &ds[i]), c.Unwanted[ds[i].ID]); {
		case s.have[ds[i].ID] != nil, ds[i].ConfigIndex > l.settings.index: // left to a later step
		case why != "": // polls pass over it
			out.add(s.d.retracted(ds[i:i+1], l.epoch, why))
		default:
			out.add(c.outcome(s.d, ds[i:i+1], l.epoch))
			c.proposed++
			if ds[i].Event.Channel != event.ChannelOperator {
				_, dead := c.Failed[ds[i].ID]
				confirmed, failed = confirmed || !dead, failed || dead
			}
		}
	}
	now := s.d.opts.Now()
	switch {
	case confirmed:
		s.health.observe(l, group, &out, outage.Observation{Kind: outage.Success, At: now})
	case failed:
		why := outage.Failure{Outcome: string(webhook.ClassTemporary), ErrorClass: string(webhook.ErrorTransform)}
		s.health.observe(l, group, &out, outage.Observation{Kind: outage.Final, At: now, Failure: why})
	}
	s.settleUntaken(l, group, out)
}

// outcome returns the outcome of the single delivery in one: delivered if it is confirmed, or a dead letter if
// its transform failed. The history shows it as an attempt without a request.
func (c *concluding) outcome(d *Dispatcher, one []outbox.Delivery, epoch uint64) outcomeSet {
	o, res, status := &one[0], webhook.Result{Class: webhook.ClassOK}, event.StatusDelivered
	if why, failed := c.Failed[o.ID]; failed {
		res, status = shapeFailure(transformError(errors.New(why)), time.Time{}), event.StatusDead
	} else {
		d.opts.Figures.Confirmed(o.Event.Account, o.Target.ProfileID)
	}
	res.Started = d.opts.Now()
	seen, failure := d.view(res, o.Attempt+1, ""), failureOf(status, res)
	return outcomeSet{
		settlements: settlements(one, epoch, outbox.Settlement{Status: status, Failure: failure}, 1),
		ends:        []report.End{{Of: o, Entry: history.Entry{Status: status, Attempt: &seen}, Why: res.Error}},
	}
}
