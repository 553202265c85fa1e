// Package timeline orders events by their dates. Those are log time, which never goes back,
// unless the clocks have: then events are backdated to the time of the clocks.
package timeline

import (
	"cmp"
	"slices"
	"time"

	"example.com/belfry/dispatch/event"
	"example.com/belfry/fsm/model"
)

// MaxLead is how far log time can be ahead of the cluster's time unless that has gone back.
const MaxLead = model.MaxClockLead

// Leads reports whether a logged time is more than MaxLead ahead of now, which is not zero.
func Leads(logged, now time.Time) bool { return !now.IsZero() && logged.Sub(now) > MaxLead }

// Dates has the events whose dates are out of the order of their sequence numbers.
type Dates struct {
	live map[uint64]struct{}
	list Dated
}

// Dated is a list of events with their dates.
type Dated []dated

type dated struct {
	seq  uint64
	date int64 // Unix ns
}

// Add notes the date of an event.
func (d *Dates) Add(seq uint64, date int64) {
	if d.live == nil {
		d.live = map[uint64]struct{}{}
	}
	d.live[seq] = struct{}{}
	d.list = append(d.list, dated{seq, date})
}

// Has reports whether an event was added and not removed.
func (d *Dates) Has(seq uint64) bool {
	_, ok := d.live[seq]
	return ok
}

// Remove forgets an event, if it was added.
func (d *Dates) Remove(seq uint64) {
	delete(d.live, seq)
	if len(d.live) == 0 {
		*d = Dates{}
	} else if len(d.list) > 2*len(d.live) {
		d.list = slices.DeleteFunc(slices.Clone(d.list), func(x dated) bool { return !d.Has(x.seq) })
	}
}

// List returns the events, and at most as many removed ones. Later changes leave it as it is, so it
// can be read without the lock that guards d.
func (d *Dates) List() Dated { return d.list }

// Between returns the sequence numbers of the events from one date to another, inclusive, oldest first.
func (d Dated) Between(from, to int64) []uint64 {
	var list Dated
	for _, x := range d {
		if from <= x.date && x.date <= to {
			list = append(list, x)
		}
	}
	slices.SortFunc(list, func(x, y dated) int { return cmp.Compare(x.date, y.date) })
	seqs := make([]uint64, len(list))
	for i := range list {
		seqs[i] = list[i].seq
	}
	return seqs
}

// Merge puts what the sources found into one list and cuts it where one
// of them has not looked any more. INV query-pages-complete.
func Merge(scans []event.Scan, limit int) (refs []event.Ref, next event.Ref) {
	for _, s := range scans {
		refs = append(refs, s.Refs...)
		if !s.Done && (next == event.Ref{} || next.After(s.Upto)) {
			next = s.Upto
		}
	}
	slices.SortFunc(refs, func(x, y event.Ref) int {
		return cmp.Or(y.AcceptedAt.Compare(x.AcceptedAt), cmp.Compare(y.EventID, x.EventID))
	})
	refs = slices.CompactFunc(refs, func(x, y event.Ref) bool { return x.EventID == y.EventID && x.AcceptedAt.Equal(y.AcceptedAt) })
	if next != (event.Ref{}) {
		refs = slices.DeleteFunc(refs, func(r event.Ref) bool { return r.After(next) })
	}
	if len(refs) > limit {
		refs = refs[:limit]
		next = refs[limit-1]
	}
	return refs, next
}
