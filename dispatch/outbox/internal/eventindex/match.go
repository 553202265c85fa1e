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
	hits []*hits // by run, nil until it is read; the open one is the last
	last int     // the run that was asked about last
	buf  []byte
	err  error
}

// hits are the matching events of a run.
type hits struct {
	numbers *numbers
	seqs    []uint64 // of all its events; nil if none matches
}

// numbers has a bit for each event of a run.
type numbers [RunEvents / 64]uint64

// Match looks for the events that have one key of each group. Without groups, all match.
func (x *Index) Match(keys event.Keys) *Matches {
	if len(keys) == 0 {
		return &Matches{}
	}
	x.mu.RLock()
	defer x.mu.RUnlock()
	m := &Matches{x: x, keys: keys, file: x.file, runs: slices.Clip(x.runs), next: x.next, hits: make([]*hits, len(x.runs), len(x.runs)+1)}
	if len(x.seqs) > 0 {
		m.runs = append(m.runs, &run{first: x.seqs[0]})
		m.hits = append(m.hits, m.find(func(bucket int) []byte { return x.buckets[bucket] }, func() []uint64 { return x.seqs }))
	}
	return m
}

// Err returns the first error in reading the file. The answers after it are incomplete.
func (m *Matches) Err() error { return m.err }

func (m *Matches) find(entriesOf func(bucket int) []byte, seqs func() []uint64) *hits {
	var all numbers
	for i, group := range m.keys {
		var has numbers
		for _, key := range group {
			bucket, want := m.x.split(key)
			for b := entriesOf(bucket); len(b) >= entryBytes; b = b[entryBytes:] {
				if number := binary.LittleEndian.Uint32(b) ^ want; number < RunEvents {
					has[number/64] |= 1 << (number % 64)
				}
			}
		}
		for k := 0; i > 0 && k < len(has); k++ {
			has[k] &= all[k]
		}
		if all = has; all == (numbers{}) {
			return &hits{}
		}
	}
	return &hits{new(all), seqs()}
}

// hitsOf returns those of the i-th run.
func (m *Matches) hitsOf(i int) *hits {
	if m.hits[i] == nil {
		r := m.runs[i]
		m.hits[i] = m.find(func(bucket int) []byte { return m.bytes(r, r.starts[bucket], r.starts[bucket+1]) }, func() []uint64 {
			seqs := make([]uint64, 0, r.starts[0]/seqBytes)
			for b := range slices.Chunk(m.bytes(r, 0, r.starts[0]), seqBytes) {
				seqs = append(seqs, binary.LittleEndian.Uint64(b))
			}
			return seqs
		})
		if m.err != nil {
			m.hits[i] = &hits{}
		}
	}
	return m.hits[i]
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
	if i := m.last; i < 0 || i+1 >= len(m.runs) || seq < m.runs[i].first || seq >= m.runs[i+1].first {
		m.last = sort.Search(len(m.runs), func(i int) bool { return m.runs[i].first > seq }) - 1
	}
	return m.last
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
