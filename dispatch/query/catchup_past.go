package query

import (
	"context"
	"slices"
	"time"

	"example.com/belfry/dispatch/event"
	"example.com/belfry/dispatch/internal/timeline"
	"example.com/belfry/fsm/model"
)

// This file tells how an event was routed when it was accepted.

func lastChange(of ...*model.Meta) (c model.Moment) {
	for _, m := range of {
		if c.Index = max(c.Index, m.UpdatedIndex); m.UpdatedAt.After(c.At) {
			c.At = m.UpdatedAt
		}
	}
	return c
}

// matchedAt returns the lowest config index at which an event was matched; 0: unknown.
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

// since reports whether an event was matched after a change that is not zero. The clocks decide only
// if a config index is unknown.
func since(c model.Moment, rec *event.Record) bool {
	if index := matchedAt(rec); index != 0 && c.Index != 0 {
		return index >= c.Index
	}
	return !c.At.IsZero() && rec.ReceivedAt.After(c.At)
}

// skipped reports whether a person may have had the profile disabled when an event was matched.
func (c *catchUp) skipped(rec *event.Record) bool {
	x := c.profile.Skipped()
	switch {
	case !x.From.At.IsZero() && !since(x.From, rec):
		return false
	case c.profile.Intake() == model.IntakeSkip:
		return true
	case x.To.At.IsZero():
		return false
	case x.To.Index == 0: // nothing overrules a clock that was ahead
		x.To.At = x.To.At.Add(timeline.MaxLead)
	}
	return !since(x.To, rec)
}

// passedOver reports whether a subscription was as it is now when an event was matched, and did not get it.
// Then it did not match, or lost to a rival.
func (c *catchUp) passedOver(s *subscriber, rec *event.Record) bool {
	return !c.knows(rec) && since(s.RoutesSince(), rec) && !c.skipped(rec)
}

// otherDelivery is a delivery to another profile.
type otherDelivery struct {
	*event.Delivery

	subs []model.Subscription // its winners that still exist; read only for subscribers that compete
}

// otherDeliveries returns the deliveries of an event that may have been for rivals of the subscribers.
func (c *catchUp) otherDeliveries(w *walk, rec *event.Record, of []*subscriber) (others []otherDelivery, err error) {
	competing := slices.ContainsFunc(of, func(s *subscriber) bool { return s.competes })
	for i := range rec.Deliveries {
		d := otherDelivery{Delivery: &rec.Deliveries[i]}
		if d.ProfileID == c.profile.ID {
			continue
		}
		if competing {
			if d.subs, err = w.s.remaining(rec, d.Delivery, winners(d.Delivery)); err != nil {
				return nil, err
			}
		}
		others = append(others, d)
	}
	return others, nil
}

// ofRival reports whether a delivery is for a subscription that was in the group of s, or is now.
func (c *catchUp) ofRival(s *subscriber, rec *event.Record, d otherDelivery) bool {
	was := slices.Contains(d.Groups, s.GroupID)
	if !s.competes { // it may have lost in the default group, while the account had one
		return was && !caughtUp(d.DeliveryID) && c.passedOver(s, rec)
	}
	return was || slices.ContainsFunc(d.subs, func(other model.Subscription) bool { return other.GroupID == s.GroupID })
}

// wentElsewhere reports whether the group of a subscription has delivered an event to another profile, or is
// about to. A pending delivery with a reason is about to be dropped.
//
// INV query-recovery-only-missed: a recovery leaves such an event out.
func (c *catchUp) wentElsewhere(s *subscriber, rec *event.Record, others []otherDelivery) bool {
	return slices.ContainsFunc(others, func(d otherDelivery) bool {
		arrives := !d.Status.Final() && d.Reason == "" || d.SelectedBy(event.StatusDelivered)
		return arrives && c.ofRival(s, rec, d)
	})
}

// mayHaveMatched is matching for an erased event. A subscription that was passed over may win it now, if
// the winner of its group has changed.
func (c *catchUp) mayHaveMatched(s *subscriber, rec *event.Record, others []otherDelivery) bool {
	stands := func(other model.Subscription) bool {
		return other.GroupID == s.GroupID && since(other.RoutesSince(), rec)
	}
	mayWinNow := func(d otherDelivery) bool {
		return c.ofRival(s, rec, d) && (!s.competes || !slices.ContainsFunc(d.subs, stands))
	}
	return s.selects(rec.Name) && (!c.passedOver(s, rec) || slices.ContainsFunc(others, mayWinNow))
}

// noteUnkept adds a gap if the subscriptions may have missed events in the range of f that matched nothing
// and are not kept. An account's own notices never are.
func (w *walk) noteUnkept(ctx context.Context, f event.Filter) {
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
			w.lacks.Add(event.Gap{Reason: event.GapUnmatchedExpired, To: slices.MaxFunc([]time.Time{off.To.At, changed}, time.Time.Compare)})
		}
	}
}
