package query

import (
	"context"
	"slices"

	"example.com/belfry/dispatch/event"
	"example.com/belfry/dispatch/internal/timeline"
	"example.com/belfry/fsm/model"
)

// This file reconstructs how an event was routed when it was accepted.

// lastChange returns the latest config index and time at which one of the objects was changed.
func lastChange(of ...*model.Meta) (c model.Moment) {
	for _, m := range of {
		c.Index = max(c.Index, m.UpdatedIndex)
		if m.UpdatedAt.After(c.At) {
			c.At = m.UpdatedAt
		}
	}
	return c
}

// matchedAt returns the lowest config index at which an event was matched, or 0 if that is unknown.
func matchedAt(rec *event.Record) (index uint64) {
	if rec.Unmatched != nil {
		index = rec.Unmatched.ConfigIndex
	}
	for i := range rec.Deliveries {
		if d := &rec.Deliveries[i]; d.ConfigIndex != 0 && !caughtUp(d.DeliveryID) && (index == 0 || d.ConfigIndex < index) {
			index = d.ConfigIndex
		}
	}
	return index
}

// matchedAfter reports whether an event was matched after the config change c. It is false for a zero c. Times are
// compared only if a config index is unknown.
func matchedAfter(c model.Moment, rec *event.Record) bool {
	if index := matchedAt(rec); index != 0 && c.Index != 0 {
		return index >= c.Index
	}
	return !c.At.IsZero() && rec.ReceivedAt.After(c.At)
}

// skipped reports whether a user may have had the profile disabled when an event was matched.
func (c *catchUp) skipped(rec *event.Record) bool {
	x := c.profile.Skipped()
	switch {
	case !x.From.At.IsZero() && !matchedAfter(x.From, rec):
		return false
	case c.profile.Intake() == model.IntakeSkip:
		return true
	case x.To.At.IsZero():
		return false
	case x.To.Index == 0: // nothing overrules a clock that was ahead
		x.To.At = x.To.At.Add(timeline.MaxLead)
	}
	return !matchedAfter(x.To, rec)
}

// routesSince returns since when the profile has got every event that its subscriptions match. known is false while it
// skips events, or may lose them to a rival.
func (c *catchUp) routesSince() (since model.Moment, known bool) {
	enabled := c.profile.Skipped().To
	if enabled.Index == 0 && !enabled.At.IsZero() { // as in skipped
		enabled.At = enabled.At.Add(timeline.MaxLead)
	}
	changes := []model.Moment{enabled, c.accountChanged} // the account's routing makes rivals
	for i := range c.subs {
		changes = append(changes, c.subs[i].RoutesSince())
	}
	for _, m := range changes {
		since = model.Moment{At: latest(since.At, m.At), Index: max(since.Index, m.Index)}
	}
	return since, c.profile.Intake() != model.IntakeSkip && !slices.ContainsFunc(c.subs, func(s subscriber) bool { return s.competes })
}

// passedOver reports whether an event has no delivery to the profile, although the subscription already had its
// current routing when the event was matched. The subscription then did not match, or lost to another subscription
// of its group.
func (c *catchUp) passedOver(s *subscriber, rec *event.Record) bool {
	return !c.hasDelivery(rec) && matchedAfter(s.RoutesSince(), rec) && !c.skipped(rec)
}

// otherDelivery is a delivery of an event to a profile other than the job's.
type otherDelivery struct {
	*event.Delivery

	subs []model.Subscription // the winning subscriptions that still exist; read only if a subscriber competes
}

// otherDeliveries returns the deliveries of an event to other profiles. They may have been for rivals of the
// subscribers, that is, for other subscriptions of the same routing groups.
func (c *catchUp) otherDeliveries(w *walk, rec *event.Record, of []*subscriber) (others []otherDelivery, err error) {
	competing := slices.ContainsFunc(of, func(s *subscriber) bool { return s.competes })
	for i := range rec.Deliveries {
		d := otherDelivery{Delivery: &rec.Deliveries[i]}
		if d.ProfileID == c.profile.ID {
			continue
		}
		if competing {
			if d.subs, err = w.s.existingSubscriptions(rec, d.Delivery, d.SubscriptionIDs); err != nil {
				return nil, err
			}
		}
		others = append(others, d)
	}
	return others, nil
}

// ofRival reports whether a delivery is for a subscription that was in the routing group of s, or is in it now.
func (c *catchUp) ofRival(s *subscriber, rec *event.Record, d otherDelivery) bool {
	was := slices.Contains(d.Groups, s.GroupID)
	if !s.competes { // it may have lost in the default group, while the account had one
		return was && !caughtUp(d.DeliveryID) && c.passedOver(s, rec)
	}
	return was || slices.ContainsFunc(d.subs, func(other model.Subscription) bool { return other.GroupID == s.GroupID })
}

// wentElsewhere reports whether the routing group of s has delivered an event to another profile, or is about to.
// A pending delivery with a Reason does not count, because it is about to end unsent.
//
// INV query-recovery-only-missed: a recovery makes no delivery of an event that a rival in the group is known to
// have received.
func (c *catchUp) wentElsewhere(s *subscriber, rec *event.Record, others []otherDelivery) bool {
	return slices.ContainsFunc(others, func(d otherDelivery) bool {
		arrives := !d.Status.Final() && d.Reason == "" || d.SelectedBy(event.StatusDelivered)
		return arrives && c.ofRival(s, rec, d)
	})
}

// mayHaveMatched reports whether an erased event, whose payload is gone, may match s. A subscription that was
// passed over may win the event now, if the winner of its group has changed.
func (c *catchUp) mayHaveMatched(s *subscriber, rec *event.Record, others []otherDelivery) bool {
	stands := func(other model.Subscription) bool {
		return other.GroupID == s.GroupID && matchedAfter(other.RoutesSince(), rec)
	}
	mayWinNow := func(d otherDelivery) bool {
		return c.ofRival(s, rec, d) && (!s.competes || !slices.ContainsFunc(d.subs, stands))
	}
	return s.selects(rec.Name) && (!c.passedOver(s, rec) || slices.ContainsFunc(others, mayWinNow))
}

// addUnmatchedGaps adds a gap to the job's coverage if its subscriptions may have missed unmatched events in the
// range of f that the history no longer has. Unmatched notices to an account are never stored.
func (w *walk) addUnmatchedGaps(ctx context.Context, f event.Filter) {
	c := w.catchUp
	off := c.profile.Skipped()
	if c.profile.Intake() == model.IntakeSkip {
		off.To.At = w.s.o.Now().UTC()
	}
	disabled := f.From.Before(off.To.At)
	f.Status = event.OnlyUnmatched
	gaps := slices.DeleteFunc(w.s.coverage(ctx, c.account, &f).Gaps, func(g event.Gap) bool { return !g.Horizon() })
	for i := range c.subs {
		s := &c.subs[i]
		changed := s.RoutesSince().At
		for _, g := range gaps {
			if f.From.Before(changed) || disabled && !g.To.Before(off.From.At) {
				w.lacks.Add(event.Gap{Reason: event.GapUnmatchedExpired, To: g.To})
			}
		}
		// Notices from before their subscription are no loss to an endpoint, but a catch-up asks for just these.
		if s.Channel == event.ChannelOperator && !s.AllAccounts && (disabled || !w.job.Filter.Recover && f.From.Before(changed)) {
			w.lacks.Add(event.Gap{Reason: event.GapUnmatchedExpired, To: latest(off.To.At, changed)})
		}
	}
}
