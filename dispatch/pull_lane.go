package dispatch

import (
	"time"

	"github.com/hashicorp/go-hclog"

	"example.com/belfry/dispatch/event"
	"example.com/belfry/dispatch/internal/outage"
	"example.com/belfry/dispatch/outbox"
	"example.com/belfry/dispatch/report"
)

// reasonUnconfirmed is why an event of a pull profile became a dead letter.
const reasonUnconfirmed = "it was not confirmed within the maximum age of its endpoint"

// pulled is what the owner keeps of the lane of a pull profile.
type pulled struct {
	// Nothing has to be swept before expiry while the config stays at index.
	expiry time.Time
	index  uint64
	// answered is closed when a settlement of the lane is answered; nil: nobody waits.
	answered chan struct{}
}

// polled reports whether a delivery is for a pull profile.
func (d *Dispatcher) polled(o *outbox.Delivery) bool {
	p, err := d.opts.Resolver.Profile(o.Event.Account, o.Target.ProfileID)
	return err == nil && p.Pulls() && meant(p.CreatedIndex, o)
}

// checkPulled keeps the lane of a pull profile from sending. All that is left to do for
// it unasked is to end deliveries that are obsolete or too old.
func checkPulled(t *turn) decision {
	l := t.lane
	if !l.settings.profile.Pulls() {
		return ready
	}
	t.forgetWebhook(l)
	if l.pulled.index != l.settings.index || !t.now.Before(l.pulled.expiry) {
		l.pulled.index, l.pulled.expiry = l.settings.index, time.Time{}
		for group := range t.d.opts.Groups.Of(l.key.Account) {
			next, err := t.sweep(group)
			if err != nil {
				t.d.report.Tell(hclog.Error, report.Subject{What: outboxUnreadable}, 1, "error", err)
				l.pulled.expiry = time.Time{}
				return decision{reason: event.BlockedStorage, until: t.now.Add(time.Second)}
			}
			if l.pulled.expiry.IsZero() || !next.IsZero() && next.Before(l.pulled.expiry) {
				l.pulled.expiry = next
			}
		}
	}
	if l.pulled.expiry.IsZero() {
		t.retire(l, t.now)
		return decision{idle: true}
	}
	// A scheduled check stays in the heap until its time, even if the lane is forgotten.
	t.wakeLane(l, t.now.Add(min(l.pulled.expiry.Sub(t.now), holdRecheck)))
	return decision{reason: event.BlockedAwaitingPoll}
}

// forgetWebhook drops what a lane has from the time when its profile pushed, or existed.
func (s *scheduler) forgetWebhook(l *lane) {
	s.returnQueue(l)
	if l.receiver.breaker.Open {
		s.breakers(-1)
	}
	l.receiver, l.answered = receiver{}, time.Time{}
	s.health.failing.Remove(l.key)
}

// sweep ends the obsolete and the expired deliveries at the front of the lane in an event
// group. It returns when to sweep again; zero: nothing is pending there.
func (t *turn) sweep(group int) (next time.Time, _ error) {
	l := t.lane
	if !t.owned[l.key.Partition].claimed.Has(group) {
		return t.now.Add(claimBackoff), nil
	}
	end := func(o *outbox.Delivery) time.Time {
		return l.settings.profile.PullEnd(since(t.d.withEffectiveAge(o, l.settings.profile.ResumedAt)))
	}
	waits := func(o *outbox.Delivery) bool {
		return o.ConfigIndex > l.settings.index || t.orphaned(l, o) == "" && t.now.Before(end(o))
	}
	store := t.d.opts.Groups.Store(group)
	front, err := store.Peek(l.key, outbox.Position{}, 1, MaxBatchBytes)
	if len(front) == 0 {
		return time.Time{}, err
	}
	if first := &front[0].Delivery; waits(first) {
		return t.now.Add(max(end(first).Sub(t.now), behindRecheck)), nil
	}
	front, err = store.Peek(l.key, outbox.Position{}, maxPendingReview, MaxBatchBytes)
	var ends outcomeSet
	missed := false // an event has expired that the receiver could have polled
	for i := range front {
		o := &front[i].Delivery
		if waits(o) || t.have[o.ID] != nil {
			break
		}
		if why := t.orphaned(l, o); why != "" {
			ends.add(t.d.retracted([]outbox.Delivery{*o}, l.epoch, why))
		} else {
			ends.add(t.d.giveUp([]outbox.Delivery{*o}, l.epoch, outbox.OutcomeExpired, reasonUnconfirmed))
			missed = missed || o.Event.Channel != event.ChannelOperator && l.settings.state == profileActive
		}
	}
	if missed {
		t.health.observe(l, group, &ends, outage.Observation{Kind: outage.Final, At: t.now, Failure: outage.Failure{Outcome: outbox.OutcomeExpired}})
	}
	t.settleUntaken(l, group, ends)
	return t.now.Add(groupRecheck), err // or when the settlements are answered
}

// settleUntaken proposes the end of deliveries that were never taken. They count as held
// until the answer, so that nothing else ends or sends them meanwhile.
func (s *scheduler) settleUntaken(l *lane, group int, out outcomeSet) {
	if len(out.settlements) == 0 {
		return
	}
	for i := range out.settlements {
		s.have[out.settlements[i].DeliveryID] = l
	}
	s.count(len(out.settlements))
	s.propose(group, finding{outcomeSet: out})
}

// pulledAnswered goes on with the lane of a pull profile after a settlement.
func (s *scheduler) pulledAnswered(l *lane) {
	if l.pulled.answered != nil {
		close(l.pulled.answered)
	}
	l.pulled = pulled{}
	s.makeReady(l)
}
