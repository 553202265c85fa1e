package history

import (
	"bytes"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"syscall"
	"testing"
	"time"

	gocmp "github.com/google/go-cmp/cmp"

	"example.com/belfry/dispatch/event"
)

// These tests migrate the file of releases 0.1 and 0.2.

// INV history-migrated-whole.
func TestOpen_migrates(t *testing.T) {
	t.Parallel()
	const n = 2*runEvents + 10
	path, source := releasedFile(t, n, 0)
	original, err := os.ReadFile(path)
	must(t, err)
	o := Options{Path: path}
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
		if _, err := os.Stat(path); records != 0 || !errors.Is(err, fs.ErrNotExist) || len(l.Gaps("acme")) > 0 {
			t.Errorf("%d records are missing, gaps %v, the file: %v", records, l.Gaps("acme"), err)
		}
	}
	check(2 * n)
	note(l, "acme", "new", n)
	must(t, l.Close())
	l = open(t, o)
	check(2*n + 1) // nothing is taken twice

	must(t, l.Close(), os.WriteFile(path, original, 0o600)) // a crash before it was noted as taken
	l = open(t, o)
	check(4*n + 1)
}

// A migration that was interrupted goes on where it was. Shrink, which has no space, does not migrate.
func TestOpen_resumesMigration(t *testing.T) {
	t.Parallel()
	const n = 2*runEvents + 10
	path, _ := releasedFile(t, n, 0)
	l := open(t, Options{Path: path, shrinking: true})
	_, err := l.old.load()
	must(t, err)
	_, err = l.migrateOne()
	must(t, err)
	wantGap(t, l, "acme", epoch, event.GapMigrating)
	must(t, l.Close())
	before, err := os.ReadFile(path)
	must(t, err, Shrink(path, 0))
	if after, err := os.ReadFile(path); err != nil || !bytes.Equal(before, after) {
		t.Errorf("Shrink has changed the file (%v)", err)
	}
	l = open(t, Options{Path: path})
	must(t, l.finishMigration(t.Context()))
	var records int64
	for _, s := range l.Segments() {
		records += s.Records
	}
	if records != 2*n {
		t.Errorf("%d records, want %d", records, 2*n)
	}
}

// What a release has removed for room, or a start on a full disk, is a gap.
func TestOpen_trimmedFile(t *testing.T) {
	t.Parallel()
	path, _ := releasedFile(t, 2*runEvents, 1)
	l := open(t, Options{Path: path})
	tidy(t, l)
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
	path, _ := releasedFile(t, 100, 0)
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
// aside unopened; what it passes is migrated, and it is not asked about a file that
// is not there.
func TestLog_checkedFile(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		verdict      error
		asked, aside int
	}{
		"missing": {errors.New("there is none"), 0, 0},
		"whole":   {nil, 1, 0},
		"damaged": {errors.New("page 3 makes no sense"), 1, 1},
	} {
		path, _ := releasedFile(t, 1, 0)
		if name == "missing" {
			must(t, os.Remove(path))
		}
		asked := 0
		l := open(t, Options{Path: path, Check: func(p string) error {
			asked++
			if p != path {
				t.Errorf("asked about %s", p)
			}
			return c.verdict
		}})
		tidy(t, l)
		_, found := lookup(t, l, "acme", "e0")
		aside, err := filepath.Glob(path + ".corrupt-*")
		if err != nil || asked != c.asked || len(aside) != c.aside || found != (c.verdict == nil) {
			t.Errorf("%s: asked %d times, moved aside: %v (%v), migrated: %t; want %+v", name, asked, aside, err, found, c)
		}
	}
}

// INV datafile-lack-is-no-damage: a file that cannot be checked stays where it is.
func TestLog_lackIsNoDamage(t *testing.T) {
	t.Parallel()
	path, _ := releasedFile(t, 1, 0)
	for _, lack := range []error{syscall.ENOMEM, syscall.EMFILE, syscall.EACCES} {
		_, err := Open(Options{Path: path, Check: func(string) error { return fmt.Errorf("map: %w", lack) }})
		if aside, _ := filepath.Glob(path + ".corrupt-*"); !errors.Is(err, lack) || errors.Is(err, errDamaged) || len(aside) > 0 {
			t.Errorf("%v: %v, moved aside: %v", lack, err, aside)
		}
	}
}
