package backup

import (
	"errors"
	"os"
	"path/filepath"
	"testing"
	"testing/synctest"
	"time"
)

// saveAt takes a scheduled backup on a machine whose clock is off, and keeps three.
func saveAt(t *testing.T, dir string, off time.Duration, text string) string {
	t.Helper()
	p, from := open(t, dir), source(text, nil)
	from.Scheduled, from.At = true, time.Now().Add(off)
	where, err := p.Save(t.Context(), from)
	if err := errors.Join(err, os.Chtimes(where, from.At, from.At), p.Prune(t.Context(), where, 3)); err != nil {
		t.Fatal(err)
	}
	return where
}

// INV backup-no-guess, before and after the wrong date is reached.
func TestPlace_wrongClock(t *testing.T) {
	t.Parallel()
	const off = 240 * time.Hour
	for _, tt := range []struct{ first, then, wait time.Duration }{{off, 0, 0}, {off, 0, 2 * off}, {0, -off, 0}} {
		synctest.Test(t, func(t *testing.T) {
			dir := t.TempDir()
			save := func(off time.Duration, text string) string {
				time.Sleep(time.Hour)
				return saveAt(t, dir, off, text)
			}
			save(tt.first, "old backup")
			old, next := save(tt.first, "old backup"), save(tt.then, "next backup")
			time.Sleep(tt.wait)
			expectRead(t, dir, next+" was probably stored last, but "+old+" has")
			expectRead(t, old, "old backup of")
			expectFiles(t, dir, filepath.Base(next), filepath.Base(save(tt.then, "backup")), filepath.Base(save(tt.then, "new backup")))
			expectRead(t, dir, "new backup of")
		})
	}
}

// File times say nothing here, as in a copy of the folder.
func TestPlace_futureName(t *testing.T) {
	t.Parallel()
	for ahead, want := range map[time.Duration]string{maxAhead: "second backup of", maxAhead + time.Second: "a clock is or was wrong"} {
		synctest.Test(t, func(t *testing.T) {
			dir := t.TempDir()
			saveAt(t, dir, 0, "first backup")
			saveAt(t, dir, ahead, "second backup")
			expectRead(t, dir, want)
		})
	}
}

func TestPlace_bucketTimes(t *testing.T) {
	const first, second = "prod/belfry-20200102T000000.000Z-a.backup", "prod/belfry-20200110T000000.000Z-a.backup"
	for want, stored := range map[string]map[string]string{
		first + " was probably stored last": {first: "2020-01-02T00:00:01Z", second: "2020-01-01T00:00:00Z"},
		"second backup of":                  {first: "2021-01-02T00:00:00Z", second: "2021-01-01T00:00:00Z"}, // copied in another order
	} {
		store{files: map[string]string{first: "first backup", second: "second backup"}, stored: stored}.start(t)
		expectRead(t, "s3://bucket/prod", want)
	}
}
