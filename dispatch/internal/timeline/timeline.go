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

// Dates has the dates of events in Unix ns, by sequence number.
type Dates map[uint64]int64

// Add notes the date of an event.
func (d *Dates) Add(seq uint64, date int64) {
	if *d == nil {
		*d = Dates{}
	}
	(*d)[seq] = date
}

// Sorted returns the sequence numbers by date, oldest first.
func (d *Dates) Sorted() []uint64 {
	type dated struct {
		seq  uint64
		date int64
	}
	list := make([]dated, 0, len(*d))
	for seq, date := range *d {
		list = append(list, dated{seq, date})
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
