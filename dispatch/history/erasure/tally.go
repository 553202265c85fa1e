package erasure

import (
	"cmp"
	"crypto/sha256"
	"encoding/binary"
	"math"
	"slices"

	"example.com/belfry/dispatch/event"
	"example.com/belfry/fsm/model"
)

const (
	// maxExact is the number of events up to which a tally is exact.
	maxExact = 100_000
	// maxExactOfTerms is the total of that limit for all terms of a dry run, which share it equally.
	maxExactOfTerms = 1_000_000
)

// tally counts events, each once, whichever nodes find them. It keeps the lowest hashes of their
// ids. Beyond maxExact, the highest of those gives the number within 1%.
type tally struct {
	hashes []uint64
	sorted int // how many of them are in order and distinct
	limit  int // replaces maxExact, unless it is 0
}

func (t *tally) exact() int { return cmp.Or(t.limit, maxExact) }

func (t *tally) add(ref event.Ref) { t.put(hashOf(ref)) }

func hashOf(ref event.Ref) uint64 {
	sum := sha256.Sum256([]byte(ref.EventID))
	return binary.BigEndian.Uint64(sum[:])
}

func (t *tally) put(hash uint64) {
	if t.sorted > t.exact() && hash >= t.hashes[t.exact()] {
		return
	}
	if t.hashes = append(t.hashes, hash); len(t.hashes) > 2*t.sorted {
		t.compact()
	}
}

func (t *tally) compact() {
	slices.Sort(t.hashes)
	t.hashes = slices.Compact(t.hashes)
	t.sorted = min(len(t.hashes), t.exact()+1)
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
	t.compact()
	if t.sorted <= t.exact() {
		return model.ErasureOutcome{Events: t.sorted}
	}
	return model.ErasureOutcome{Events: max(t.sorted, int(float64(t.exact())*(math.MaxUint64/float64(t.hashes[t.exact()])))), Estimated: true}
}

// sample is the result of a dry run: the tally of the matching events, and the newest of them.
type sample struct {
	tally
	newest []event.Ref
	terms  []tally // a tally for each term
}

func newSample(terms int) *sample {
	return &sample{terms: slices.Repeat([]tally{{limit: min(maxExact, maxExactOfTerms/terms)}}, terms)}
}

// add counts an event that matches the term with the given index. It must not be called after join.
func (s *sample) add(term int, ref event.Ref) {
	hash := hashOf(ref)
	s.put(hash)
	s.terms[term].put(hash)
	s.keep(ref)
}

func (s *sample) outcomes() (ofTerms []model.ErasureOutcome) {
	for i := range s.terms {
		ofTerms = append(ofTerms, s.terms[i].outcome())
	}
	return ofTerms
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

// join merges another node's sample into s.
func (s *sample) join(c encodedSample) {
	s.merge(c.Tally)
	for _, ref := range c.Newest {
		s.keep(ref)
	}
	for i := range min(len(s.terms), len(c.Terms)) {
		s.terms[i].merge(c.Terms[i])
	}
}

func (s *sample) encoded() encodedSample {
	c := encodedSample{Tally: s.encode(), Newest: s.newest}
	for i := range s.terms {
		c.Terms = append(c.Terms, s.terms[i].encode())
	}
	return c
}

// encodedSample is a sample as nodes send it to each other.
type encodedSample struct {
	Tally  []byte      `json:"tally"`
	Newest []event.Ref `json:"newest"`
	Terms  [][]byte    `json:"terms"` // a tally for each term
}
