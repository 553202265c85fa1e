package history

import (
	"cmp"
	"context"
	"math"
	"slices"

	"example.com/belfry/dispatch/event"
	"example.com/belfry/dispatch/history/internal/segment"
	"example.com/belfry/dispatch/internal/timeline"
)

const (
	// MaxScan is how many records one Scan reads, not counting the rest of the last instant.
	MaxScan = 2000
	// firstPicks is how many records a walk takes from the index at first. Each time it takes four times as many.
	firstPicks = 128
)

// Scan returns recorded events of an account in the order of event.Ref,
// starting after the given one. Events of one instant are returned together, so
// there may be more than limit. The last record of a delivery decides whether
// it matches.
func (l *Log) Scan(account string, f *event.Filter, after event.Ref, limit int) (out event.Scan, err error) {
	w := walk{account: account, filter: f, after: after, most: MaxScan}
	w.keys = append(timeline.EventKeysOf(f), timeline.DeliveryKeysOf(f)...)
	w.sieve.Sign, w.sieve.SignMask = timeline.SignOf(f)
	if f.DeliveryID != "" {
		w.values = []uint32{event.ValueHash([]byte(f.DeliveryID))}
	}
	if f.Status != "" && !l.opts.unmatched {
		w.sieve.TagMask |= tagStatus
		w.keys = append(w.keys, []uint32{timeline.StatusKey(f.Status)})
	}
	if f.ProfileID != "" {
		w.sieve.TagMask |= tagProfile
	}
	w.sieve.Tag = tagOf(f.Status, f.ProfileID) & w.sieve.TagMask
	err = l.read(context.Background(), account, func(r *reading) error {
		out = event.Scan{}
		if f.EventID != "" {
			out.Refs, out.Upto = timeline.Merge([]event.Scan{r.scanID(account, f, after)}, cmp.Or(max(0, limit), MaxScan))
			return nil
		}
		out.Upto = w.run(r, func(c *found) bool { return r.fits(f, c) }, func(hits []event.Hit) bool {
			for _, h := range hits {
				out.Refs = append(out.Refs, h.Ref)
			}
			return limit <= 0 || len(out.Refs) < limit
		})
		return nil
	})
	out.Done = out.Upto == event.Ref{}
	return out, unlessClosed(err)
}

// scanID implements Scan for a filter with an event id. The result is unsorted and may have duplicates.
func (r *reading) scanID(account string, f *event.Filter, after event.Ref) event.Scan {
	out, all := event.Scan{Done: true}, r.records(account, f.EventID, r.parts)
	for i := range all {
		ref := event.Ref{AcceptedAt: all[i].entry.AcceptedAt, EventID: f.EventID}
		if !ref.AcceptedAt.IsZero() && ref.After(after) && r.fits(f, &all[i]) {
			out.Refs = append(out.Refs, ref)
		}
	}
	return out
}

// fits applies a filter to a record, and to the later ones of its delivery.
func (r *reading) fits(f *event.Filter, c *found) bool {
	e := &c.entry
	switch {
	case !f.MatchesEvent(&c.event, e.AcceptedAt), f.Predates(c.event.ConfigIndex), !timeline.HasKeys(f, &c.event):
		return false
	case r.l.opts.unmatched:
		return f.TakesUnmatched()
	case !f.MatchesDelivery(e.Status, e.ProfileID, e.SubscriptionIDs), f.DeliveryID != "" && f.DeliveryID != e.DeliveryID:
		return false
	case f.Status == "" && f.SubscriptionID == "":
		return true
	}
	var rec event.Record
	all := r.records(c.event.Account, c.event.ID, r.parts)
	for i := range all {
		if all[i].entry.DeliveryID == e.DeliveryID {
			addEntry(&rec, &all[i].stored)
		}
	}
	if len(rec.Deliveries) == 1 && rec.Deliveries[0].Status.Final() && rec.Deliveries[0].Status != e.Status {
		c.part.supersede(c.place)
	}
	return slices.ContainsFunc(rec.Deliveries, func(d event.Delivery) bool { return f.MatchesDelivery(d.Status, d.ProfileID, d.SubscriptionIDs) })
}

// walk goes through the records of an account, or of event.AnyAccount, from the newest event.
// The index rules out most; it reads the others.
type walk struct {
	account  string
	filter   *event.Filter
	after    event.Ref
	values   []uint32      // hashes of which a record's block must have one; nil: any block
	unfolded []uint32      // unless nil, replaces values for an index without foldedValue
	keys     event.Keys    // that the block must have too, in an index with keyedValue
	sieve    segment.Sieve // without Places
	most     int           // limit of records to read; those with the same timestamp as the last are read too
}

// pick is a record to be read.
type pick struct {
	segment.Row

	part *part
}

// run hands the events that have a record which fits to take, an instant at a time, until that
// returns false. It returns the last position of the last instant; zero: there are no more.
func (w *walk) run(r *reading, fits func(*found) bool, take func([]event.Hit) bool) (upto event.Ref) {
	rest, goOn := *w, true
	for left, n := w.most, firstPicks; goOn && left > 0; n *= 4 {
		rest.most = min(n, left)
		picks, more := rest.picks(r)
		if rest.after, goOn = rest.read(r, picks, more, fits, take); rest.after == (event.Ref{}) {
			break
		}
		left -= len(picks)
	}
	return rest.after
}

// read is run for some picks, after which there may be more. goOn is the last result of take.
//
// INV history-accounts-separate: the name in a record decides, not its hash.
func (w *walk) read(r *reading, picks []pick, more bool, fits func(*found) bool, take func([]event.Hit) bool) (upto event.Ref, goOn bool) {
	var hits []event.Hit
	for i, p := range picks {
		if c, ok := r.get(p.part, p.Place); ok && (w.account == event.AnyAccount || c.event.Account == w.account) {
			hit := event.Hit{Account: c.event.Account, Ref: event.Ref{AcceptedAt: c.entry.AcceptedAt, EventID: c.event.ID}}
			if hit.After(w.after) && fits(&c) {
				hits = append(hits, hit)
			}
		}
		last := i+1 == len(picks)
		if !last && picks[i+1].At == p.At {
			continue
		}
		slices.SortFunc(hits, event.Hit.Compare)
		if goOn = take(slices.Compact(hits)); last && more || !last && !goOn {
			return event.Ref{AcceptedAt: timeOf(p.At)}, goOn // event ids are not empty
		}
		hits = hits[:0]
	}
	return event.Ref{}, goOn
}

// bounds returns the first and the last instant to look at.
func (w *walk) bounds() (from, to int64) {
	from, to = max(instant(w.filter.From), unlisted+1), math.MaxInt64
	if !w.filter.To.IsZero() {
		to = instant(w.filter.To) - 1
	}
	switch at := instant(w.after.AcceptedAt); {
	case w.after.EventID != "":
		to = min(to, at)
	case at != unlisted:
		to = min(to, at-1)
	}
	return from, to
}

// groups returns the values that a block of p must have.
func (w *walk) groups(p *part) (groups event.Keys) {
	if w.unfolded != nil && !p.marked(foldedValue()) {
		groups = append(groups, w.unfolded)
	} else if w.values != nil {
		groups = append(groups, w.values)
	}
	if len(w.keys) > 0 && p.marked(keyedValue()) {
		groups = append(groups, w.keys...)
	}
	return groups
}

// picks returns the newest records that the index allows, and whether there may be older ones.
func (w *walk) picks(r *reading) (picks []pick, more bool) {
	var account *uint64
	if w.account != event.AnyAccount {
		account = new(accountHash(w.account))
	}
	from, to := w.bounds()
	crowded := w.most
	cut := func() {
		slices.SortFunc(picks, func(a, b pick) int { return cmp.Or(cmp.Compare(b.At, a.At), cmp.Compare(a.Place, b.Place)) })
		if len(picks) <= w.most {
			return
		}
		last := picks[w.most-1].At
		if n := slices.IndexFunc(picks, func(p pick) bool { return p.At < last }); n >= 0 {
			picks, from, more = picks[:n], last, true
		}
	}
	for _, p := range slices.Backward(r.parts) {
		sum := p.Summary()
		if sum.Newest < from || sum.Oldest > to {
			continue
		}
		sieve := w.sieve
		if groups := w.groups(p); len(groups) > 0 {
			var err error
			if sieve.Places, err = p.Values(groups...); !r.ok(err) || sieve.Places == nil {
				continue
			}
		}
		skipsSuperseded := sieve.TagMask&tagStatus != 0 && p.superseded != nil
		r.ok(p.Rows(account, from, to, sieve, func(row segment.Row) int64 {
			if !skipsSuperseded || !p.superseded.Has(row.Place) {
				if picks = append(picks, pick{row, p}); len(picks) > crowded {
					cut()
					crowded = 2 * len(picks)
				}
			}
			return from
		}))
	}
	cut()
	return picks, more
}
