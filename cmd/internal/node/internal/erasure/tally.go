package erasure

import (
	"crypto/sha256"
	"encoding/binary"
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
