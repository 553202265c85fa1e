package raftstore

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/hashicorp/go-hclog"
	"github.com/hashicorp/raft"
)

const secret = "385911234567"

// holders returns the files below dir that have the secret.
func holders(t *testing.T, dir string) (paths []string) {
	t.Helper()
	if err := filepath.WalkDir(dir, func(path string, d fs.DirEntry, err error) error {
		if err != nil || d.IsDir() {
			return err
		}
		b, err := os.ReadFile(path)
		if bytes.Contains(b, []byte(secret)) {
			paths = append(paths, strings.TrimPrefix(path, dir))
		}
		return err
	}); err != nil {
		t.Fatal(err)
	}
	return paths
}

// scrubbed is a wal with small segments.
type scrubbed struct {
	Stores

	t   *testing.T
	dir string
}

func newScrubbed(t *testing.T) *scrubbed {
	t.Helper()
	s := &scrubbed{t: t, dir: t.TempDir(), Stores: Stores{Close: func() error { return nil }}}
	s.reopen()
	t.Cleanup(func() { s.must(s.Close()) })
	return s
}

func (s *scrubbed) must(err error) {
	s.t.Helper()
	if err != nil {
		s.t.Fatal(err)
	}
}

func (s *scrubbed) reopen() {
	s.t.Helper()
	s.must(s.Close())
	stores, err := Open(Options{Dir: s.dir, Log: LogWAL, SegmentBytes: 8 << 10, Logger: hclog.NewNullLogger()})
	s.must(err)
	s.Stores = stores
}

func entryData(i uint64, word string) []byte { return fmt.Append(nil, strings.Repeat(word, 20), i) }

// write appends entries in one write.
func (s *scrubbed) write(from, to uint64, word string) {
	s.t.Helper()
	var es []*raft.Log
	for i := from; i <= to; i++ {
		es = append(es, &raft.Log{Index: i, Term: 1, Data: entryData(i, word)})
	}
	s.must(s.Log.StoreLogs(es))
}

func (s *scrubbed) snapshot(index uint64, content string) raft.SnapshotSink {
	s.t.Helper()
	_, trans := raft.NewInmemTransport("")
	sink, err := s.Snapshots.Create(1, index, 1, raft.Configuration{}, 1, trans)
	s.must(err)
	_, err = sink.Write(bytes.Repeat([]byte(content), 1000))
	s.must(err)
	return sink
}

// INV raftstore-scrubbed: wherever in its segments the log is cut.
func TestScrub_wal(t *testing.T) {
	t.Parallel()
	for _, c := range []struct{ index, last uint64 }{{3, 4}, {3, 60}, {40, 41}, {40, 90}} {
		t.Run(fmt.Sprint(c), func(t *testing.T) {
			t.Parallel()
			s := newScrubbed(t)
			for i := uint64(1); i <= c.index; i += 3 {
				s.write(i, min(i+2, c.index), secret)
			}
			s.write(c.index+1, c.index+1, "stays")
			if c.last > c.index+1 {
				s.write(c.index+2, c.last, "stays")
			}
			s.snapshot(1, secret) // cut off by a crash
			s.must(s.snapshot(2, secret).Close())
			s.must(s.snapshot(c.index, "stays").Close())
			s.must(s.Log.DeleteRange(1, c.index))
			if before := holders(t, s.dir); len(before) != 3 {
				t.Fatalf("two snapshots and a segment should have it: %v", before)
			}
			s.must(s.Scrub(t.Context(), c.index, nil))
			for range 2 {
				if left := holders(t, s.dir); left != nil {
					t.Errorf("it is still in %v", left)
				}
				var e raft.Log
				if err := s.Log.GetLog(c.index, &e); !errors.Is(err, raft.ErrLogNotFound) {
					t.Errorf("a scrubbed entry: %v", err)
				}
				for i := c.index + 1; i <= c.last; i++ {
					if err := s.Log.GetLog(i, &e); err != nil || !bytes.Equal(e.Data, entryData(i, "stays")) {
						t.Fatalf("entry %d: %q, %v", i, e.Data, err)
					}
				}
				s.reopen()
			}
			s.write(c.last+1, c.last+1, "stays")
		})
	}
}

// Overwriting a part of the last write would make the next start drop all of it.
func TestScrub_refusesTheLastWrite(t *testing.T) {
	t.Parallel()
	s := newScrubbed(t)
	s.write(1, 3, secret)
	s.must(s.snapshot(2, "stays").Close())
	if s.Scrub(t.Context(), 2, nil) == nil {
		t.Error("entries were scrubbed that the log still has")
	}
	s.must(s.Log.DeleteRange(1, 2))
	if s.Scrub(t.Context(), 2, nil) == nil {
		t.Error("a part of the last write was scrubbed")
	}
	s.reopen()
}

func TestScrub_clearsWriteThatWasCutOff(t *testing.T) {
	t.Parallel()
	s := newScrubbed(t)
	s.write(1, 1, "stays")
	all, _, err := listSegments(filepath.Join(s.dir, walDir))
	s.must(err)
	f, err := os.OpenFile(all[0].path, os.O_WRONLY, 0)
	s.must(err)
	_, err = f.WriteAt([]byte(secret), 4<<10)
	s.must(errors.Join(err, f.Close()))
	s.reopen()
	s.write(2, 2, "stays")
	s.must(errors.Join(s.snapshot(1, "stays").Close(), s.Log.DeleteRange(1, 1)))
	s.must(s.Scrub(t.Context(), 1, nil))
	if left := holders(t, s.dir); left != nil {
		t.Errorf("it is still in %v", left)
	}
	s.write(3, 3, "stays")
	s.reopen()
}

// The only snapshot is not removed, and a bolt log is wiped while nobody uses it.
func TestScrub_bolt(t *testing.T) {
	t.Parallel()
	s := &scrubbed{t: t, dir: t.TempDir()}
	s.Stores = openKind(t, s.dir, LogBolt)
	defer func() { s.must(s.Close()) }()
	s.write(1, 3, secret)
	s.must(errors.Join(s.snapshot(1, secret).Close(), s.Log.DeleteRange(1, 2)))
	wiped := ""
	wipe := func(_ context.Context, path string, idle func(func() error) error) error {
		return idle(func() error { wiped = path; return nil })
	}
	if s.Scrub(t.Context(), 2, wipe) == nil {
		t.Error("the only snapshot was removed")
	}
	s.must(errors.Join(s.snapshot(2, "stays").Close(), s.Scrub(t.Context(), 2, wipe)))
	if wiped != filepath.Join(s.dir, stableFile) {
		t.Errorf("wiped %q", wiped)
	}
}
