package datadir

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"go.etcd.io/bbolt"

	"example.com/belfry/dispatch/boltfile"
)

// boltFile makes a file of the format with some pages in use, of which the
// last transaction used more than the one before.
func boltFile(t *testing.T, path string) {
	t.Helper()
	if err := os.MkdirAll(filepath.Dir(path), 0o700); err != nil {
		t.Fatal(err)
	}
	db, err := bbolt.Open(path, 0o600, nil)
	if err != nil {
		t.Fatal(err)
	}
	for i := range 3 {
		err = errors.Join(err, db.Update(func(tx *bbolt.Tx) error {
			b, err := tx.CreateBucketIfNotExists([]byte("b"))
			if err != nil {
				return err
			}
			return b.Put(fmt.Append(nil, i), make([]byte, 20_000))
		}))
	}
	if err := errors.Join(err, db.Close()); err != nil {
		t.Fatal(err)
	}
}

func TestCheckFiles(t *testing.T) {
	t.Parallel()
	for _, name := range []string{"config.db", "outbox.db", "raft/config/raft.db", "raft/events-0/wal/wal-meta.db"} {
		dir := t.TempDir()
		path := filepath.Join(dir, name)
		if err := CheckFiles(dir); err != nil {
			t.Errorf("an empty directory: %v", err)
		}
		boltFile(t, path)
		need, size, err := boltfile.Sizes(path)
		if err != nil || need < 60_000 || need > size {
			t.Fatalf("%s needs %d of %d bytes, %v", name, need, size, err)
		}
		if err := CheckFiles(dir); err != nil {
			t.Errorf("%s is whole: %v", name, err)
		}
		if err := os.Truncate(path, need); err != nil {
			t.Fatal(err)
		}
		if err := CheckFiles(dir); err != nil {
			t.Errorf("%s has all pages that are in use: %v", name, err)
		}
		for _, cut := range []int64{need - 1, need / 2, 4096} {
			if err := os.Truncate(path, cut); err != nil {
				t.Fatal(err)
			}
			err := CheckFiles(dir)
			if err == nil || !strings.Contains(err.Error(), path) || !strings.Contains(err.Error(), "move the data directory aside") {
				t.Errorf("%s with %d of %d bytes: %v", name, cut, need, err)
			}
		}
	}
}

// A file that another process has open is not judged: it changes while it is
// read, and that it is in use is what must be said.
func TestCheckFiles_inUse(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	path := filepath.Join(dir, "config.db")
	boltFile(t, path)
	damage := func() {
		b, err := os.ReadFile(path)
		if err != nil {
			t.Fatal(err)
		}
		for at := 2 * os.Getpagesize(); at < len(b); at += os.Getpagesize() {
			b[at+8] ^= 0x40 // the kind of the page
		}
		if err := os.WriteFile(path, b, 0o600); err != nil {
			t.Fatal(err)
		}
	}
	db, err := bbolt.Open(path, 0o600, nil)
	if err != nil {
		t.Fatal(err)
	}
	damage()
	if err := CheckFiles(dir); err != nil {
		t.Errorf("a file in use: %v", err)
	}
	damage() // which undoes it
	if err := db.Close(); err != nil {
		t.Fatal(err)
	}
	damage()
	if err := CheckFiles(dir); err == nil || !strings.Contains(err.Error(), path) || !strings.Contains(err.Error(), "move the data directory aside") {
		t.Errorf("a damaged file: %v", err)
	}
}

func TestOpened(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	if err := Opened(dir, func() error { panic("invalid freelist page") }); err == nil ||
		!strings.Contains(err.Error(), dir+" is damaged: invalid freelist page") || !strings.Contains(err.Error(), "move the data directory aside") {
		t.Errorf("after a panic: %v", err)
	}
	full := func() error { panic("failed to save current term: write x: no space left on device") }
	if err := WithRemedy(Opened(dir, full), dir); !errors.Is(err, syscall.ENOSPC) || strings.Contains(err.Error(), "damaged") || !strings.Contains(err.Error(), "free some space") {
		t.Errorf("after a panic over a full disk: %v", err)
	}
	other := errors.New("other")
	if err := Opened(dir, func() error { return other }); !errors.Is(err, other) {
		t.Errorf("after an error: %v", err)
	}
	if err := Opened(dir, func() error { return nil }); err != nil {
		t.Error(err)
	}
}
