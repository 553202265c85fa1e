package attemptlog

import (
	"context"
	"errors"
	"math"
	"slices"
	"sort"

	bolt "go.etcd.io/bbolt"

	"example.com/belfry/dispatch/event"
)

// MaxCandidates is how many of the events that the index names one Find reads.
const MaxCandidates = 500

// Find is Scan for a filter with a Search, in one account or in event.AnyAccount. It looks
// through the whole log, and holds the file for one segment or one event at a time.
func (l *Log) Find(ctx context.Context, account string, f *event.Filter, after event.Ref, limit int) (out event.Hits, err error) {
	if err := l.Flush(); err != nil {
		return out, err
	}
	term := event.NewTerm(f.Search)
	c := candidates{l: l, account: account, hashes: term.Hashes(), filter: f, after: after, before: math.MaxUint64}
	for c.before > 0 {
		if err := l.step(ctx, account, c.nextSegment); err != nil {
			return out, err
		}
	}
	for i, hit := range c.newest {
		if len(out.Hits) == limit || i == MaxCandidates {
			out.Upto = c.newest[i-1].Ref
			break
		}
		var rec event.Record
		if err := l.step(ctx, account, func() error {
			return l.db.View(func(tx *bolt.Tx) error {
				rec, _ = l.lookup(tx, hit.Account, hit.EventID)
				return nil
			})
		}); err != nil {
			return out, err
		}
		if term.InRecord(&rec) && f.MatchesRecord(&rec, hit.AcceptedAt) {
			out.Hits = append(out.Hits, hit)
		}
	}
	return out, nil
}

// step runs f with the file, when it is the account's turn.
func (l *Log) step(ctx context.Context, account string, f func() error) error {
	if err := ctx.Err(); err != nil {
		return err
	}
	defer l.turn(account)()
	l.fileMu.Lock()
	defer l.fileMu.Unlock()
	if l.closed {
		return errClosed
	}
	return l.repaired(f)
}

// candidates collects the events that have a value with one of some hashes.
type candidates struct {
	l       *Log
	account string
	hashes  []uint32
	filter  *event.Filter
	after   event.Ref

	// before is the first record of the segment that was looked at last; 0: there are no
	// more. Records only ever move to older segments, so none is missed between two steps.
	before uint64
	newest []event.Hit // one more than MaxCandidates at most
}

// nextSegment looks at the newest segment that is left.
func (c *candidates) nextSegment() error {
	l := c.l
	i := sort.Search(len(l.segments), func(i int) bool { return l.segments[i].first >= c.before }) - 1
	if i < 0 {
		c.before = 0
		return nil
	}
	s := &l.segments[i]
	c.before = s.first
	var made valueIndex
	err := l.db.View(func(tx *bolt.Tx) error {
		p, values := l.view(tx).part(i), l.open.values
		if s.closed {
			values = p.bucket.Get(valuesKey)
		}
		if s.closed && values == nil {
			made.complete(s, p.bucket)
			values = made
		}
		c.collect(p, values)
		return nil
	})
	if err != nil || made == nil {
		return err
	}
	l.dirty = true
	return l.db.Update(func(tx *bolt.Tx) error {
		b := tx.Bucket(bucketRecords).Bucket(number8(s.first))
		return errors.Join(b.Delete(olderValuesKey), b.Put(valuesKey, made))
	})
}

func (c *candidates) collect(p *part, values valueIndex) {
	everybody, account := c.account == event.AnyAccount, accountHash(c.account)
	first, last := c.seconds()
	for place, row := range values.rows {
		if !everybody && !row.isOf(account) || row.second() < first || row.second() > last || !slices.ContainsFunc(c.hashes, row.has) {
			continue
		}
		// INV attemptlog-accounts-separate: the name decides, not its hash.
		if hit, ok := p.hit(p.segment.first + place); ok && (everybody || hit.Account == c.account) && hit.After(c.after) {
			c.newest = append(c.newest, hit)
		}
	}
	slices.SortFunc(c.newest, event.Hit.Compare)
	c.newest = slices.Compact(c.newest)
	c.newest = c.newest[:min(len(c.newest), MaxCandidates+1)]
}

// seconds are those in which an event must have been accepted to be worth reading.
func (c *candidates) seconds() (first, last int64) {
	first, last = c.filter.From.Unix(), math.MaxInt64
	if len(c.newest) > MaxCandidates {
		first = max(first, c.newest[MaxCandidates].AcceptedAt.Unix())
	}
	if !c.filter.To.IsZero() {
		last = c.filter.To.Unix()
	}
	if c.after != (event.Ref{}) {
		last = min(last, c.after.AcceptedAt.Unix())
	}
	return first, last
}

// hit names the event that a record belongs to, if it is listed.
func (p *part) hit(number uint64) (event.Hit, bool) {
	distance, rec := p.get(number)
	if distance > 0 {
		_, rec = p.get(number - distance)
	}
	at, account, id, ok := nameOf(rec)
	return event.Hit{Account: string(account), Ref: event.Ref{AcceptedAt: at, EventID: string(id)}}, ok && !at.IsZero()
}
