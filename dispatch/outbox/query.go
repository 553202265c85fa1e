package outbox

import (
	"fmt"
	"slices"

	bolt "go.etcd.io/bbolt"

	"example.com/belfry/dispatch/outbox/internal/boltrow"
	"example.com/belfry/fsm/model"
)

// LaneKey names a destination of an account.
type LaneKey struct {
	Partition   int
	Account     string
	Destination string // see Target.Destination
}

// Watch starts to announce new work in a partition. It returns the lanes that
// have unresolved deliveries now, in no particular order; Fresh returns what
// comes later, without a gap.
func (s *Store) Watch(partition int) []LaneKey {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.st.watched[partition] = true
	keys := make([]LaneKey, 0, len(s.st.lanes[partition]))
	for _, l := range s.st.lanes[partition] {
		keys = append(keys, l.key)
	}
	return keys
}

// Unwatch ends Watch and gives back everything that was taken from the
// partition.
func (s *Store) Unwatch(partition int) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.st.watched[partition] = false
	for r := range s.st.out {
		if r.lane.key.Partition == partition {
			s.st.giveBack(r)
		}
	}
}

// Taken is how many deliveries the dispatcher of this node holds.
func (s *Store) Taken() int {
	s.mu.Lock()
	defer s.mu.Unlock()
	return len(s.st.out)
}

// Fresh returns the lanes of watched partitions that got new or postponed
// deliveries since the last call.
func (s *Store) Fresh() []LaneKey {
	s.mu.Lock()
	defer s.mu.Unlock()
	keys := make([]LaneKey, 0, len(s.st.freshList))
	for _, l := range s.st.freshList {
		l.fresh = false
		keys = append(keys, l.key)
	}
	s.st.freshList = nil
	return keys
}

// rowCopy is a consistent copy of a row, with the heavy parts that are in
// memory.
type rowCopy struct {
	seq, eventSeq uint64
	key           LaneKey
	p             progress
	row           *rowHot   // nil: on disk
	traceKnown    bool      // webhook id and failure are in p
	event         *eventHot // nil: on disk
}

func (st *state) copyRow(r *row) rowCopy {
	s := rowCopy{seq: r.seq, eventSeq: r.ev.seq, key: r.lane.key, event: r.ev.hot, p: st.progress(r)}
	if r.hot != nil {
		s.traceKnown = true
		if r.hot.full {
			s.row = r.hot
		}
	}
	return s
}

// progress returns the changeable part of a row. Webhook id and failure are set
// only if they are in memory.
func (st *state) progress(r *row) progress {
	p := progress{status: r.status, attempt: r.attempt, base: r.base, when: r.when, throttled: st.throttled[r]}
	if r.flags&revived != 0 {
		p.series = st.series[r]
	}
	if r.hot != nil {
		p.webhookID = r.hot.webhookID
		if r.hot.failure != nil && r.status == deadNo {
			p.failure = *r.hot.failure
		}
	}
	return p
}

// fill reads the missing parts of copied rows from disk. Deliveries resolved
// meanwhile are left out.
func (s *Store) fill(copies []rowCopy) ([]Delivery, error) {
	out := make([]Delivery, 0, len(copies))
	cold := slices.ContainsFunc(copies, func(x rowCopy) bool { return x.row == nil || x.event == nil })
	if !cold {
		for i := range copies {
			x := &copies[i]
			out = append(out, x.p.delivery(x.seq, x.key, x.row.id, x.row.target, x.event))
		}
		return out, nil
	}
	err := s.view(func(tx *bolt.Tx) error {
		for i := range copies {
			d, ok, err := copies[i].complete(tx)
			if err != nil {
				return err
			}
			if ok {
				out = append(out, d)
			}
		}
		return nil
	})
	return out, err
}

func (x *rowCopy) complete(tx *bolt.Tx) (Delivery, bool, error) {
	var id string
	var target Target
	if x.row != nil {
		id, target = x.row.id, x.row.target
	} else {
		v, err := boltrow.Get(tx.Bucket(bucketDeliveries), seqKey(x.seq))
		if v == nil {
			return Delivery{}, false, err
		}
		d, err := decodeDelivery(v)
		if err != nil {
			return Delivery{}, false, fmt.Errorf("outbox: delivery %d: %w", x.seq, err)
		}
		id, target = d.id, d.target
	}
	if !x.traceKnown && (x.p.status != pendingNo || x.p.when != unassigned) {
		v, err := boltrow.Get(tx.Bucket(bucketProgress), seqKey(x.seq))
		if err != nil {
			return Delivery{}, false, fmt.Errorf("outbox: progress %d: %w", x.seq, err)
		}
		if v != nil {
			p, err := decodeProgress(v)
			if err != nil {
				return Delivery{}, false, fmt.Errorf("outbox: progress %d: %w", x.seq, err)
			}
			x.p.webhookID, x.p.failure = p.webhookID, p.failure
			if x.p.status == deadNo { // which a grave lacks
				x.p.base, x.p.series = p.base, p.series
			}
		}
	}
	if x.event == nil {
		v, err := boltrow.Get(tx.Bucket(bucketEvents), seqKey(x.eventSeq))
		if v == nil {
			return Delivery{}, false, err
		}
		h, err := decodeEventRow(v)
		if err != nil {
			return Delivery{}, false, fmt.Errorf("outbox: event %d: %w", x.eventSeq, err)
		}
		x.event = h
	}
	return x.p.delivery(x.seq, x.key, id, target, x.event), true, nil
}

func (s *Store) view(f func(tx *bolt.Tx) error) error {
	s.dbMu.RLock()
	defer s.dbMu.RUnlock()
	return s.db.View(f)
}

// Delivery returns a pending or dead delivery.
func (s *Store) Delivery(id string) (Delivery, bool, error) {
	s.mu.Lock()
	x, ok := s.st.look(deliveryKey(id))
	s.mu.Unlock()
	if !ok {
		return Delivery{}, false, nil
	}
	ds, err := s.fill([]rowCopy{x})
	if err != nil || len(ds) == 0 {
		return Delivery{}, false, err
	}
	return ds[0], true, nil
}

// Remembered returns the digest by which the content of an event is remembered,
// its first 16 bytes, and how many deliveries the event had; ok is false if the
// id is not remembered. It may read the disk.
func (s *Store) Remembered(account, eventID string) (digest [16]byte, deliveries int, ok bool) {
	k := eventKey(account, eventID)
	s.mu.Lock()
	defer s.mu.Unlock()
	known := s.st.recall(k, s.st.lastAt)
	return known.digest, known.deliveries, known.ok
}

// Claimed returns the last claim of a partition: owner and epoch.
func (s *Store) Claimed(partition int) model.Assignment {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.st.claims[partition]
}

// Stats are the figures of a Store at one instant.
type Stats struct {
	AppliedIndex uint64
	FlushedIndex uint64 // the file is complete up to here
	Pending      int    // pending deliveries, taken ones included
	DeadLetters  int
	DeadBytes    int64 // see Load
	Receipts     int
	MemoryBytes  int // heavy parts held in memory
}

// Stats returns the current figures.
func (s *Store) Stats() Stats {
	s.mu.Lock()
	defer s.mu.Unlock()
	return Stats{
		AppliedIndex: s.st.applied, FlushedIndex: s.flushed, Pending: s.st.pending,
		DeadLetters: int(s.st.dead.load.Count), DeadBytes: s.st.dead.load.Bytes, Receipts: s.st.remembered(),
		MemoryBytes: s.st.hotBytes,
	}
}
