package dispatch

import (
	"github.com/hashicorp/go-hclog"

	"example.com/belfry/dispatch/event"
	"example.com/belfry/dispatch/internal/cache"
	"example.com/belfry/dispatch/internal/outage"
	"example.com/belfry/dispatch/outbox"
	"example.com/belfry/dispatch/report"
	"example.com/belfry/dispatch/webhook"
	"example.com/belfry/fsm/model"
)

// Log messages about the health of webhooks.
const (
	webhookFails     = "a webhook is failing"
	webhookDown      = "a webhook is down: its circuit breaker is open, and deliveries stay pending until a probe succeeds"
	webhookBack      = "a webhook has recovered"
	outboxUnreadable = "deliveries could not be read from the outbox, will retry"
	profileUnread    = "the profile could not be read; its deliveries stay pending"
)

// maxFailing is how many failing destinations are remembered. Beyond that the one
// whose last failure is oldest is evicted.
const maxFailing = 10_000

// health keeps the consecutive failed attempts of each destination, to show them, and to log
// when one begins to fail and when it works again. Lanes cannot do that, because an idle
// lane is forgotten. It belongs to the goroutine of the lanes.
type health struct {
	log     *report.Log
	failing cache.LRU[outbox.LaneKey, incident]
	groups  *outbox.Set
	settle  *settlers
}

// incident is a run of failed attempts at one URL, as far as this node has made them.
type incident struct {
	event.Incident
	failed  int
	created uint64 // config index at which the profile was created
}

// of reports whether the incident is that of a profile as it is now.
func (o *incident) of(url string, created uint64) bool {
	return o.failed > 0 && (o.URL == "" || o.URL == url && o.created == created)
}

// with returns the incident after another failed attempt.
func (o *incident) with(a *attempt) incident {
	res := &a.result
	seen := &event.Attempt{
		At: res.Started, Outcome: string(res.Class), StatusCode: res.StatusCode, ErrorClass: string(res.ErrorClass), Error: res.Error, Response: string(res.Body),
	}
	next := incident{event.IncidentOf(a.url, seen), o.failed + 1, a.created}
	if next.Since = next.At; o.of(a.url, a.created) {
		next.Since = o.Since
	}
	return next
}

// answered logs when a destination begins to fail, counts as down, and works
// again.
func (h *health) answered(a *attempt, opened, closed bool) {
	k := a.lane.key
	before, _ := h.failing.Peek(k)
	failed := before.failed
	if failed > 0 { // perhaps in an earlier lane
		a.lane.sound, a.lane.unsound = false, true
	}
	if a.result.Class == webhook.ClassOK {
		h.failing.Remove(k)
	} else {
		h.failing.Add(k, before.with(a))
	}
	first := &a.request.deliveries[0]
	account, t, res := first.Event.Account, first.Target, a.result
	tell := func(level hclog.Level, what string, args ...any) {
		h.log.Tell(level, report.About(what, account, t), 1, report.Named(t, args...)...)
	}
	switch ok := res.Class == webhook.ClassOK; {
	case opened:
		tell(hclog.Warn, webhookDown, "outcome", res.Class, "status", res.StatusCode, "error", event.Unquoted(res.Error))
	case closed, ok && failed > 0:
		tell(hclog.Info, webhookBack, "failed_attempts", failed)
	case !ok && failed == 0:
		tell(hclog.Warn, webhookFails, "outcome", res.Class, "status", res.StatusCode, "error", event.Unquoted(res.Error))
	}
}

// signOf is what an attempt shows of its webhook.
//
// INV dispatch-notices-end: a notice that cannot be delivered leads to no other.
func signOf(a *attempt) outage.Sign {
	res, first := &a.result, &a.request.deliveries[0]
	if res.Class == webhook.ClassOK {
		return outage.Sign{Kind: outage.Success, At: res.Started.Add(res.Duration)}
	}
	s := outage.Sign{Kind: outage.First, At: res.Started, Failure: outage.Failure{Outcome: string(res.Class), StatusCode: res.StatusCode, ErrorClass: string(res.ErrorClass)}}
	switch {
	case first.Event.Channel == event.ChannelOperator, a.pause.gone && first.Target.ProfileID != "": // the latter has a notice of its own
		s.Kind = outage.Quiet
	case a.settlements[0].Status == event.StatusDead, a.lane.receiver.breaker.Open:
		s.Kind = outage.Final
	case first.Attempt > first.Base:
		s.Kind = outage.Retry
	}
	return s
}

// show has the outbox record a sign of a lane's webhook, with the outcomes that are about to be settled in a
// group. If the run of failures began in another group, the sign goes there alone.
func (h *health) show(l *lane, group int, out *outcomes, s outage.Sign) {
	profileID := profileOf(l.key) // without one, the run is shared with other lanes
	if s.Kind == outage.Success && l.sound && profileID != "" || h.groups.Store(group).Level() < model.LevelFour {
		return
	}
	s.Subject = outage.Subject{Key: outage.Key{Account: l.key.Account, ProfileID: profileID}, Created: l.settings.created}
	_, where, recorded := h.groups.Outage(s.Account, s.ProfileID)
	unsettled := l.unsound
	l.unsound = s.Kind != outage.Success
	switch l.sound = !l.unsound && !recorded && !unsettled; {
	case l.sound:
	case recorded && where != group:
		h.settle.sendSign(where, s)
	default:
		s.Settlement = 1
		out.signs = append(out.signs, s)
	}
}
