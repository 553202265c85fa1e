package idfile

import (
	"encoding/binary"
	"errors"
	"fmt"
	"math/rand/v2"
	"os"
	"slices"
	"testing"
)

func random(seed uint64, n int) []Record {
	r := rand.New(rand.NewPCG(seed, 1))
	rs := make([]Record, n)
	for i := range rs {
		binary.BigEndian.PutUint64(rs[i].Key[:], r.Uint64())
		binary.BigEndian.PutUint64(rs[i].Key[8:], r.Uint64())
		rs[i].Digest[3], rs[i].End, rs[i].Count = byte(i), int64(i+1), uint32(i%7)
	}
	slices.SortFunc(rs, func(a, b Record) int { return Compare(&a, &b) })
	return rs
}

func write(tb testing.TB, dir string, number uint64, about int, rs []Record) *File {
	tb.Helper()
	w, err := NewWriter(dir, number, about, true)
	if err != nil {
		tb.Fatal(err)
	}
	for i := range rs {
		if err := w.Add(&rs[i]); err != nil {
			tb.Fatal(err)
		}
	}
	f, err := w.Close()
	if err != nil {
		tb.Fatal(err)
	}
	return f
}

// Every record is found, as it was written and after the file is opened again,
// and of other keys the index takes few for its own.
func TestFile_Find(t *testing.T) {
	t.Parallel()
	for _, size := range []struct{ records, about int }{{0, 0}, {1, 1}, {1, 1000}, {63, 64}, {64, 64}, {129, 1}, {5000, 5000}, {5000, 9000}, {5000, 700}} {
		t.Run(fmt.Sprint(size), func(t *testing.T) {
			t.Parallel()
			dir := t.TempDir()
			rs := random(uint64(size.records), size.records)
			made := write(t, dir, 7, size.about, rs)
			opened, err := Open(dir, 7)
			if err != nil {
				t.Fatal(err)
			}
			for _, f := range []*File{made, opened} {
				for i := range rs {
					got, ok, err := f.Find(&rs[i].Key, rs[i].End-1)
					if err != nil || !ok || got != rs[i] || !f.may(&rs[i].Key) {
						t.Fatalf("record %d: %+v, %v, %v; want %+v", i, got, ok, err, rs[i])
					}
					if _, ok, _ = f.Find(&rs[i].Key, rs[i].End); ok {
						t.Fatalf("record %d was found after its end", i)
					}
				}
				may := 0
				others := random(99, 100_000)
				for i := range others {
					if f.may(&others[i].Key) {
						may++
					}
					if _, ok, err := f.Find(&others[i].Key, 0); ok || err != nil {
						t.Fatalf("a key that the file does not have: %v, %v", ok, err)
					}
				}
				// One in 4,096 at the size that the index was made for; 24 are expected.
				if size.records <= size.about && may > 60 {
					t.Errorf("%d of %d other keys may be there", may, len(others))
				}
				if f.Len() != size.records {
					t.Errorf("%d records, want %d", f.Len(), size.records)
				}
				if err := f.Release(); err != nil {
					t.Error(err)
				}
			}
		})
	}
}

// Of two records of one key the one that has not ended is found.
func TestFile_twoOfOneKey(t *testing.T) {
	t.Parallel()
	rs := random(1, 100)
	again := rs[50]
	again.End, again.Digest = 1000, [16]byte{9}
	f := write(t, t.TempDir(), 1, 101, slices.Insert(slices.Clone(rs), 51, again))
	if got, ok, err := f.Find(&again.Key, 500); err != nil || !ok || got != again {
		t.Errorf("got %+v, %v, %v", got, ok, err)
	}
	if err := f.Release(); err != nil {
		t.Error(err)
	}
}

func TestWriter_order(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	rs := random(1, 2)
	w, err := NewWriter(dir, 1, 2, true)
	if err != nil {
		t.Fatal(err)
	}
	if err := errors.Join(w.Add(&rs[1]), w.Add(&rs[0])); err == nil {
		t.Error("records were taken out of order")
	}
	if err := w.Abort(); err != nil {
		t.Error(err)
	}
	if names, err := os.ReadDir(dir); err != nil || len(names) != 0 {
		t.Errorf("left after an abort: %v, %v", names, err)
	}
}

func TestMerge(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	rs := random(3, 3000)
	parts := make([][]Record, 3)
	for i := range rs {
		parts[i%7%3] = append(parts[i%7%3], rs[i])
	}
	var files []*File
	for i, p := range parts {
		files = append(files, write(t, dir, uint64(i+1), len(p), p))
	}
	w, err := NewWriter(dir, 9, len(rs), true)
	if err != nil {
		t.Fatal(err)
	}
	if err := Merge(w, files, 1000); err != nil {
		t.Fatal(err)
	}
	all, err := w.Close()
	if err != nil {
		t.Fatal(err)
	}
	for _, f := range files {
		if err := f.Remove(); err != nil {
			t.Error(err)
		}
	}
	var got []Record
	var rec Record
	r := all.Records()
	for ok, err := r.Next(&rec); ok || err != nil; ok, err = r.Next(&rec) {
		if err != nil {
			t.Fatal(err)
		}
		got = append(got, rec)
	}
	want := slices.DeleteFunc(rs, func(r Record) bool { return r.End <= 1000 })
	if !slices.Equal(got, want) {
		t.Errorf("%d records, want %d", len(got), len(want))
	}
	if err := all.Release(); err != nil {
		t.Error(err)
	}
}

// A flipped bit is found: in the head and the index when the file is opened, in
// a record when it is read.
func TestFile_damaged(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	rs := random(5, 40)
	f := write(t, dir, 1, len(rs), rs)
	if err := f.Release(); err != nil {
		t.Fatal(err)
	}
	good, err := os.ReadFile(pathOf(dir, 1))
	if err != nil {
		t.Fatal(err)
	}
	for at := range good {
		bad := slices.Clone(good)
		bad[at] ^= 4
		if err := os.WriteFile(pathOf(dir, 1), bad, 0o600); err != nil {
			t.Fatal(err)
		}
		f, err := Open(dir, 1)
		if record := (at - headBytes) / RecordBytes; at >= headBytes && record < len(rs) {
			if err != nil {
				t.Fatalf("byte %d: %v", at, err)
			}
			_, _, err = f.Find(&rs[record].Key, 0)
			if rerr := f.Release(); rerr != nil {
				t.Error(rerr)
			}
		}
		if !errors.Is(err, ErrDamaged) {
			t.Fatalf("byte %d: %v", at, err)
		}
	}
	for _, bad := range [][]byte{nil, good[:len(good)-1], append(slices.Clone(good), 0)} {
		if err := os.WriteFile(pathOf(dir, 1), bad, 0o600); err != nil {
			t.Fatal(err)
		}
		if _, err := Open(dir, 1); !errors.Is(err, ErrDamaged) {
			t.Errorf("with %d bytes of %d: %v", len(bad), len(good), err)
		}
	}
	if err := os.WriteFile(pathOf(dir, 2), good, 0o600); err != nil {
		t.Fatal(err)
	}
	if _, err := Open(dir, 2); !errors.Is(err, ErrDamaged) {
		t.Errorf("under the name of another file: %v", err)
	}
}

// A file that was removed can be read by who holds it, and is gone after that.
func TestFile_removedWhileRead(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	rs := random(5, 40)
	f := write(t, dir, 1, len(rs), rs)
	f.Hold()
	if err := f.Remove(); err != nil {
		t.Fatal(err)
	}
	if _, ok, err := f.Find(&rs[7].Key, 0); !ok || err != nil {
		t.Errorf("read after it was removed: %v, %v", ok, err)
	}
	if err := f.Release(); err != nil {
		t.Fatal(err)
	}
	if _, err := os.Stat(pathOf(dir, 1)); !errors.Is(err, os.ErrNotExist) {
		t.Errorf("the file is still there: %v", err)
	}
}

func TestTidy(t *testing.T) {
	t.Parallel()
	dir := t.TempDir() + "/new"
	if next, err := Tidy(dir, nil); next != 1 || err != nil {
		t.Fatalf("without a directory: %d, %v", next, err)
	}
	for _, n := range []uint64{1, 2, 30} {
		if err := write(t, dir, n, 1, random(n, 1)).Release(); err != nil {
			t.Fatal(err)
		}
	}
	next, err := Tidy(dir, map[uint64]bool{2: true})
	if next != 31 || err != nil {
		t.Errorf("next is %d, %v", next, err)
	}
	if names, err := os.ReadDir(dir); err != nil || len(names) != 1 || names[0].Name() != "0000000000000002.ids" {
		t.Errorf("left are %v, %v", names, err)
	}
}

// BenchmarkFind looks for keys that none of 16 files has.
func BenchmarkFind(b *testing.B) {
	dir := b.TempDir()
	var files []*File
	for n := range uint64(16) {
		files = append(files, write(b, dir, n+1, 1_000_000, random(n, 1_000_000)))
	}
	others := random(99, 1<<16)
	x := files[0].index
	b.ReportMetric(float64(4*cap(x.samples)+8*cap(x.unary)+cap(x.lows))*8/float64(files[0].Len()), "bits/key")
	i := 0
	for b.Loop() {
		i++
		for _, f := range files {
			if _, ok, err := f.Find(&others[i%len(others)].Key, 0); ok || err != nil {
				b.Fatal(ok, err)
			}
		}
	}
	for _, f := range files {
		_ = f.Release()
	}
}

// may reports whether the index takes a record for the key, so that Find reads the disk.
func (f *File) may(key *[16]byte) bool {
	_, ok := f.index.find(key, 0)
	return ok
}
