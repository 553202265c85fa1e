package segment

import (
	"bytes"
	"errors"
	"math/rand/v2"
	"os"
	"slices"
	"strconv"
	"testing"
)

func must(tb testing.TB, errs ...error) {
	tb.Helper()
	if err := errors.Join(errs...); err != nil {
		tb.Fatal(err)
	}
}

// describe derives the keys of a record from the number in its head.
func describe(r *Record) {
	n, _ := strconv.ParseUint(string(r.Head), 10, 32)
	r.Key, r.Values = Key{Account: n % 3, At: int64(n), Event: uint32(n) * 2654435761, Sign: n}, []uint32{uint32(n)}
}

func newDir(tb testing.TB) *Dir {
	tb.Helper()
	d, err := NewDir(tb.TempDir(), describe)
	must(tb, err)
	return d
}

// written returns the file of a sealed segment with n records.
func written(tb testing.TB, n int) []byte {
	tb.Helper()
	w, err := newDir(tb).Create(Origin{Node: "n1"})
	must(tb, err)
	for i := range n {
		r := Record{Made: int64(i + 1), Head: strconv.AppendInt(nil, int64(i), 10), Body: []byte{byte(i)}}
		describe(&r)
		must(tb, w.Add(&r))
	}
	must(tb, w.Seal(nil))
	b, _, err := w.Bytes(0, maxFrame)
	must(tb, err, w.Close())
	return b
}

// A segment holds MaxRecords, and finds them with and without its index.
func TestSegment_full(t *testing.T) {
	t.Parallel()
	file := written(t, MaxRecords)
	s, err := newDir(t).Receive(Name{1, 1})
	must(t, err, s.Append(file[:len(file)-1], false))
	for _, sealed := range []bool{false, true} {
		if sealed {
			must(t, s.Append(file[len(file)-1:], true), s.Verify())
		}
		for _, place := range []int{0, 1, 30_000, MaxRecords - 1} {
			places, errEvents := s.Events(nil, uint32(place)*2654435761)
			blocks, errValues := s.Values([]uint32{uint32(place)})
			b, err := s.Block(place)
			must(t, errEvents, errValues, err)
			body, err := b.Body(place)
			if !slices.Equal(places, []int{place}) || !blocks.Has(place) || err != nil || !bytes.Equal(body, []byte{byte(place)}) {
				t.Errorf("sealed %v: record %d is at %v with the body %v, %v", sealed, place, places, body, err)
			}
		}
		var rows []int64
		must(t, s.Rows(new(uint64(1)), 4, 10, Sieve{}, func(r Row) int64 { rows = append(rows, r.At); return 4 }))
		if !slices.Equal(rows, []int64{10, 7, 4}) || s.Summary().Sealed != sealed {
			t.Errorf("sealed %v: rows %v of %+v", sealed, rows, s.Summary())
		}
		rows = nil
		must(t, s.Rows(new(uint64(1)), 4, 10, Sieve{SignMask: 1, Sign: 1}, func(r Row) int64 { rows = append(rows, r.At); return 4 }))
		if !slices.Equal(rows, []int64{7}) {
			t.Errorf("sealed %v: rows %v have an odd sign", sealed, rows)
		}
	}
	must(t, s.Remove())
	if _, err := s.Block(0); !errors.Is(err, ErrGone) {
		t.Errorf("after Remove: %v", err)
	}
}

// The rows of some blocks are the same with the index as without, however the times of the blocks overlap.
func TestSegment_rowsOfBlocks(t *testing.T) {
	t.Parallel()
	rng := rand.New(rand.NewPCG(1, 2))
	w, err := newDir(t).Create(Origin{})
	must(t, err)
	defer w.Close()
	for i := range int64(2000) {
		late := rng.Int64N(300) * (rng.Int64N(40) / 39) // a few are retries of older events
		must(t, w.Add(&Record{Made: i + 1, Key: Key{Account: rng.Uint64N(2), At: i/2 - late, Sign: 1}, Values: []uint32{rng.Uint32N(100)}}))
		if i%10 == 9 {
			must(t, w.Flush())
		}
	}
	rows := func() (all [][]int) {
		for value := range uint32(100) {
			places, err := w.Values([]uint32{value})
			var found []int
			must(t, err, w.Rows([]*uint64{nil, new(uint64(1))}[value%2], 100, 900, Sieve{Places: places}, func(r Row) int64 {
				found = append(found, r.Place)
				return 100
			}))
			all = append(all, slices.Sorted(slices.Values(found)))
		}
		return all
	}
	want := rows()
	must(t, w.Seal(nil))
	if got := rows(); !slices.EqualFunc(got, want, slices.Equal) || len(want[0]) == 0 || w.sealed.times == nil {
		t.Errorf("sealed: %v, want %v", got, want)
	}
}

// The guess of find may be far off when hashes are not even.
func TestFind(t *testing.T) {
	t.Parallel()
	rng := rand.New(rand.NewPCG(1, 1))
	for range 500 {
		hashes := make([]uint32, 1+rng.IntN(200))
		for i := range hashes {
			hashes[i] = rng.Uint32() >> rng.IntN(33) << rng.IntN(33)
		}
		slices.Sort(hashes)
		var pairs []byte
		var want []int
		hash := hashes[rng.IntN(len(hashes))] + rng.Uint32N(2)
		for i, h := range hashes {
			pairs = put16(put32(pairs, int(h)), i)
			if h == hash {
				want = append(want, i)
			}
		}
		if got := find(nil, pairs, hash); !slices.Equal(got, want) {
			t.Fatalf("%d in %v: %v, want %v", hash, hashes, got, want)
		}
	}
}

// Whatever a file holds, reading it gives records or ErrDamaged.
func FuzzLoad(f *testing.F) {
	file := written(f, 5)
	f.Add(file)
	f.Add(file[:len(file)/2])
	f.Fuzz(func(t *testing.T, file []byte) {
		d := newDir(t)
		must(t, os.WriteFile(d.file(Name{1, 1}, extSealed), file, 0o600))
		all, err := d.Load()
		must(t, err)
		s := all[0]
		_, errValues := s.Values([]uint32{1})
		errs := []error{errValues, s.Verify(), s.Uses(func(Use) {}), s.Rows(nil, 0, 9, Sieve{SignMask: 1}, func(Row) int64 { return 0 })}
		for place := range min(s.Summary().Records, 10) {
			b, err := s.Block(place)
			if err == nil {
				_, err = b.Body(place)
			}
			errs = append(errs, err)
		}
		for _, err := range errs {
			if err != nil && !errors.Is(err, ErrDamaged) {
				t.Error(err)
			}
		}
		must(t, s.Close())
	})
}
