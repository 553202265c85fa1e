package outbox

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"time"

	bolt "go.etcd.io/bbolt"

	"example.com/belfry/dispatch/outbox/internal/boltrow"
)

// write is one put, or one delete when value is nil.
type write struct {
	bucket, key, value []byte
	// trace: value has no webhook id; keep the one in the file.
	trace bool
	// named: key is the sequence number of a delivery; its byEvent key has to
	// be read from the file.
	named bool
	// nameless: the delivery that is deleted has no byEvent key.
	nameless bool
}

// flushBatch is the net difference between two states.
type flushBatch struct {
	index  uint64
	writes []write
	added  newRows
	rows   []*row // on disk with this batch, so that their heavy parts can be evicted
	files  []fileMove
	// parts: the file has, or gets, the buckets of feature level 2.
	parts bool
	used  usageChanges
}

// fillPercent is how full a page is left when it is split. Events and
// deliveries are written in key order, so room left in a page would never be
// used.
const fillPercent = 0.9

// empty is the value of keys that have no value.
var empty = []byte{}

// capture returns the net difference since the last capture: what came and went
// in between is not written.
//
// INV outbox-flush-exact: a batch brings the file to the exact state at its
// index.
func (st *state) capture() *flushBatch {
	b := &flushBatch{index: st.applied, writes: make([]write, 0, len(st.dirtyReceipts))}
	put := func(bucket, k, v []byte) { b.writes = append(b.writes, write{bucket: bucket, key: k, value: v}) }
	for _, e := range st.dirtyEvents {
		e.flags &^= dirty
		switch {
		case e.flags&gone == 0 && e.flags&onDisk == 0:
			b.added.events = append(b.added.events, *e)
			e.flags |= onDisk
		case e.flags&(gone|onDisk) == gone|onDisk:
			put(bucketEvents, seqKey(e.seq), nil)
			e.flags &^= onDisk
		}
	}
	for _, r := range st.dirtyRows {
		r.flags &^= dirty
		st.captureRow(b, put, r)
	}
	for _, ref := range st.dirtyReceipts {
		st.captureReceipt(put, ref)
	}
	if st.dirtyClaims {
		for p, a := range st.claims {
			put(bucketClaims, []byte{byte(p)}, encodeClaim(a))
		}
	}
	for number, j := range st.dirtyReplays {
		if j == nil {
			put(bucketReplays, seqKey(number), nil)
		} else {
			put(bucketReplays, seqKey(number), encodeReplay(j))
		}
	}
	clear(st.dirtyReplays)
	st.dirtyRows, st.dirtyEvents, st.dirtyReceipts = nil, nil, nil
	st.dirtyClaims, st.dirtyBytes = false, 0
	put(bucketMeta, metaIndex, metaValue(st.applied))
	put(bucketMeta, metaTime, metaValue(uint64(st.lastAt))) //nolint:gosec // never negative
	put(bucketMeta, metaSeq, metaValue(st.nextSeq))
	put(bucketMeta, metaOrder, metaValue(st.nextOrder))
	put(bucketMeta, metaDead, metaValue(uint64(st.dead.last)))           //nolint:gosec // never negative
	put(bucketMeta, metaDue, metaValue(uint64(st.dead.due)))             //nolint:gosec // never negative
	put(bucketMeta, metaDeadAge, metaValue(uint64(st.dead.set.Age)))     //nolint:gosec // never negative
	put(bucketMeta, metaDeadBytes, metaValue(uint64(st.dead.set.Bytes))) //nolint:gosec // never negative
	put(bucketMeta, metaDeadCount, metaValue(uint64(st.dead.set.Count))) //nolint:gosec // never negative
	if st.level > 0 {
		put(bucketMeta, metaLevel, metaValue(st.level))
	}
	if st.dirtyErasures {
		put(bucketMeta, metaErasures, metaValue(st.erasures.Count()))
		st.dirtyErasures = false
		if st.erasures.Last("") < st.erasures.Count() {
			put(bucketMeta, metaErased, st.erasures.Append(nil))
		} else {
			put(bucketMeta, metaErased, nil)
		}
	}
	st.outages.Capture(func(k, v []byte) { put(bucketMeta, k, v) })
	b.used, st.used = st.used, usageChanges{}
	if st.dirtySenders {
		put(bucketMeta, metaSenders, st.senders.Append(nil))
		st.dirtySenders = false
	}
	if st.fence.Count > 0 {
		put(bucketMeta, metaGroup, metaValue(uint64(st.fence.Group))) //nolint:gosec // never negative
		put(bucketMeta, metaGroups, metaValue(uint64(st.fence.Count)))
	}
	if st.levelTwo() {
		st.captureParts(b, put)
	}
	return b
}

// sorted returns the writes in file order, so that each tree is walked once. Those of one key keep theirs.
func (b *flushBatch) sorted() []int {
	order := make([]int, len(b.writes))
	for i := range order {
		order[i] = i
	}
	slices.SortFunc(order, func(i, j int) int {
		x, y := &b.writes[i], &b.writes[j]
		if c := bytes.Compare(x.bucket, y.bucket); c != 0 {
			return c
		}
		return cmp.Or(bytes.Compare(x.key, y.key), i-j)
	})
	return order
}

func (st *state) captureRow(b *flushBatch, put func(bucket, k, v []byte), r *row) {
	if r.flags&(gone|onDisk) == gone {
		return
	}
	if r.flags&gone != 0 {
		k := seqKey(r.seq)
		b.writes = append(b.writes, write{bucket: bucketDeliveries, key: k, nameless: r.ev.receipt != 0 && !r.named()})
		put(bucketProgress, k, nil)
		r.flags &^= onDisk
		return
	}
	if r.named() {
		captureName(b, r)
	}
	if r.flags&onDisk == 0 {
		b.added.addDelivery(r)
		r.flags |= onDisk
	}
	if !r.unassigned() {
		p := st.progress(r)
		// Only a replay or a Hasten changes a row whose heavy part is not in memory.
		b.writes = append(b.writes, write{bucket: bucketProgress, key: seqKey(r.seq), value: encodeProgress(p), trace: r.hot == nil})
	}
	b.rows = append(b.rows, r)
}

func (st *state) captureReceipt(put func(bucket, k, v []byte), ref receiptRef) {
	rec := st.receipts.get(ref)
	rec.flags &^= dirty
	if rec.flags&gone == 0 {
		put(bucketReceipts, seqKey(rec.born), encodeReceipt(rec))
		rec.flags |= onDisk
		return
	}
	if rec.flags&onDisk != 0 {
		put(bucketReceipts, seqKey(rec.born), nil)
	}
	st.receipts.Release(uint32(ref) - 1)
}

// committed queues the rows of a written batch for eviction.
func (st *state) committed(b *flushBatch) {
	for _, r := range b.rows {
		if r.flags&(gone|evictable) == 0 {
			r.flags |= evictable
			st.evictQ.Push(r)
		}
	}
	for st.evictQ.Len() > 0 && st.evictQ.First().flags&gone != 0 {
		st.evictQ.Pop()
	}
	if st.evictQ.Len() > 2*len(st.rows)+1024 {
		st.evictQ.DeleteFunc(func(r *row) bool { return r.flags&gone != 0 })
	}
}

// Flush writes the changes since the last flush in one synced transaction, and
// frees memory when the budget is exceeded. Without changes it does nothing.
// After an error the file is as it was, and the next Flush writes the changes.
func (s *Store) Flush() error {
	s.flushMu.Lock()
	defer s.flushMu.Unlock()
	return s.flushLocked()
}

func (s *Store) flushLocked() error {
	s.ticks.Store(0)
	s.mu.Lock()
	if s.st.applied > s.captured || len(s.st.parts.files) > 0 {
		s.captured = s.st.applied
		s.unwritten = append(s.unwritten, s.st.capture())
	}
	tell := s.hasWitness()
	s.mu.Unlock()
	if len(s.unwritten) == 0 {
		return nil
	}
	s.followed.runCallbacks()
	if tell {
		s.opts.Witness.Flushing()
	}
	started := time.Now()
	if err := s.write(s.unwritten); err != nil {
		s.metrics.flushErrors.Inc()
		s.ticks.Store(ticksPerFlush)
		return fmt.Errorf("outbox: flush to %s: %w", s.opts.Path, err)
	}
	s.metrics.flushSeconds.Observe(time.Since(started).Seconds())
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, b := range s.unwritten {
		s.st.committed(b)
		s.flushed = b.index
		s.metrics.flushWrites.Add(float64(len(b.writes)))
		s.files.committed(b.files, s.log)
	}
	s.unwritten = nil
	if budget := s.partOf(s.opts.MemoryBytes); s.st.hotBytes > budget {
		s.st.evict(budget / 2)
	}
	return nil
}

func (s *Store) write(batches []*flushBatch) error {
	return s.db.Update(func(tx *bolt.Tx) error {
		for _, b := range batches {
			if b.parts {
				if err := createParts(tx); err != nil {
					return err
				}
			}
			b.encode()
			for _, i := range b.sorted() {
				if err := b.writes[i].do(tx); err != nil {
					return err
				}
			}
			if err := writeUsage(tx.Bucket(bucketMeta), b.used); err != nil {
				return err
			}
		}
		if s.opts.Hooks.BeforeCommit != nil {
			return s.opts.Hooks.BeforeCommit()
		}
		return nil
	})
}

func (w *write) do(tx *bolt.Tx) error {
	bucket := tx.Bucket(w.bucket)
	if string(w.bucket) == string(bucketDeliveries) || string(w.bucket) == string(bucketEvents) {
		bucket.FillPercent = fillPercent
	}
	value, key := w.value, w.key
	switch {
	case w.named:
		var err error
		if key, err = nameOnDisk(tx, w.key); err != nil {
			return err
		}
	case w.trace:
		stored, err := boltrow.Get(bucket, w.key)
		if err != nil {
			return err
		}
		old, err := decodeProgress(stored)
		if err != nil {
			return err
		}
		p, err := decodeProgress(value)
		if err != nil {
			return err
		}
		p.webhookID = old.webhookID
		value = encodeProgress(p)
	case value == nil:
		if string(w.bucket) == string(bucketDeliveries) && !w.nameless {
			if err := deleteByEvent(tx, w.key); err != nil {
				return err
			}
		}
		return bucket.Delete(w.key)
	}
	// The checksum is appended in place: encodeEventRow leaves room for it.
	return bucket.Put(key, boltrow.AppendChecksum(value, key, value))
}

const (
	// ticksPerFlush is how often in a FlushInterval Run looks at what has changed.
	ticksPerFlush = 5
	// flushRows changed deliveries are flushed at the next tick. Each may dirty pages of its own,
	// which the transaction holds in memory.
	flushRows = 8192
)

func (o *Options) ticker() *time.Ticker {
	return time.NewTicker(max(1, o.FlushInterval/ticksPerFlush))
}

// flushDue reports whether to flush so many ticks after the last flush. Each one writes the events
// that are in flight, and the next deletes them again, so fewer flushes write less.
func (st *state) flushDue(ticks int) bool {
	return ticks >= ticksPerFlush || len(st.dirtyRows) >= flushRows
}

// Run flushes every FlushInterval, sooner when many deliveries have changed, and at once when the unwritten changes
// exceed DefaultUnwritten or half of the memory budget, until ctx ends; then
// once more. A failed flush is logged and repeated with the next tick: the raft
// log still has everything. Run also moves remembered event ids to files, and indexes the events.
func (s *Store) Run(ctx context.Context) error {
	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	idsDone := make(chan error, 1)
	go func() {
		err := s.runIDs(ctx)
		idsDone <- err
		if err != nil {
			cancel(err)
		}
	}()
	var indexing sync.WaitGroup
	defer indexing.Wait()
	indexing.Go(func() { s.runIndex(ctx) })
	t := s.opts.ticker()
	defer t.Stop()
	for {
		select {
		case <-ctx.Done():
			return errors.Join(<-idsDone, s.Flush())
		case <-t.C:
			s.mu.Lock()
			due := s.st.flushDue(int(s.ticks.Add(1)))
			s.mu.Unlock()
			if !due {
				continue
			}
		case <-s.wantFlush:
		}
		if err := s.Flush(); err != nil {
			s.log.Error("outbox flush failed; changes stay in memory, will retry", "error", err)
		}
	}
}
