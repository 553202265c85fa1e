package boltfile

import (
	"bytes"
	"errors"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"testing"
	"time"

	bolt "go.etcd.io/bbolt"
)

var bucket = []byte("b")

func open(tb testing.TB, path string) *bolt.DB {
	tb.Helper()
	db, err := bolt.Open(path, 0o600, &bolt.Options{Timeout: time.Second, FreelistType: bolt.FreelistMapType, PageSize: 16 << 10, NoSync: true, InitialMmapSize: 1 << 28})
	if err != nil {
		tb.Fatal(err)
	}
	tb.Cleanup(func() { _ = db.Close() })
	return db
}

func update(tb testing.TB, db *bolt.DB, f func(b *bolt.Bucket) error) {
	tb.Helper()
	if err := db.Update(func(tx *bolt.Tx) error {
		b, err := tx.CreateBucketIfNotExists(bucket)
		if err != nil {
			return err
		}
		return f(b)
	}); err != nil {
		tb.Fatal(err)
	}
}

// sweep runs until all free pages were seen.
func sweep(tb testing.TB, s *Sweeper, db *bolt.DB) {
	tb.Helper()
	for all := false; !all; {
		var err error
		if all, err = s.Sweep(db); errors.Is(err, errors.ErrUnsupported) {
			tb.Skip("the file system of the temporary directory makes no holes")
		} else if err != nil {
			tb.Fatal(err)
		}
	}
}

func key(i int) []byte { return fmt.Appendf(nil, "%08d", i) }

// What was removed takes no blocks any more, and what is there is as it was.
func TestSweeper_givesBack(t *testing.T) {
	t.Parallel()
	const rows = 4000
	path := filepath.Join(t.TempDir(), "x.db")
	db := open(t, path)
	value := bytes.Repeat([]byte("v"), 2000)
	update(t, db, func(b *bolt.Bucket) error {
		for i := range rows {
			if err := b.Put(key(i), value); err != nil {
				return err
			}
		}
		return nil
	})
	full, err := UsageOf(db)
	if err != nil || full.Allocated < rows*2000 || full.Spare > full.Allocated/4 {
		t.Fatalf("a full file takes %+v, %v", full, err)
	}
	update(t, db, func(b *bolt.Bucket) error {
		for i := range rows - 10 {
			if err := b.Delete(key(i)); err != nil {
				return err
			}
		}
		return nil
	})
	if u, err := UsageOf(db); err != nil || u.Spare < rows*2000*3/4 {
		t.Errorf("after most was removed the file takes %+v, %v", u, err)
	}
	sweep(t, &Sweeper{}, db)
	if u, err := UsageOf(db); err != nil || u.Allocated > 512<<10 {
		t.Errorf("after the sweep the file takes %+v, %v", u, err)
	}
	if err := db.Close(); err != nil {
		t.Fatal(err)
	}
	if err := open(t, path).View(func(tx *bolt.Tx) error {
		n := 0
		return errors.Join(tx.Bucket(bucket).ForEach(func(k, v []byte) error {
			if n++; !bytes.Equal(k, key(rows-11+n)) || !bytes.Equal(v, value) {
				return fmt.Errorf("row %d has key %q", n, k)
			}
			return nil
		}), <-tx.Check())
	}); err != nil {
		t.Error(err)
	}
}

// Whatever is written and removed between sweeps, the file has what a map has,
// also in the state before the last one, which counts when the last is torn.
func TestSweeper_model(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	path := filepath.Join(dir, "x.db")
	db := open(t, path)
	r := rand.New(rand.NewPCG(1, 2))
	want, s := map[string][]byte{}, &Sweeper{}
	for round := range 200 {
		update(t, db, func(b *bolt.Bucket) error {
			for range r.IntN(60) {
				k := key(r.IntN(500))
				if r.IntN(2) == 0 {
					delete(want, string(k))
					if err := b.Delete(k); err != nil {
						return err
					}
					continue
				}
				v := bytes.Repeat([]byte{byte(round)}, r.IntN(20_000))
				want[string(k)] = v
				if err := b.Put(k, v); err != nil {
					return err
				}
			}
			return nil
		})
		if r.IntN(3) > 0 {
			sweep(t, s, db)
		}
		if r.IntN(10) == 0 {
			if err := db.Close(); err != nil {
				t.Fatal(err)
			}
			f, err := os.OpenFile(path, os.O_RDWR, 0)
			if err != nil {
				t.Fatal(err)
			}
			if err := errors.Join(SweepFile(f), f.Close()); err != nil {
				t.Fatal(err)
			}
			db = open(t, path)
		}
		n := 0
		if err := db.View(func(tx *bolt.Tx) error {
			for err := range tx.Check() {
				return err
			}
			return tx.Bucket(bucket).ForEach(func(k, v []byte) error {
				n++
				if !bytes.Equal(v, want[string(k)]) {
					return fmt.Errorf("%s has %d bytes, want %d", k, len(v), len(want[string(k)]))
				}
				return nil
			})
		}); err != nil || n != len(want) {
			t.Fatalf("round %d: %d of %d rows, %v", round, n, len(want), err)
		}
	}
}

// Pages that a reader of an older state may need are left alone.
func TestSweeper_reader(t *testing.T) {
	t.Parallel()
	db := open(t, filepath.Join(t.TempDir(), "x.db"))
	update(t, db, func(b *bolt.Bucket) error { return b.Put(key(1), make([]byte, 100_000)) })
	tx, err := db.Begin(false)
	if err != nil {
		t.Fatal(err)
	}
	update(t, db, func(b *bolt.Bucket) error { return b.Delete(key(1)) })
	s := &Sweeper{punch: func(*os.File, int64, int64) error { return errors.New("made a hole") }}
	if _, err := s.Sweep(db); !errors.Is(err, ErrBusy) {
		t.Errorf("while an older state is read: %v", err)
	}
	if err := tx.Rollback(); err != nil {
		t.Fatal(err)
	}
	s.punch = nil
	sweep(t, s, db)
}

// A sweep that runs out of time is gone on with, and sees each page once.
func TestSweeper_inParts(t *testing.T) {
	t.Parallel()
	path := filepath.Join(t.TempDir(), "x.db")
	db := open(t, path)
	for i := range 40 {
		update(t, db, func(b *bolt.Bucket) error { return b.Put(key(i), make([]byte, 40_000)) })
	}
	f, err := os.Open(path)
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = f.Close() }()
	// bbolt chooses pages as a map gives them, so how many parts there are is chance.
	var free []span
	for i := 0; len(free) < 3; i++ {
		if i == 40 {
			t.Fatalf("%d spans are free", len(free))
		}
		update(t, db, func(b *bolt.Bucket) error { return b.Delete(key(i * 7 % 40)) })
		m, _ := ReadMeta(f)
		if free, err = m.free(f); err != nil {
			t.Fatal(err)
		}
	}
	seen := map[int64]int{}
	s := &Sweeper{punch: func(_ *os.File, at, _ int64) error {
		seen[at]++
		return nil
	}}
	for i := range free {
		all, err := s.sweep(f, -1, time.Now().Add(-time.Hour)) // one each time
		if err != nil || all != (i == len(free)-1) {
			t.Fatalf("sweep %d: all %v, %v", i, all, err)
		}
	}
	if len(seen) != len(free) {
		t.Errorf("%d of %d spans were seen", len(seen), len(free))
	}
	for at, n := range seen {
		if n != 1 {
			t.Errorf("the span at %d was seen %d times", at, n)
		}
	}
}

// A closed file gives back its free pages although it has no list of them.
func TestSweepFile_withoutFreelist(t *testing.T) {
	t.Parallel()
	const rows = 1000
	path := filepath.Join(t.TempDir(), "x.db")
	db := open(t, path)
	db.NoFreelistSync = true
	value := bytes.Repeat([]byte("v"), 20_000) // on pages that continue others
	update(t, db, func(b *bolt.Bucket) (err error) {
		for i := range rows {
			err = errors.Join(err, b.Put(key(i), value))
		}
		return err
	})
	update(t, db, func(b *bolt.Bucket) (err error) {
		for i := range rows - 10 {
			err = errors.Join(err, b.Delete(key(i)))
		}
		return err
	})
	f, err := os.OpenFile(path, os.O_RDWR, 0)
	if err := errors.Join(err, db.Sync(), db.Close()); err != nil {
		t.Fatal(err)
	}
	if err := errors.Join(SweepFile(f), f.Close()); errors.Is(err, errors.ErrUnsupported) {
		t.Skip("the file system of the temporary directory makes no holes")
	} else if err != nil {
		t.Fatal(err)
	}
	db = open(t, path)
	if u, err := UsageOf(db); err != nil || u.Allocated > 1<<20 {
		t.Errorf("after the sweep the file takes %+v, %v", u, err)
	}
	update(t, db, func(b *bolt.Bucket) error {
		for i := rows - 10; i < rows; i++ {
			if !bytes.Equal(b.Get(key(i)), value) {
				t.Errorf("row %d has changed", i)
			}
		}
		return nil
	})
}
