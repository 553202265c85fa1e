package segment

import (
	"errors"
	"os"
)

// Receive makes an empty segment for the bytes of another node's.
func (d *Dir) Receive(n Name) (*Segment, error) { return d.create(n, extOpen) }

// Append adds bytes to a segment from Receive, and seals it if they are the last. They are
// checked but not decompressed: that is left to the first query, if one comes before the index.
func (s *Segment) Append(b []byte, end bool) error {
	if err := s.write(b, func() error { return s.parse(s.file, false) }); err != nil {
		return err
	}
	if end {
		return s.finish()
	}
	return nil
}

// write appends to the file, and then calls done under mu. One goroutine writes at a time.
func (s *Segment) write(b []byte, done func() error) error {
	s.mu.RLock()
	f, at := s.file, s.sum.Size
	s.mu.RUnlock()
	if f == nil {
		return ErrGone
	}
	if _, err := f.WriteAt(b, at); err != nil {
		return err
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.file == nil {
		return ErrGone
	}
	s.sum.Size, s.dirty = at+int64(len(b)), true
	return done()
}

// finish seals a file that has its index.
//
// INV segment-sealed-is-durable: a file is synced before it is named as sealed, and the name
// before anything that it replaces is removed.
func (s *Segment) finish() error {
	if err := s.Sync(); err != nil {
		return err
	}
	if err := s.rename(); err != nil {
		return err
	}
	return s.dir.Sync()
}

func (s *Segment) rename() error {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.file == nil {
		return ErrGone
	}
	sealed := s.dir.file(s.Name, extSealed)
	if err := os.Rename(s.path, sealed); err != nil {
		return err
	}
	err := s.file.Close()
	s.path, s.file = sealed, nil
	return errors.Join(err, s.mapIndex())
}

// parse notes the whole frames that it has not seen. A damaged one is an error unless lenient
// is set; then it is skipped. The caller holds mu.
func (s *Segment) parse(f *os.File, lenient bool) error {
	for skipped := false; s.parsed < s.sum.Size; {
		kind, body, next, err := readFrame(f, s.parsed, s.sum.Size)
		switch {
		case err != nil && lenient && next > 0:
			skipped = skipped || kind != kindIndex && kind != kindSigns
		case errors.Is(err, errShort), err != nil && lenient:
			return nil
		case err != nil:
			return err
		case kind == kindHeader:
			if s.sum.Origin, err = decodeHeader(body); err != nil && !lenient {
				return err
			}
		case kind == kindBlock && len(body) >= blockHead && get16(body) > 0 && s.sum.Records+get16(body) <= MaxRecords:
			s.broken = s.broken || skipped
			s.addBlock(s.parsed, get16(body), get64(body[2:]), get64(body[10:]))
		}
		s.parsed = next
		if kind == kindIndex && next == s.sum.Size {
			s.broken, s.ended = s.broken || skipped, true
		}
	}
	return nil
}

// addBlock notes a block that is in the file. The caller holds mu.
func (s *Segment) addBlock(at int64, count int, first, last int64) {
	if s.sum.Blocks == 0 {
		s.sum.From = first
	}
	s.open.spans = append(s.open.spans, span{at, s.sum.Records})
	s.sum.Records, s.sum.Blocks, s.sum.To = s.sum.Records+count, s.sum.Blocks+1, last
	if !s.broken {
		s.sum.Whole = last
	}
}

// recover opens a file by its frames alone. An unfinished last one is what a crash leaves,
// unless the file had been sealed. The caller holds mu, or alone knows s.
func (s *Segment) recover(wasSealed bool) error {
	s.sum, s.open, s.parsed = Summary{}, newOpenIndex(), 0
	err := s.withFile(func(f *os.File) error {
		info, err := f.Stat()
		if err != nil {
			return err
		}
		s.sum.Size = info.Size()
		return s.parse(f, true)
	})
	s.broken = s.broken || wasSealed && !s.ended
	if errors.Is(err, ErrDamaged) {
		return nil
	}
	return err
}

// Salvage returns the file once more, opened by its frames alone.
func (s *Segment) Salvage() (*Segment, error) {
	s.mu.RLock()
	again, sealed := &Segment{Name: s.Name, dir: s.dir, path: s.path}, s.sum.Sealed
	s.mu.RUnlock()
	return again, again.recover(sealed)
}

// Broken reports whether a segment that was opened by its frames has lost a block.
func (s *Segment) Broken() bool {
	s.mu.RLock()
	defer s.mu.RUnlock()
	return s.broken
}

// behind returns the first place that is not indexed, and the end of its block.
func (s *Segment) behind() (first, end int) {
	s.mu.RLock()
	defer s.mu.RUnlock()
	x := s.open
	switch {
	case x == nil || x.indexed == len(x.spans):
		return 0, 0
	case x.indexed+1 == len(x.spans):
		return len(x.keys), s.sum.Records
	}
	return len(x.keys), x.spans[x.indexed+1].first
}

// catchUp indexes the blocks that were received or recovered.
func (s *Segment) catchUp() error {
	if first, end := s.behind(); first == end {
		return nil
	}
	s.indexing.Lock()
	defer s.indexing.Unlock()
	var r Record
	for first, end := s.behind(); first < end; first, end = s.behind() {
		b, err := s.Block(first)
		keys, values := make([]Key, end-first), []uint32(nil)
		for place := first; place < end && err == nil; place++ {
			r.Made, r.Head = b.Head(place)
			if r.Body, err = b.Body(place); err == nil {
				s.dir.describe(&r)
				keys[place-first], values = r.Key, append(values, r.Values...)
			}
		}
		if err != nil && !errors.Is(err, ErrDamaged) { // what is damaged is not found
			return err
		}
		s.mu.Lock()
		if s.open != nil {
			s.open.add(keys, values)
		}
		s.mu.Unlock()
	}
	return nil
}
