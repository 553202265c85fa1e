package boltfile

import (
	"bytes"
	"encoding/binary"
	"errors"
	"os"
	"path/filepath"
	"slices"
	"testing"

	bolt "go.etcd.io/bbolt"
)

// written makes a file with rows, the last of them in a transaction of its own, and
// gives what is in it and the size of its pages.
func written(t *testing.T, path string, rows, size int) (content []byte, page int) {
	t.Helper()
	db := open(t, path)
	page = db.Info().PageSize
	for _, part := range [][2]int{{0, rows - 1}, {rows - 1, rows}} {
		update(t, db, func(b *bolt.Bucket) (err error) {
			for i := part[0]; i < part[1]; i++ {
				err = errors.Join(err, b.Put(key(i), make([]byte, size)))
			}
			return err
		})
	}
	if err := db.Close(); err != nil {
		t.Fatal(err)
	}
	content, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	return content, page
}

// What does not begin as such a file is left to bbolt, and a damaged first
// page does not hide the second.
func TestSizes_damagedBeginning(t *testing.T) {
	t.Parallel()
	path := filepath.Join(t.TempDir(), "x.db")
	good, page := written(t, path, 3, 20_000)
	want, _, err := Sizes(path)
	if err != nil {
		t.Fatal(err)
	}
	for name, tt := range map[string]struct {
		damage func(b []byte) []byte
		least  int64
	}{
		"first page":  {func(b []byte) []byte { b[offTx]++; return b }, want / 4},
		"second page": {func(b []byte) []byte { b[page+offTx]++; return b }, want / 4},
		"both pages":  {func(b []byte) []byte { b[offTx]++; b[page+offTx]++; return b }, 0},
		"text":        {func([]byte) []byte { return []byte("hello") }, 0},
		"nothing":     {func([]byte) []byte { return nil }, 0},
	} {
		if err := os.WriteFile(path, tt.damage(slices.Clone(good)), 0o600); err != nil {
			t.Fatal(err)
		}
		need, _, err := Sizes(path)
		if err != nil || need < tt.least || need > want || tt.least == 0 && need != 0 {
			t.Errorf("%s damaged: %d bytes are needed, %v; want %d to %d", name, need, err, tt.least, want)
		}
	}
}

// INV fsm-file-intact: a key that is larger in the page above than the first one below
// is found before bbolt meets it, which panics, and goes on reading on another goroutine.
func TestCheck_keyAbove(t *testing.T) {
	t.Parallel()
	path := filepath.Join(t.TempDir(), "x.db")
	b, size := written(t, path, 4000, 20)
	if err := Check(path); err != nil {
		t.Fatalf("the whole file: %v", err)
	}
	changed := 0
	for at := 0; at < len(b); at += size {
		page := b[at : at+size]
		if binary.NativeEndian.Uint16(page[8:]) != boltBranch {
			continue
		}
		if i := bytes.Index(page, key(0)); i >= 0 {
			copy(page[i:], key(1)) // still below the key of the second page
			changed++
		}
	}
	if changed == 0 {
		t.Fatal("no page has the first key above the others")
	}
	if err := os.WriteFile(path, b, 0o600); err != nil {
		t.Fatal(err)
	}
	if err := Check(path); !errors.Is(err, ErrPages) {
		t.Errorf("a first key below that of the page above: %v", err)
	}
}
