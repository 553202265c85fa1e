package outbox

import (
	"bytes"
	"cmp"
	"context"
	"encoding/binary"
	"fmt"
	"maps"
	"path/filepath"
	"slices"

	bolt "go.etcd.io/bbolt"

	"example.com/belfry/dispatch/event"
	"example.com/belfry/dispatch/internal/timeline"
	"example.com/belfry/dispatch/outbox/internal/boltrow"
	"example.com/belfry/dispatch/outbox/internal/eventindex"
)

const (
	// indexStep is how many events of the file are indexed in one transaction.
	indexStep = 1024
	// indexSlack is how many times as many events as there are deliveries the index may have, beside one run.
	indexSlack = 4
)

func (s *Store) newIndex() *eventindex.Index { return eventindex.New(filepath.Dir(s.opts.Path)) }

// runIndex indexes the events that have stayed from one tick to the next, until ctx ends. Most events are
// delivered sooner, and cost nothing.
func (s *Store) runIndex(ctx context.Context) {
	t := s.opts.ticker()
	defer t.Stop()
	for end, failed := uint64(0), false; ctx.Err() == nil; {
		more, err := s.indexSome(end)
		if err != nil && !failed {
			s.log.Warn("pending events could not be indexed, so searches are slower; will retry", "error", err)
		}
		if failed = err != nil; more && !failed {
			continue
		}
		s.mu.Lock()
		end = s.st.nextSeq
		s.mu.Unlock()
		select {
		case <-ctx.Done():
		case <-t.C:
		}
	}
}

// indexSome indexes the next events before the sequence number end, and reports whether more are left. It begins
// anew when most indexed events are gone.
//
// It takes turns with flushes, so that the two keep only one processor from posts and deliveries.
//
// INV outbox-index-complete: the index skips no event. None moves from memory to the file during a step.
func (s *Store) indexSome(end uint64) (more bool, _ error) {
	s.flushMu.Lock()
	defer s.flushMu.Unlock()
	s.mu.Lock()
	if n, _ := s.index.Size(); n > indexSlack*(s.st.pending+int(s.st.dead.load.Count))+eventindex.RunEvents {
		s.index = s.newIndex()
	}
	x := s.index
	s.mu.Unlock()
	err := s.db.View(func(tx *bolt.Tx) (err error) {
		more, err = indexFile(x, tx, end)
		return err
	})
	if more || err != nil {
		return more, err
	}
	_, next := x.Size()
	var recent []rowCopy
	s.mu.Lock()
	s.eachUnwritten(event.AnyAccount, func(r *row) {
		if next <= r.ev.seq && r.ev.seq < end && r.ev.hot != nil && r.hot != nil && r.hot.full {
			recent = append(recent, s.st.copyRow(r))
		}
	})
	s.mu.Unlock()
	return false, indexRecent(x, recent)
}

func indexFile(x *eventindex.Index, tx *bolt.Tx, end uint64) (more bool, _ error) {
	var keys []uint32
	_, next := x.Size()
	c, n := tx.Bucket(bucketEvents).Cursor(), 0
	deliveries := tx.Bucket(bucketDeliveries).Cursor()
	k, v := c.Seek(seqKey(next))
	dk, dv := deliveries.Seek(k)
	for len(k) == 8 && binary.BigEndian.Uint64(k) < end {
		if n++; n > indexStep {
			return true, nil
		}
		seq := binary.BigEndian.Uint64(k)
		row, errSum := boltrow.Check(k, v)
		h, err := decodeEventRow(row)
		if err := cmp.Or(errSum, err); err != nil {
			return false, fmt.Errorf("outbox: event %d: %w", seq, err)
		}
		keys = appendEventKeys(keys[:0], &h.e)
		// An event's deliveries have the sequence numbers between its own and the next event's.
		for k, v = c.Next(); dk != nil && (k == nil || bytes.Compare(dk, k) < 0); dk, dv = deliveries.Next() {
			d, err := readDelivery(dk, dv)
			if err != nil {
				return false, err
			}
			keys = appendDeliveryKeys(keys, d.id, &d.target)
		}
		if err := x.Add(seq, keys); err != nil {
			return false, err
		}
	}
	return false, nil
}

// indexRecent indexes the events of rows, unless the file has had them.
func indexRecent(x *eventindex.Index, rows []rowCopy) (err error) {
	slices.SortFunc(rows, func(a, b rowCopy) int { return cmp.Compare(a.eventSeq, b.eventSeq) })
	var keys []uint32
	_, next := x.Size()
	for i := 0; i < len(rows) && err == nil; i++ {
		r := &rows[i]
		keys = appendDeliveryKeys(keys, r.row.id, &r.row.target)
		if i+1 < len(rows) && rows[i+1].eventSeq == r.eventSeq {
			continue
		}
		if r.eventSeq >= next {
			err = x.Add(r.eventSeq, appendEventKeys(keys, &r.event.e))
		}
		keys = keys[:0]
	}
	return err
}

func appendEventKeys(keys []uint32, e *event.Event) []uint32 {
	return slices.AppendSeq(timeline.AppendEventKeys(keys, e), e.ValueHashes)
}

func appendDeliveryKeys(keys []uint32, id string, t *Target) []uint32 {
	return append(timeline.AppendDeliveryKeys(keys, t.ProfileID, t.SubscriptionIDs...), event.ValueHash([]byte(id)))
}

// match asks the index which events may fit a filter.
func (s *Store) match(f *event.Filter) *eventindex.Matches {
	keys := append(timeline.EventKeysOf(f), timeline.DeliveryKeysOf(f)...)
	if f.Search != "" {
		keys = slices.Insert(keys, 0, timeline.Term(f.Search).Hashes())
	}
	if f.EventID != "" {
		keys = slices.Insert(keys, 0, []uint32{event.ValueHash([]byte(f.EventID))})
	}
	return s.matchKeys(keys)
}

func (s *Store) matchKeys(keys event.Keys) *eventindex.Matches {
	s.mu.Lock()
	x := s.index
	s.mu.Unlock()
	return x.Match(keys)
}

// AccountsWith returns the accounts that may have an event which fits f, or a delivery with the id that f
// searches for, in order.
func (set *Set) AccountsWith(f *event.Filter) ([]string, error) {
	found := map[string]bool{}
	for _, s := range set.list() {
		if err := s.addAccounts(found, s.match(f)); err != nil {
			return nil, err
		}
	}
	return slices.Sorted(maps.Keys(found)), nil
}

// addAccounts adds the accounts of the matching deliveries, or all accounts if the file has more than MaxScan of these.
func (s *Store) addAccounts(found map[string]bool, m *eventindex.Matches) error {
	var recent []*row // first, because they move to the file
	s.mu.Lock()
	s.eachUnwritten(event.AnyAccount, func(r *row) { recent = append(recent, r) })
	s.mu.Unlock()
	for _, r := range recent {
		if m.Has(r.seq) {
			found[r.lane.key.Account] = true
		}
	}
	read := 0
	err := s.view(func(tx *bolt.Tx) error {
		c := tx.Bucket(bucketDeliveries).Cursor()
		for k, v := c.Last(); len(k) == 8 && read <= MaxScan; k, v = c.Prev() {
			seq := binary.BigEndian.Uint64(k)
			if match := m.AtMost(seq); match < seq {
				c.Seek(seqKey(match + 1))
				continue
			}
			v, errSum := boltrow.Check(k, v)
			d, err := decodeDelivery(v)
			if err := cmp.Or(errSum, err); err != nil {
				return fmt.Errorf("outbox: delivery %d: %w", seq, err)
			}
			found[d.account], read = true, read+1
		}
		return nil
	})
	s.mu.Lock()
	defer s.mu.Unlock()
	if read > MaxScan {
		for account := range s.st.accounts {
			found[account] = true
		}
	}
	return cmp.Or(err, m.Err())
}
