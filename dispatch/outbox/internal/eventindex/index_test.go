package eventindex

import (
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"testing"

	"example.com/belfry/dispatch/event"
)

func add(t *testing.T, x *Index, seq uint64, keys ...uint32) {
	t.Helper()
	if err := x.Add(seq, keys); err != nil {
		t.Fatal(err)
	}
}

// Matches has every event with the keys, with its deliveries, and hardly any other.
func TestIndex_Match(t *testing.T) {
	t.Parallel()
	dir, r := t.TempDir(), rand.New(rand.NewPCG(1, 1))
	x := New(dir)
	defer x.Close()
	keysAt := [][]uint32{nil, nil, nil} // by sequence number
	for range 2*RunEvents + 100 {
		keys := []uint32{r.Uint32N(2), 10 + r.Uint32N(20), 100 + r.Uint32N(5000)}
		add(t, x, uint64(len(keysAt)), keys...)
		keysAt = append(keysAt, slices.Repeat([][]uint32{keys}, 1+r.IntN(3))...)
	}
	_, next := x.Size()
	for _, want := range []event.Keys{{{0}}, {{1}, {10, 11}}, {{100}}, {{101, 102}, {0}}, {{99}}, {{0}, {1}}} {
		m, last, extra := x.Match(want), uint64(0), 0
		for seq := range next + 2 {
			fits := seq >= next || !slices.ContainsFunc(want, func(group []uint32) bool {
				return !slices.ContainsFunc(group, func(k uint32) bool { return slices.Contains(keysAt[seq], k) })
			})
			switch has := m.Has(seq); {
			case has && !fits:
				extra++
				last = seq
			case has:
				last = seq
			case fits:
				t.Fatalf("%v: %d is left out", want, seq)
			}
			if got := m.AtMost(seq); got != last {
				t.Fatalf("%v: AtMost(%d) = %d, want %d", want, seq, got, last)
			}
		}
		if extra > 30 || m.Err() != nil { // two rare keys may share their hash
			t.Errorf("%v: %d match without the keys, %v", want, extra, m.Err())
		}
	}
	if files, err := os.ReadDir(dir); len(files) > 0 || err != nil || len(x.runs) != 2 {
		t.Errorf("%d runs have left %v, %v", len(x.runs), files, err)
	}
}

// What is added later counts as not indexed, also once its run has moved to the file.
func TestMatches_asOfTheCall(t *testing.T) {
	t.Parallel()
	x := New(t.TempDir())
	defer x.Close()
	add(t, x, 1, 7)
	add(t, x, 2, 8)
	m := x.Match(event.Keys{{7}})
	for seq := range uint64(RunEvents) {
		add(t, x, 3+seq, 8)
	}
	if !m.Has(1) || m.Has(2) || !m.Has(3) || !x.Match(nil).Has(2) {
		t.Errorf("1, 2 and 3 match: %t, %t, %t", m.Has(1), m.Has(2), m.Has(3))
	}
}

// Memory has one run, of RunEvents events or runEntries keys. If it cannot move to the file, nothing is lost.
func TestIndex_fullRun(t *testing.T) {
	t.Parallel()
	for _, tc := range []struct{ events, keys int }{{RunEvents, 1}, {2, runEntries / 2}} {
		dir := filepath.Join(t.TempDir(), "missing")
		x, keys := New(dir), slices.Repeat([]uint32{7}, tc.keys)
		for seq := range uint64(tc.events) {
			add(t, x, 1+seq, keys...)
		}
		const next = 100_000
		if err := x.Add(next, []uint32{8}); err == nil || !x.Match(event.Keys{{9}}).Has(next) {
			t.Errorf("%+v: one more without a folder: %v", tc, err)
		}
		if err := os.Mkdir(dir, 0o700); err != nil {
			t.Fatal(err)
		}
		add(t, x, next, 8)
		if got := x.Match(event.Keys{{7}}).AtMost(next); got != next-1 || len(x.seqs) != 1 {
			t.Errorf("%+v: the last match is %d, and memory has %d events", tc, got, len(x.seqs))
		}
		m := x.Match(event.Keys{{7}})
		if err := x.Close(); err != nil || m.Has(1) || m.Err() == nil || x.Close() != nil {
			t.Errorf("%+v: closing gives %v, and reading then %v", tc, err, m.Err())
		}
	}
}
