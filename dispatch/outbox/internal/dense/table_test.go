package dense

import (
	"encoding/binary"
	"math/rand/v2"
	"testing"
)

type tableValue struct {
	id Key
	n  uint32
}

func (v *tableValue) Name() Key { return v.id }

// A table finds what a map finds, whatever came and went, with keys that crowd
// the same part of the index too; and it gives all of its memory back.
func TestTable_map(t *testing.T) {
	t.Parallel()
	for seed := range uint64(4) {
		var tb Table[tableValue, *tableValue]
		want := map[Key]uint32{}
		places := map[Key]uint32{}
		var keys []Key
		r := rand.New(rand.NewPCG(seed, 1))
		for step := range uint32(40_000) {
			var k Key
			binary.BigEndian.PutUint64(k[:], r.Uint64N(1<<(4+12*seed)))
			binary.BigEndian.PutUint64(k[8:], r.Uint64N(512)) // the same half, another key
			switch _, used := want[k]; {
			case !used && r.IntN(5) < 3:
				places[k] = tb.Add(tableValue{k, step})
				want[k] = step
				keys = append(keys, k)
			case len(keys) > 0:
				i := r.IntN(len(keys))
				k, keys[i] = keys[i], keys[len(keys)-1]
				keys = keys[:len(keys)-1]
				tb.Unlist(k)
				if _, found := tb.Place(k); found {
					t.Fatalf("seed %d: %x is found after it was taken out", seed, k)
				}
				tb.Release(places[k])
				delete(want, k)
			}
		}
		if tb.live != len(want) {
			t.Fatalf("seed %d: %d live, want %d", seed, tb.live, len(want))
		}
		for k, n := range want {
			place, ok := tb.Place(k)
			if !ok || place != places[k] || tb.At(place).n != n {
				t.Fatalf("seed %d: %x is at %d, %v; want %d at %d", seed, k, place, ok, n, places[k])
			}
		}
		for k := range want {
			tb.Unlist(k)
			tb.Release(places[k])
		}
		if tb.chunks != nil || tb.index != nil {
			t.Errorf("seed %d: an empty table holds %d chunks", seed, len(tb.chunks))
		}
	}
}
