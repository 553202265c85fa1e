package history

import (
	"bytes"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"testing"
	"time"

	gocmp "github.com/google/go-cmp/cmp"
	bolt "go.etcd.io/bbolt"

	"example.com/belfry/dispatch/event"
)

func yes() bool { return true }

// releasedFile returns the path of a file with n events as the releases write it, and the log
// that wrote it. Tests in cmd/internal/node and chaos/drill use the releases themselves.
func releasedFile(t *testing.T, n int) (string, *Log) {
	t.Helper()
	l := open(t, Options{Downgradable: yes, MaxBytes: 4 << 20})
	for i := range n {
		note(l, "acme", fmt.Sprint("e", i), i, report(i))
		note(l, "acme", fmt.Sprint("e", i), i, report(i), func(_ *event.Event, e *Entry) { e.DeliveryID += "b" })
	}
	must(t, l.Flush(), l.old.update(true, func(tx *bolt.Tx, runs []run) (_ []run, err error) {
		return runs, tx.DeleteBucket(bucketTaken)
	}))
	b, err := os.ReadFile(l.opts.Path)
	path := filepath.Join(t.TempDir(), "attempts.db")
	must(t, err, os.WriteFile(path, b, 0o600))
	return path, l
}

// INV history-migrated-whole.
func TestOpen_migrates(t *testing.T) {
	t.Parallel()
	const n = 300
	path, source := releasedFile(t, n)
	original, err := os.ReadFile(path)
	must(t, err)
	level := 2
	o := Options{Path: path, Downgradable: func() bool { return level < 3 }}
	l := open(t, o)
	check := func(records int64) {
		t.Helper()
		tidy(t, l)
		for i := range n {
			want, _ := lookup(t, source, "acme", fmt.Sprint("e", i))
			if got, _ := lookup(t, l, "acme", want.ID); !gocmp.Equal(want, got) || len(got.Deliveries) != 2 {
				t.Fatalf("(-want +got):\n%s", gocmp.Diff(want, got))
			}
		}
		wantFound(t, l, "acme", number, "e7")
		for _, s := range l.Segments() {
			records -= s.Records
		}
		if _, err := os.Stat(path); records != 0 || errors.Is(err, fs.ErrNotExist) != (level == 3) || len(l.Gaps("acme")) > 0 {
			t.Errorf("level %d: %d records are missing, gaps %v, the file: %v", level, records, l.Gaps("acme"), err)
		}
	}
	check(2 * n)
	note(l, "acme", "new", n)
	if err := l.Erase(t.Context(), epoch, erasure(t, "new", ""), nil); err == nil {
		t.Error("an erasure ends while the released file is kept")
	}
	must(t, l.Close())
	l = open(t, o)
	check(2*n + 1) // nothing is taken twice

	must(t, l.Close(), os.WriteFile(path, original, 0o600)) // a crash before it was noted as taken
	level = 3
	l = open(t, o)
	check(4*n + 1)
}

// While a release may come back, its file gets new records too.
func TestLog_downgradable(t *testing.T) {
	t.Parallel()
	path, _ := releasedFile(t, 3)
	l := open(t, Options{Path: path, Downgradable: yes})
	noteBlocks(t, l, 3, 2)
	must(t, l.Flush(), l.old.update(true, func(tx *bolt.Tx, runs []run) ([]run, error) { return runs, tx.DeleteBucket(bucketTaken) }))
	must(t, l.Close(), os.RemoveAll(path+FolderSuffix))
	if n := has(t, open(t, Options{Path: path}), 5, false); n != 5 {
		t.Errorf("the file has %d events", n)
	}
}

// What a release has removed for room, or a start on a full disk, is a gap.
func TestOpen_trimmedFile(t *testing.T) {
	t.Parallel()
	path, _ := releasedFile(t, 4000)
	l := open(t, Options{Path: path})
	if _, ok := lookup(t, l, "acme", "e0"); ok {
		t.Fatal("the file was not trimmed")
	}
	wantGap(t, l, "acme", epoch, event.GapNoRoom)

	must(t, l.Close(), os.RemoveAll(path+FolderSuffix), os.WriteFile(path, nil, 0o600))
	wantGap(t, open(t, Options{Path: path, Now: (&clock{epoch}).Now}), "acme", epoch, event.GapNoRoom)

	l = open(t, Options{})
	l.manifest.change(func(b *manifestData) { b.Migrating = epoch.Add(time.Hour) })
	must(t, l.Sync())
	wantGap(t, killed(t, l), "acme", epoch, event.GapNoRoom)
}

func TestLog_corruptFileIsMovedAside(t *testing.T) {
	t.Parallel()
	path, _ := releasedFile(t, 500)
	good, err := os.ReadFile(path)
	must(t, err)
	garbage := append(good[:8192:8192], bytes.Repeat([]byte{0xa5}, len(good)-8192)...)
	for name, b := range map[string][]byte{"text": []byte("not a database"), "pages": garbage, "cut": good[:5000]} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			path := filepath.Join(t.TempDir(), "a.db")
			must(t, os.WriteFile(path, b, 0o600))
			l := open(t, Options{Path: path, Now: (&clock{epoch}).Now})
			l.Record(sampleEvent("new"), sampleEntry(1))
			if _, ok := lookup(t, l, "acme", "new"); !ok {
				t.Error("the log does not work")
			}
			wantGap(t, l, "acme", accepted, event.GapDamaged)
			aside, err := filepath.Glob(path + ".corrupt-*")
			if err != nil || len(aside) != 1 {
				t.Fatalf("moved aside: %v, %v", aside, err)
			}
			if kept, err := os.ReadFile(aside[0]); err != nil || !bytes.Equal(kept, b) {
				t.Errorf("the old file was changed (%v)", err)
			}
		})
	}
}

// INV history-damaged-file-unopened: what Options.Check refuses is moved
// aside unopened; what it passes stays, and it is not asked about a file that
// is not there.
func TestLog_checkedFile(t *testing.T) {
	t.Parallel()
	path := filepath.Join(t.TempDir(), "a.db")
	asked := 0
	for i, step := range []struct {
		verdict      error
		asked, aside int
	}{
		{errors.New("there is none"), 0, 0},
		{nil, 1, 0},
		{errors.New("page 3 makes no sense"), 2, 1},
		{nil, 3, 1},
	} {
		l := open(t, Options{Path: path, Downgradable: yes, Check: func(p string) error {
			asked++
			if p != path {
				t.Errorf("asked about %s", p)
			}
			return step.verdict
		}})
		aside, err := filepath.Glob(path + ".corrupt-*")
		if err != nil || asked != step.asked || len(aside) != step.aside {
			t.Errorf("start %d: asked %d times, moved aside: %v (%v); want %+v", i, asked, aside, err, step)
		}
		l.Record(sampleEvent("e"), sampleEntry(1))
		must(t, l.Close())
	}
}
