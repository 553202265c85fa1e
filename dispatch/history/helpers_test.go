package history

import (
	"bytes"
	"errors"
	"io/fs"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"testing"
	"time"

	"github.com/klauspost/compress/zstd"

	"example.com/belfry/dispatch/event"
)

// noise returns bytes that do not compress.
func noise(seed, size int) []byte {
	rng, b := rand.New(rand.NewPCG(1, uint64(seed))), make([]byte, size)
	for i := range b {
		b[i] = byte(rng.Uint32())
		if b[i] == '"' || b[i] == '-' || '0' <= b[i] && b[i] <= '9' {
			b[i] = 0 // no values for the index
		}
	}
	return b
}

func must(tb testing.TB, errs ...error) {
	tb.Helper()
	if err := errors.Join(errs...); err != nil {
		tb.Fatal(err)
	}
}

func flush(tb testing.TB, l *Log) {
	tb.Helper()
	must(tb, l.Flush())
}

// tidy does all upkeep that is due.
func tidy(tb testing.TB, l *Log) {
	tb.Helper()
	now := l.opts.Now()
	must(tb, l.write(), l.upkeep.tidy(tb.Context()))
	for more := true; more; {
		var err error
		more, err = l.upkeep.tidyOne(now)
		must(tb, err)
	}
}

func segmentFiles(tb testing.TB, l *Log) []string {
	tb.Helper()
	files, err := filepath.Glob(filepath.Join(l.opts.Path+FolderSuffix, "*-*"))
	must(tb, err)
	return files
}

func folderBytes(tb testing.TB, l *Log) (n int64) {
	tb.Helper()
	for _, file := range segmentFiles(tb, l) {
		info, err := os.Stat(file)
		must(tb, err)
		n += info.Size()
	}
	return n
}

// inFiles reports whether a text is in any file beside or in the log, or in a zstd frame there.
func inFiles(tb testing.TB, l *Log, text string) (is bool) {
	tb.Helper()
	z, err := zstd.NewReader(nil)
	must(tb, err)
	defer z.Close()
	must(tb, filepath.WalkDir(filepath.Dir(l.opts.Path), func(path string, d fs.DirEntry, err error) error {
		if err != nil || d.IsDir() {
			return err
		}
		b, err := os.ReadFile(path)
		is = is || bytes.Contains(b, []byte(text))
		for at := range b {
			if bytes.HasPrefix(b[at:], []byte{0x28, 0xb5, 0x2f, 0xfd}) {
				plain, _ := z.DecodeAll(b[at:], nil) // it fails at what follows the frame
				is = is || bytes.Contains(plain, []byte(text))
			}
		}
		return err
	}))
	return is
}

// killed opens a copy of a log's files as they are now.
func killed(tb testing.TB, l *Log) *Log {
	tb.Helper()
	o, dir := l.opts, tb.TempDir()
	must(tb, os.CopyFS(dir, os.DirFS(filepath.Dir(o.Path))))
	o.Path = filepath.Join(dir, filepath.Base(o.Path))
	return open(tb, o)
}

// ship brings the copies of one log's segments in another up to date, in small chunks.
func ship(tb testing.TB, from, to *Log) {
	tb.Helper()
	flush(tb, from)
	for _, s := range from.Segments() {
		must(tb, shipOne(from, to, s))
	}
}

func shipOne(from, to *Log, s Segment) error {
	var at int64
	for _, have := range to.Segments() {
		if have.ID == s.ID && have.Version == s.Version {
			at = have.Size
		}
	}
	for at < s.Size {
		c, err := from.Export(s.ID, s.Version, at, 1000)
		if err == nil {
			err = to.Import(c)
		}
		if err != nil {
			return err
		}
		at += int64(len(c.Data))
	}
	return nil
}

func inGap(gaps []event.Gap, at time.Time, reasons ...event.GapReason) bool {
	return slices.ContainsFunc(gaps, func(g event.Gap) bool {
		return !at.Before(g.From) && !at.After(g.To) && (reasons == nil || slices.Contains(reasons, g.Reason))
	})
}

func wantGap(tb testing.TB, l *Log, account string, at time.Time, reason event.GapReason) {
	tb.Helper()
	if gaps := l.Gaps(account); !inGap(gaps, at, reason) {
		tb.Errorf("%s has no gap %s at %s: %v", account, reason, at, gaps)
	}
}
