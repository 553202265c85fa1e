package history

import (
	"cmp"
	"context"
	"slices"
	"time"

	"example.com/belfry/dispatch/event"
)

// Lookup returns what this node has of an event, including records not
// written yet. Unreadable records are omitted and logged.
func (l *Log) Lookup(account, eventID string) (event.Record, bool, error) {
	return l.LookupAt(account, eventID, time.Time{})
}

// LookupAt is Lookup for the event that was accepted at a time, of those that have had an id.
func (l *Log) LookupAt(account, eventID string, acceptedAt time.Time) (rec event.Record, ok bool, err error) {
	err = l.read(context.Background(), account, func(r *reading) error {
		rec, ok = r.lookup(account, eventID, acceptedAt)
		return nil
	})
	if err != nil {
		return event.Record{}, false, unlessClosed(err)
	}
	rec.Account, rec.ID = account, eventID
	return rec, ok, nil
}

// lookup shows the oldest of the events that have had an id, with the deliveries of all; of
// unmatched events the last.
func (r *reading) lookup(account, eventID string, acceptedAt time.Time) (rec event.Record, ok bool) {
	all := slices.DeleteFunc(r.records(account, eventID, r.parts), func(f found) bool {
		return !acceptedAt.IsZero() && !f.entry.AcceptedAt.Equal(acceptedAt)
	})
	if len(all) == 0 {
		return rec, false
	}
	last := &all[len(all)-1]
	if r.l.opts.unmatched {
		rec = r.recordOf(all, last)
		rec.Unmatched = &event.Unmatched{NodeID: last.part.Summary().Origin.Node, ConfigIndex: last.event.ConfigIndex}
		return rec, true
	}
	rec = r.recordOf(all, &all[0])
	for i := range all {
		if i > 0 && all[i].identity() != all[i-1].identity() {
			r.recordOf(all, &all[i]) // for what it erases
		}
		if err := all[i].unpack(); err != nil {
			r.l.log.Warn("a record of the history cannot be read", "event", eventID, "error", err)
			continue
		}
		addEntry(&rec, &all[i].stored)
	}
	return rec, true
}

// addEntry adds an entry to the record of its event. The last entry decides the delivery's status, unless its end
// time or attempt number shows that it is last only because of its node's clock.
func addEntry(rec *event.Record, s *stored) {
	e := &s.entry
	i := slices.IndexFunc(rec.Deliveries, func(d event.Delivery) bool { return d.DeliveryID == e.DeliveryID })
	if i < 0 {
		i = len(rec.Deliveries)
		rec.Deliveries = append(rec.Deliveries, event.Delivery{DeliveryID: e.DeliveryID, Attempts: []event.Attempt{}})
	}
	d := &rec.Deliveries[i]
	d.ConfigIndex = cmp.Or(d.ConfigIndex, s.event.ConfigIndex)
	if a := e.Attempt; a != nil {
		overtaken := slices.ContainsFunc(d.Attempts, func(have event.Attempt) bool {
			return have.Attempt > a.Attempt || have.Attempt == a.Attempt && d.Status == event.StatusDelivered
		})
		if !slices.ContainsFunc(d.Attempts, func(have event.Attempt) bool {
			return have.Attempt == a.Attempt && have.NodeID == a.NodeID && have.At.Equal(a.At)
		}) {
			d.Attempts = append(d.Attempts, *a)
		}
		if overtaken {
			return
		}
	}
	if d.Status.Final() && !e.Status.Final() { // an answer that came too late, or a resend, which the outbox has
		return
	}
	if e.Status.Final() {
		if !e.NextAt.IsZero() && e.NextAt.Before(d.EndedAt) {
			return
		}
		d.EndedAt = e.NextAt
	}
	d.ProfileID, d.Status = e.ProfileID, e.Status
	d.SubscriptionIDs, d.Outranked, d.Groups = e.SubscriptionIDs, e.Outranked, e.Groups
	d.URL = cmp.Or(e.URL, d.URL) // an end without an attempt names none
	d.Reason = e.Reason
	d.NextAttemptAt = nil
	if e.Status == event.StatusRetrying && !e.NextAt.IsZero() {
		at := e.NextAt
		d.NextAttemptAt = &at
	}
}
