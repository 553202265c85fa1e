package segment

import (
	"errors"
	"math"
)

// Writer fills a segment. After an error it must not be used, but the segment keeps the blocks
// that were written.
type Writer struct {
	*Segment

	block  draft
	keys   []Key // of the block, like the next two
	sizes  []int
	values []uint32
	buf    []byte

	count          int
	bytes, raw     int64
	oldest, newest int64
}

// Create begins a segment that can be read while it grows.
func (d *Dir) Create(o Origin) (*Writer, error) { return d.writer(Random(), o, extOpen) }

// Draft begins a version of a segment that does not outlive the process unless it is sealed.
func (d *Dir) Draft(id uint64, o Origin) (*Writer, error) { return d.writer(id, o, extDraft) }

func (d *Dir) writer(id uint64, o Origin, ext string) (*Writer, error) {
	s, err := d.create(Name{id, Random()}, ext)
	if err != nil {
		return nil, err
	}
	s.sum.Origin = o
	if err := s.write(headerFrame(o), func() error { return nil }); err != nil {
		return nil, errors.Join(err, s.Remove())
	}
	return &Writer{Segment: s, oldest: math.MaxInt64, newest: math.MinInt64}, nil
}

// Count returns how many records have been added, which must stay within MaxRecords.
func (w *Writer) Count() int { return w.count }

// Size returns at most how many bytes the sealed file would take.
func (w *Writer) Size() int64 { return w.bytes + int64(w.block.size()) }

// Add adds a record, which can be read after the next Flush.
func (w *Writer) Add(r *Record) error {
	w.block.add(r)
	w.keys, w.sizes, w.values = append(w.keys, r.Key), append(w.sizes, 1+len(r.Head)+len(r.Body)), append(w.values, r.Values...)
	w.count, w.oldest, w.newest = w.count+1, min(w.oldest, r.Key.At), max(w.newest, r.Key.At)
	if w.block.size() >= BlockBytes {
		return w.Flush()
	}
	return nil
}

// Flush writes the records that were added as a block.
func (w *Writer) Flush() error {
	d := &w.block
	if d.count == 0 {
		return nil
	}
	w.buf = d.frame(w.buf, w.dir.encoder)
	err := w.write(w.buf, func() error {
		x, size := w.open, int64(len(w.buf))
		cost := size - x.indexBytes()
		w.addBlock(w.sum.Size-size, d.count, d.first, d.last)
		x.add(w.keys, w.values)
		w.sum.Oldest, w.sum.Newest, w.written = w.oldest, w.newest, true
		cost += x.indexBytes()
		for i, k := range w.keys { // accounts pay for a block by their part of it
			x.weights[k.Account] += cost * int64(w.sizes[i]) / int64(d.size())
		}
		w.bytes = w.sum.Size + x.indexBytes() + int64(len(x.weights)*useSize)
		return nil
	})
	w.raw += int64(d.size())
	*d = draft{heads: d.heads[:0], bodies: d.bodies[:0]}
	w.keys, w.sizes, w.values = w.keys[:0], w.sizes[:0], w.values[:0]
	return err
}

// Seal adds the index and syncs the file. The times of original, unless nil, are kept.
func (w *Writer) Seal(original *Summary) error {
	if err := w.Flush(); err != nil {
		return err
	}
	var frame []byte
	if err := w.view(func(index) error {
		sum := w.sum
		sum.Oldest, sum.Newest, sum.Raw = w.oldest, w.newest, w.raw
		if original != nil {
			sum.From, sum.To, sum.Whole = original.From, original.To, original.Whole
		}
		frame = w.open.frames(sum)
		return nil
	}); err != nil {
		return err
	}
	if err := w.write(frame, func() error { return nil }); err != nil {
		return err
	}
	return w.finish()
}
