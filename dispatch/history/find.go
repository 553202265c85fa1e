package history

import (
	"context"

	"example.com/belfry/dispatch/event"
	"example.com/belfry/dispatch/internal/timeline"
)

const (
	// MaxCandidates is how many events with the value one Find looks up.
	MaxCandidates = 500
	// maxFound is how many records it reads for them. The index names whole blocks.
	maxFound = 16 * MaxScan
)

// Find is Scan for a filter with a Search, in one account or in event.AnyAccount.
func (l *Log) Find(ctx context.Context, account string, f *event.Filter, after event.Ref, limit int) (out event.Hits, err error) {
	term := timeline.Term(f.Search)
	w := walk{account: account, filter: f, after: after, values: term.Hashes(), unfolded: term.UnfoldedHashes(), most: maxFound}
	w.keys = timeline.EventKeysOf(f) // the value may be in the record of another delivery than the one that fits
	ofEvent := *f
	ofEvent.SubscriptionID = ""
	w.sieve.Sign, w.sieve.SignMask = timeline.SignOf(&ofEvent)
	err = l.read(ctx, account, func(r *reading) error {
		out = event.Hits{}
		var last event.Ref
		candidates := 0
		upto := w.run(r, func(c *found) bool { return r.has(term, c) }, func(hits []event.Hit) bool {
			for _, hit := range hits {
				if len(out.Hits) == limit || candidates == MaxCandidates {
					out.Upto = last
					return false
				}
				if rec, _ := r.lookup(hit.Account, hit.EventID, hit.AcceptedAt); term.InRecord(&rec) && f.MatchesRecord(&rec, hit.AcceptedAt) {
					out.Hits = append(out.Hits, hit)
				}
				last, candidates = hit.Ref, candidates+1
			}
			return ctx.Err() == nil
		})
		if out.Upto == (event.Ref{}) {
			out.Upto = upto
		}
		return ctx.Err()
	})
	return out, err
}

// has reports whether a term finds something in one record.
func (r *reading) has(term event.Term, c *found) bool {
	rec := event.Record{Event: c.event}
	rec.Payload = r.payload(c)
	addEntry(&rec, &c.stored)
	return term.InRecord(&rec)
}
