package eventindex

import (
	"encoding/binary"
	"fmt"
	"math/bits"
	"os"
	"slices"
	"sort"

	"example.com/belfry/dispatch/event"
)

// Matches says which events may have some keys, as of the call of Match. The sequence numbers between an
// event and the next are those of its deliveries, and match if it does. So do all that were not indexed.
// It reads a run when it is first asked about it, and is not safe for concurrent use.
type Matches struct {
	x    *Index
	keys event.Keys
	file *os.File
	runs []*run
	next uint64
	read map[int]*hits // by run; the open one is the last
	buf  []byte
	err  error
}

// hits are the matching events of a run.
type hits struct {
	numbers [RunEvents / 64]uint64 // a bit for each
	seqs    []uint64               // nil if there is none
}

// Match looks for the events that have one key of each group. Without groups, all match.
func (x *Index) Match(keys event.Keys) *Matches {
	if len(keys) == 0 {
		return &Matches{}
	}
	x.mu.RLock()
	defer x.mu.RUnlock()
	m := &Matches{x: x, keys: keys, file: x.file, runs: slices.Clip(x.runs), next: x.next, read: map[int]*hits{}}
	if len(x.seqs) > 0 {
		m.runs = append(m.runs, &run{first: x.seqs[0]})
		m.read[len(m.runs)-1] = m.find(func(bucket int) []byte { return x.buckets[bucket] }, func() []uint64 { return x.seqs })
	}
	return m
}

// Err returns the first error in reading the file. The answers after it are incomplete.
func (m *Matches) Err() error { return m.err }

func (m *Matches) find(entriesOf func(bucket int) []byte, seqs func() []uint64) *hits {
	var h, none hits
	for i, group := range m.keys {
		var has hits
		for _, key := range group {
			bucket, want := m.x.split(key)
			for b := entriesOf(bucket); len(b) >= entryBytes; b = b[entryBytes:] {
				if number := binary.LittleEndian.Uint32(b) ^ want; number < RunEvents {
					has.numbers[number/64] |= 1 << (number % 64)
				}
			}
		}
		for k := 0; i > 0 && k < len(has.numbers); k++ {
			has.numbers[k] &= h.numbers[k]
		}
		if h = has; h.numbers == none.numbers {
			return nil
		}
	}
	return &hits{h.numbers, seqs()}
}

// hitsOf returns those of the i-th run, or nil.
func (m *Matches) hitsOf(i int) *hits {
	h, ok := m.read[i]
	if !ok {
		r := m.runs[i]
		h = m.find(func(bucket int) []byte { return m.bytes(r, r.starts[bucket], r.starts[bucket+1]) }, func() []uint64 {
			seqs := make([]uint64, 0, r.starts[0]/seqBytes)
			for b := range slices.Chunk(m.bytes(r, 0, r.starts[0]), seqBytes) {
				seqs = append(seqs, binary.LittleEndian.Uint64(b))
			}
			return seqs
		})
		m.read[i] = h
	}
	if m.err != nil {
		return nil
	}
	return h
}

// bytes reads a part of a run. The result is valid until the next call.
func (m *Matches) bytes(r *run, from, to uint32) []byte {
	m.buf = slices.Grow(m.buf[:0], int(to-from))[:to-from]
	if _, err := m.file.ReadAt(m.buf, r.at+int64(from)); err != nil && m.err == nil {
		m.err = fmt.Errorf("read the index of the outbox: %w", err)
	}
	return m.buf
}

// runOf returns the run of an indexed sequence number, or -1 if that is before the first.
func (m *Matches) runOf(seq uint64) int {
	return sort.Search(len(m.runs), func(i int) bool { return m.runs[i].first > seq }) - 1
}

// Has reports whether a sequence number matches.
func (m *Matches) Has(seq uint64) bool {
	if seq >= m.next {
		return true
	}
	i := m.runOf(seq)
	return i >= 0 && m.hitsOf(i).atMost(seq) == seq
}

// AtMost returns the highest sequence number up to seq that matches, or 0.
func (m *Matches) AtMost(seq uint64) uint64 {
	if seq >= m.next {
		return seq
	}
	for i := m.runOf(seq); i >= 0; i-- {
		if found := m.hitsOf(i).atMost(seq); found > 0 {
			return found
		}
		seq = m.runs[i].first - 1
	}
	return 0
}

// atMost is AtMost within the run of seq.
func (h *hits) atMost(seq uint64) uint64 {
	if h == nil {
		return 0
	}
	after, _ := slices.BinarySearch(h.seqs, seq+1)
	for n := after - 1; n >= 0; n -= n%64 + 1 {
		if word := h.numbers[n/64] << (63 - n%64); word != 0 {
			if n -= bits.LeadingZeros64(word); n == after-1 {
				return seq
			}
			return h.seqs[n+1] - 1
		}
	}
	return 0
}
