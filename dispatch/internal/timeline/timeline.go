// Package timeline has what the outbox and the history share to list events: their order by dates, the
// [Term] to search for, and the keys of their indexes. An event's date is normally its log time, which never goes
// back. After the clocks have gone back, new events are backdated to the time of the clocks.
package timeline

import (
	"cmp"
	"slices"
	"time"

	"example.com/belfry/dispatch/event"
	"example.com/belfry/fsm/model"
)

// MaxLead is how far log time can be ahead of the cluster's time in normal operation. A larger lead means that
// the clocks have gone back.
const MaxLead = model.MaxClockLead

// Leads reports whether logged is more than MaxLead ahead of now. It returns false if now is zero.
func Leads(logged, now time.Time) bool { return !now.IsZero() && logged.Sub(now) > MaxLead }

// Dates is the set of events whose dates do not follow the order of their sequence numbers, such as resent
// events. The zero value is empty.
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

// Add adds the event with sequence number seq and its date in Unix nanoseconds.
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

// List returns the events in the set, mixed with at most as many removed ones. Later changes do not modify the
// result, so it can be read without the lock that guards d.
func (d *Dates) List() Dated { return d.list }

// Between returns the sequence numbers of the wanted events from one date to another, inclusive, oldest first.
func (d Dated) Between(from, to int64, wanted func(seq uint64) bool) []uint64 {
	var list Dated
	for _, x := range d {
		if from <= x.date && x.date <= to && wanted(x.seq) {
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

// Merge merges scans into one list of at most limit events, newest first. The list stops where the first
// unfinished scan stopped, because events beyond it could be missing. next is the position at which to
// continue; it is zero if nothing is left. INV query-pages-complete.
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
