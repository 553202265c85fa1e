package dispatch

import (
	"time"

	"example.com/belfry/dispatch/event"
	"example.com/belfry/dispatch/outbox"
	"example.com/belfry/dispatch/webhook"
	"example.com/belfry/fsm/model"
)

// Why a delivery is obsolete, as shown to users.
const (
	orphanAccount   = "its account was deleted"
	orphanProfile   = "its endpoint was deleted"
	orphanRecreated = "its endpoint was deleted; the current endpoint with this id was created after the event was accepted"
	orphanUnmatched = "its subscriptions were deleted after the event was accepted"
)

const (
	// lookPause is the minimum time between two checks of the config by paused
	// lanes: there may be many lanes, and many changes.
	lookPause = time.Second
	// maxPendingReview is how many pending deliveries of a pull profile are
	// checked at a time.
	maxPendingReview = 256
)

// meant reports whether an object created at a config index is the one that a
// delivery was matched with, not a later one with the same id.
//
// INV dispatch-obsolete-never-sent: an event accepted for an object is never
// sent to a later one with the same id.
func meant(createdIndex uint64, o *outbox.Delivery) bool { return createdIndex <= o.ConfigIndex }

// orphaned returns why a delivery of the lane is obsolete; empty: it is not.
func (s *scheduler) orphaned(l *lane, o *outbox.Delivery) string {
	switch {
	case l.settings.state == profileDeleted && o.Target.ProfileID == "":
		return orphanAccount
	case l.settings.state == profileDeleted:
		return orphanProfile
	case o.Target.ProfileID != "" && !meant(l.settings.profile.CreatedIndex, o):
		return orphanRecreated
	case s.d.hidden(o):
		return event.ReasonErased
	case o.ConfigIndex != 0 && o.ConfigIndex == s.d.opts.Subscriptions.ConfigIndex(): // nothing has changed since its match
		return ""
	}
	return s.d.unsubscribed(o)
}

// obsolete is orphaned for a delivery that may be newer than this node's config.
func (s *scheduler) obsolete(l *lane, o *outbox.Delivery) string {
	if o.ConfigIndex > l.settings.index {
		return ""
	}
	return s.orphaned(l, o)
}

func (d *Dispatcher) unsubscribed(o *outbox.Delivery) string {
	if ids := o.Target.Matched(); len(ids) > 0 && !d.opts.Subscriptions.AliveAt(o.Event.Account, o.Event.Channel, ids, o.ConfigIndex) {
		return orphanUnmatched
	}
	return ""
}

// Orphaned returns why a delivery would be dropped if its turn came now; empty:
// it would not, or this node's config is too old to tell.
func (d *Dispatcher) Orphaned(o *outbox.Delivery) string {
	if d.hidden(o) {
		return event.ReasonErased
	}
	if o.Target.ProfileID == "" || d.opts.Subscriptions.ConfigIndex() < o.ConfigIndex {
		return ""
	}
	switch p, err := d.opts.Resolver.Profile(o.Event.Account, o.Target.ProfileID); {
	case model.CodeOf(err) == model.CodeNotFound:
		return orphanProfile
	case err != nil:
		return ""
	case !meant(p.CreatedIndex, o):
		return orphanRecreated
	}
	return d.unsubscribed(o)
}

// meantFor counts the members that were matched with the profile of a
// destination.
func (q *request) meantFor(dest *webhook.Destination) int {
	n := 0
	for i := range q.deliveries {
		if meant(dest.CreatedIndex, &q.deliveries[i]) {
			n++
		}
	}
	return n
}

// dropped ends obsolete deliveries.
func (d *Dispatcher) dropped(ds []outbox.Delivery, epoch uint64, why string) outcomeSet {
	return d.ended(ds, epoch, outbox.Settlement{Status: event.StatusDropped}, why)
}

// replaced reports whether the profile of an attempt was deleted since that began, and another has its id.
func (d *Dispatcher) replaced(a *attempt) bool {
	if a.url == "" || !d.reconfigured(a) {
		return false
	}
	first := &a.request.deliveries[0]
	now, err := d.opts.Resolver.Resolve(first.Event.Account, first.Target.ProfileID)
	return err == nil && now.CreatedIndex != a.created
}

// leftBehind reports whether the profile has ceased to deliver to the URL of an attempt since that began.
func (d *Dispatcher) leftBehind(a *attempt) bool {
	if a.url == "" {
		return false
	}
	first := &a.request.deliveries[0]
	p, err := d.opts.Resolver.Profile(first.Event.Account, first.Target.ProfileID)
	return err == nil && p.CreatedIndex == a.created && (p.URL != a.url || p.Pulls())
}

// dropQueued ends queued deliveries that are obsolete or too old, and reports
// whether there were any.
func (s *scheduler) dropQueued(l *lane, now time.Time) bool {
	var old []outbox.Delivery
	keep := l.queue[:0]
	drop, dropped := map[string][]outbox.Delivery{}, 0
	for i := range l.queue {
		d := &l.queue[i]
		switch why := s.orphaned(l, d); {
		case why != "":
			drop[why] = append(drop[why], *d)
			dropped++
		case l.tooOld(d, now) && l.tooOld(s.d.withEffectiveAge(d, l.settings.profile.ResumedAt), now):
			old = append(old, *d)
		default:
			keep = append(keep, *d)
		}
	}
	if dropped+len(old) == 0 {
		return false
	}
	s.setQueue(l, keep)
	s.count(dropped + len(old))
	for why, ds := range drop {
		s.propose(ds[0].Group, finding{outcomeSet: s.d.dropped(ds, l.epoch, why)})
	}
	if len(old) > 0 {
		s.propose(old[0].Group, finding{outcomeSet: s.d.outdated(old, l.epoch)})
	}
	return true
}
