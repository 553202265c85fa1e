package dispatch

import (
	"cmp"
	"context"
	"time"

	"example.com/belfry/dispatch/event"
	"example.com/belfry/dispatch/expr"
	"example.com/belfry/dispatch/index"
	"example.com/belfry/dispatch/outbox"
	"example.com/belfry/dispatch/webhook"
	"example.com/belfry/fsm/model"
)

// Why a delivery is obsolete, as shown to users. Another reason is event.ReasonUnsubscribed.
const (
	orphanAccount   = "its account was deleted"
	orphanProfile   = "its endpoint was deleted"
	orphanRecreated = "its endpoint was deleted; the current endpoint with this id was created after the event was accepted"
)

const (
	// lookPause is the minimum time between two checks of the config by paused
	// lanes: there may be many lanes, and many changes.
	lookPause = time.Second
	// maxPendingReview is how many pending deliveries of a pull profile are
	// checked at a time.
	maxPendingReview = 256
)

// meant reports whether a profile created at a config index is the one that a
// delivery was matched with, not a later one with the same id.
//
// INV dispatch-obsolete-never-sent: an event accepted for a profile is never
// sent to a later one with the same id.
func meant(createdIndex uint64, o *outbox.Delivery) bool { return createdIndex <= o.ConfigIndex }

// fate returns why a delivery of the lane is obsolete; empty: it is not, as far as the scheduler can tell. unsure:
// that may depend on the payload, which only goroutines that can wait for a processor read.
func (s *scheduler) fate(l *lane, o *outbox.Delivery) (why string, unsure bool) {
	switch {
	case l.settings.state == profileDeleted && o.Target.ProfileID == "":
		return orphanAccount, false
	case l.settings.state == profileDeleted:
		return orphanProfile, false
	case o.Target.ProfileID != "" && !meant(l.settings.profile.CreatedIndex, o):
		return orphanRecreated, false
	case s.d.hidden(o):
		return event.ReasonErased, false
	case !s.d.lapsed(o):
		return "", false
	}
	why = s.d.unwanted(o, nil)
	return why, why == ""
}

// orphaned returns the reason of fate.
func (s *scheduler) orphaned(l *lane, o *outbox.Delivery) string {
	why, _ := s.fate(l, o)
	return why
}

// obsolete is fate for a delivery that may be newer than this node's config.
func (s *scheduler) obsolete(l *lane, o *outbox.Delivery) (why string, unsure bool) {
	if o.ConfigIndex > l.settings.index {
		return "", false
	}
	return s.fate(l, o)
}

// lapsed reports whether all subscriptions that a delivery was matched with are deleted.
func (d *Dispatcher) lapsed(o *outbox.Delivery) bool {
	ids, subs := o.Target.SubscriptionIDs, d.opts.Subscriptions
	unchanged := o.ConfigIndex != 0 && o.ConfigIndex == subs.ConfigIndex()
	return len(ids) > 0 && !unchanged && !subs.AliveAt(o.Event.Account, o.Event.Channel, ids, o.ConfigIndex)
}

// unwanted returns why a lapsed delivery is obsolete; empty: a subscription of its profile matches it. With a nil f
// the payload is not read, and is assumed to match. Otherwise the result counts only if f.Work is not refused.
//
// INV dispatch-unsubscribed-kept: a delivery whose subscriptions are deleted is sent only if a subscription of its
// profile matches it, and otherwise becomes a dead letter.
func (d *Dispatcher) unwanted(o *outbox.Delivery, f *index.Filters) string {
	//mutant:other-subscriptions-ignored
	if d.opts.Subscriptions.Wants(o.Target.ProfileID, &o.Event, f) {
		return ""
	}
	why, _ := d.profileGone(o) // it may have been deleted with them
	return cmp.Or(why, event.ReasonUnsubscribed)
}

// unwantedOf returns, by delivery id, why those of ds are obsolete that are lapsed and unwanted. It runs filters, so it
// may wait for a processor. ds belong to one account.
func (d *Dispatcher) unwantedOf(ctx context.Context, purpose expr.Purpose, ds []outbox.Delivery) (whys map[string]string, _ error) {
	var work *expr.Work
	for i := range ds {
		if o := &ds[i]; d.lapsed(o) {
			if whys == nil {
				whys, work = map[string]string{}, d.opts.Processors.Begin(ctx, o.Event.Account, purpose)
			}
			if why := d.unwanted(o, &index.Filters{Work: work}); why != "" {
				whys[o.ID] = why
			}
		}
	}
	if err := work.End(); err != nil {
		return nil, err
	}
	return whys, nil
}

// profileGone returns why a delivery is obsolete if its profile was deleted, and otherwise "".
func (d *Dispatcher) profileGone(o *outbox.Delivery) (string, error) {
	switch p, err := d.opts.Resolver.Profile(o.Event.Account, o.Target.ProfileID); {
	case model.CodeOf(err) == model.CodeNotFound:
		return orphanProfile, nil
	case err != nil:
		return "", err
	case !meant(p.CreatedIndex, o):
		return orphanRecreated, nil
	}
	return "", nil
}

// Orphaned returns why a delivery would not be sent if its turn came now. It returns "" if it would, or if this node
// cannot tell: its config is too old, or the event lacks a payload that a subscription needs. It may wait for a
// processor.
func (d *Dispatcher) Orphaned(o *outbox.Delivery) string {
	if d.hidden(o) {
		return event.ReasonErased
	}
	if o.Target.ProfileID == "" || d.opts.Subscriptions.ConfigIndex() < o.ConfigIndex {
		return ""
	}
	if why, err := d.profileGone(o); why != "" || err != nil || !d.lapsed(o) {
		return why
	}
	if len(o.Event.Payload) == 0 || string(o.Event.Payload) == "null" {
		return d.unwanted(o, nil)
	}
	whys, _ := d.unwantedOf(context.Background(), expr.ForPeople, []outbox.Delivery{*o}) // in doubt, its turn decides
	return whys[o.ID]
}

// endUnwanted moves the members that no subscription wants from the request of an attempt to its outcomes, and
// reports whether the request can be sent as it is.
func (d *Dispatcher) endUnwanted(a *attempt) (whole bool) {
	all := a.request.deliveries
	whys, err := d.unwantedOf(d.running, expr.ForDelivery, all)
	if len(whys) == 0 {
		return err == nil
	}
	a.request.deliveries = nil
	for i := range all {
		if why := whys[all[i].ID]; why != "" {
			a.add(d.retracted(all[i:i+1], a.epoch, why))
		} else {
			a.request.deliveries = append(a.request.deliveries, all[i])
		}
	}
	return false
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

// retracted ends obsolete deliveries: as dead letters if only their subscriptions are gone, and otherwise by dropping them.
func (d *Dispatcher) retracted(ds []outbox.Delivery, epoch uint64, why string) outcomeSet {
	//mutant:unsubscribed-dropped
	if why == event.ReasonUnsubscribed {
		return d.giveUp(ds, epoch, event.OutcomeUnsubscribed, why)
	}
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
		s.propose(ds[0].Group, finding{outcomeSet: s.d.retracted(ds, l.epoch, why)})
	}
	if len(old) > 0 {
		s.propose(old[0].Group, finding{outcomeSet: s.d.outdated(old, l.epoch)})
	}
	return true
}
