package erasure

import (
	"crypto/sha256"
	"encoding/binary"
	"encoding/json"
	"math"
	"slices"

	"example.com/belfry/dispatch/event"
	"example.com/belfry/fsm/model"
)

// maxExact is up to how many events are counted exactly.
const maxExact = 100_000

// tally counts events, each once, whichever nodes find them. It keeps the lowest hashes of their
// ids. Beyond maxExact, the highest of those gives the number within 1%.
type tally struct {
	hashes []uint64
	sorted int // how many of them are in order and distinct
}

func (t *tally) add(ref event.Ref) {
	sum := sha256.Sum256([]byte(ref.EventID))
	t.put(binary.BigEndian.Uint64(sum[:]))
}

func (t *tally) put(hash uint64) {
	if t.sorted > maxExact && hash >= t.hashes[maxExact] {
		return
	}
	if t.hashes = append(t.hashes, hash); len(t.hashes) > 2*t.sorted {
		t.compact()
	}
}

func (t *tally) compact() {
	slices.Sort(t.hashes)
	t.hashes = slices.Compact(t.hashes)
	t.sorted = min(len(t.hashes), maxExact+1)
	t.hashes = t.hashes[:t.sorted]
}

func (t *tally) encode() (b []byte) {
	t.compact()
	for _, h := range t.hashes {
		b = binary.BigEndian.AppendUint64(b, h)
	}
	return b
}

// merge adds what another tally has encoded.
func (t *tally) merge(b []byte) {
	for ; len(b) >= 8; b = b[8:] {
		t.put(binary.BigEndian.Uint64(b))
	}
}

func (t *tally) outcome() model.ErasureOutcome {
	if t.compact(); t.sorted <= maxExact {
		return model.ErasureOutcome{Events: t.sorted}
	}
	return model.ErasureOutcome{Events: max(t.sorted, int(maxExact*(math.MaxUint64/float64(t.hashes[maxExact])))), Estimated: true}
}

// sample is the tally of a dry run, with its newest events.
type sample struct {
	tally
	newest []event.Ref
}

func (s *sample) add(ref event.Ref) {
	s.tally.add(ref)
	s.keep(ref)
}

func (s *sample) keep(ref event.Ref) {
	if slices.ContainsFunc(s.newest, func(have event.Ref) bool { return have.EventID == ref.EventID }) {
		return
	}
	i := len(s.newest)
	for i > 0 && s.newest[i-1].After(ref) {
		i--
	}
	s.newest = slices.Insert(s.newest, i, ref)
	s.newest = s.newest[:min(len(s.newest), model.MaxErasureMatches)]
}

// join adds what another node has found.
func (s *sample) join(c counted) {
	s.merge(c.Tally)
	for _, ref := range c.Newest {
		s.keep(ref)
	}
}

// counted is a sample on its way from another node.
type counted struct {
	Tally  []byte      `json:"tally"`
	Newest []event.Ref `json:"newest"`
}

// UnmarshalJSON also reads the bare tally that release 0.3 responds with.
func (c *counted) UnmarshalJSON(b []byte) error {
	if b[0] != '{' {
		return json.Unmarshal(b, &c.Tally)
	}
	type members counted
	return json.Unmarshal(b, (*members)(c))
}
