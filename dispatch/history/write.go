package history

import (
	"errors"
	"fmt"
	"hash/maphash"
	"math"
	"sync"
	"syscall"
	"time"

	"example.com/belfry/dispatch/history/internal/segment"
)

const (
	// segmentsPerBytes and segmentsPerAge are the least number of segments that
	// a full log is divided into. Segments are removed as a whole, so the
	// limits are kept to within one of these parts.
	segmentsPerBytes = 64
	segmentsPerAge   = 72
	// maxSegmentBytes limits what one rewrite copies, and maxSpan how long a segment takes records.
	maxSegmentBytes = 32 << 20
	maxSpan         = time.Hour
	// maxRecords leaves a segment room for the rest of a request.
	maxRecords = segment.MaxRecords - maxHeld - 1
)

// writer adds records to a segment.
type writer struct {
	*segment.Writer

	opts        *Options
	part        *part // nil: it is a draft
	record      segment.Record
	seed        maphash.Seed
	payloads    map[uint64]struct{} // hashes of the identities of those that it has
	first, last int64               // when its records were made
	amid        bool                // the last one announced another
}

func newWriter(w *segment.Writer, o *Options) *writer {
	return &writer{Writer: w, opts: o, seed: maphash.MakeSeed(), payloads: map[uint64]struct{}{}}
}

// add stores a payload once in a segment, however often its event is tried.
func (w *writer) add(s *stored) error {
	c := *s
	if len(c.event.Payload) > 0 && !w.opts.unmatched {
		hash := maphash.Comparable(w.seed, c.identity())
		if _, c.same = w.payloads[hash]; c.same {
			c.event.Payload = nil
		}
		w.payloads[hash] = struct{}{}
	}
	if w.Count() == 0 {
		w.first = c.made
	}
	w.last, w.amid = c.made, c.entry.More
	r := &w.record
	r.Made, r.Head, r.Body = c.made, c.appendHead(r.Head[:0]), c.event.Payload
	c.index(r, w.opts)
	if w.Count() == 0 {
		r.Values = append(r.Values, foldedValue(), keyedValue())
	}
	return w.Add(r)
}

// full reports whether a record that was made at an instant belongs into the next segment.
// A clock that was set back also begins one.
func (w *writer) full(made int64) (bool, error) {
	switch {
	case made <= w.last, w.Count() == segment.MaxRecords:
		return true, nil
	case w.amid && made-w.last < int64(time.Second):
		return false, nil
	case w.Count() >= maxRecords, made-w.first > int64(w.opts.span()):
		return true, nil
	case w.Size() < w.opts.segmentBytes():
		return false, nil
	}
	err := w.Flush() // the block counts before compression
	return w.Size() >= w.opts.segmentBytes(), err
}

// write writes the waiting records.
func (l *Log) write() error {
	l.recorder.mu.Lock()
	defer l.recorder.mu.Unlock()
	if l.closed.Load() {
		return nil
	}
	defer func() { l.manifest.add(l.buffer.losses()) }()
	items := l.buffer.take()
	if len(items) == 0 {
		return nil
	}
	if l.limit.Load() <= 0 {
		l.buffer.putBack(items, 0)
		return nil
	}
	l.censor(items)
	if err := l.recorder.append(items); err != nil {
		l.recorder.abandon()
		l.buffer.putBack(items, MaxBuffered) // a reader skips those that are then there twice
		if parts := l.table.all(); isFull(err) && len(parts) > 0 {
			err = errors.Join(err, l.upkeep.evict(parts[0])) // pending deliveries need the room more
		}
		if errors.Is(err, segment.ErrGone) { // it was removed for its age or for room
			return nil
		}
		return fmt.Errorf("history: %w", err)
	}
	l.buffer.release(items)
	return nil
}

func isFull(err error) bool { return errors.Is(err, syscall.ENOSPC) || errors.Is(err, syscall.EDQUOT) }

// recorder has the segment that this node's records go to.
type recorder struct {
	l   *Log
	mu  sync.Mutex // guards own, and is held for a whole write
	own *writer    // nil: the next record begins a segment
}

// append adds items to this node's segment. The caller holds mu, as for the next ones.
func (r *recorder) append(items []*item) error {
	for _, it := range items {
		if err := r.begin(it.made); err != nil {
			return err
		}
		if err := r.own.add(&it.stored); err != nil {
			return err
		}
	}
	return r.own.Flush()
}

// begin ensures that there is a segment for a record.
func (r *recorder) begin(made int64) error {
	if r.own != nil && !r.own.part.removed.Load() {
		if full, err := r.own.full(made); !full || err != nil {
			return err
		}
		if err := r.seal(); err != nil {
			return err
		}
	}
	w, err := r.l.dir.Create(r.l.origin())
	if err != nil {
		return err
	}
	r.own = newWriter(w, &r.l.opts)
	r.own.part = r.l.newPart(w.Segment, r.l.rules.upto())
	r.own.part.from, r.own.part.writing = made, true
	return r.l.table.put(r.own.part)
}

func (l *Log) origin() segment.Origin { return segment.Origin{Node: l.opts.NodeID, Log: l.ID()} }

func (r *recorder) seal() error {
	if err := r.own.Seal(nil); err != nil {
		return err
	}
	r.own.part.changed.Store(r.l.opts.Now().UnixNano())
	r.l.table.update(r.own.part)
	r.own = nil
	return nil
}

// abandon leaves a segment that could not be written as a crash would.
func (r *recorder) abandon() {
	if r.own != nil {
		r.own.part.stale.Store(true)
		r.own = nil
	}
}

// roll seals this node's segment.
func (r *recorder) roll() error { return r.rollBegunBy(math.MaxInt64) }

func (r *recorder) rollBegunBy(at int64) error {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.own == nil || r.own.first > at {
		return nil
	}
	err := r.seal()
	r.abandon()
	return unlessGone(err)
}

func unlessGone(err error) error {
	if errors.Is(err, segment.ErrGone) {
		return nil
	}
	return err
}
