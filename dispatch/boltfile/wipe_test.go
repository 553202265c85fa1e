package boltfile

import (
	"bytes"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"testing"

	bolt "go.etcd.io/bbolt"
)

// Deleted and replaced values are nowhere in the file, not beside their former neighbours
// either, and the others are as they were.
func TestWipe(t *testing.T) {
	t.Parallel()
	noHoles := func(*os.File, int64, int64) error { return errors.ErrUnsupported }
	for _, c := range []struct{ holes, freelist bool }{{true, true}, {true, false}, {false, true}, {false, false}} {
		t.Run(fmt.Sprintf("%+v", c), func(t *testing.T) {
			t.Parallel()
			const rows, secret = 300, "385911234567"
			path := filepath.Join(t.TempDir(), "x.db")
			db := open(t, path)
			db.NoFreelistSync = !c.freelist
			value := func(i int, word string) []byte { return bytes.Repeat([]byte(word), 1+i*i%4000) }
			fill := func(words ...string) {
				update(t, db, func(b *bolt.Bucket) (err error) {
					for i := range rows {
						if word := words[i%len(words)]; word == "" {
							err = errors.Join(err, b.Delete(key(i)))
						} else {
							err = errors.Join(err, b.Put(key(i), value(i, word)))
						}
					}
					return err
				})
			}
			fill("stays", secret, secret)
			fill("stays", "stays", "")
			f, err := os.OpenFile(path, os.O_WRONLY|os.O_APPEND, 0)
			if err != nil {
				t.Fatal(err)
			}
			has := func() bool {
				b, err := os.ReadFile(path)
				if err != nil {
					t.Fatal(err)
				}
				return bytes.Contains(b, []byte(secret))
			}
			if !has() {
				t.Fatal("the free pages had nothing to wipe")
			}
			if _, err = f.WriteString("of a commit that was cut off " + secret); errors.Join(err, f.Close()) != nil {
				t.Fatal(err)
			}
			w, asked := wiper{path: path, punch: punchHole}, 0
			if !c.holes {
				w.punch = noHoles
			}
			if err := w.run(t.Context(), func(step func() error) error {
				if asked++; asked == 1 {
					return nil // busy
				}
				return step()
			}); err != nil || has() {
				t.Fatalf("the file still has it; error %v", err)
			}
			update(t, db, func(b *bolt.Bucket) error {
				for i := range rows {
					if i%3 < 2 && !bytes.Equal(b.Get(key(i)), value(i, "stays")) {
						t.Errorf("row %d has changed", i)
					}
				}
				return nil
			})
			if err := errors.Join(db.Close(), Check(path)); err != nil {
				t.Error(err)
			}
		})
	}
}
