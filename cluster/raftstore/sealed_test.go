package raftstore

import (
	"bytes"
	"errors"
	"os"
	"path/filepath"
	"testing"

	"github.com/hashicorp/raft"
)

// INV raftstore-writable-after-crash: the process ends after, or in, the write that fills a segment.
func TestOpen_whileSealing(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		before, want uint64
		torn         bool
	}{"whole": {2, 200, false}, "torn": {2, 2, true}, "whole, the first": {0, 200, false}, "torn, the first": {0, 0, true}} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			s := newScrubbed(t)
			s.write(1, c.before, "stays")
			old := map[string][]byte{}
			for _, name := range []string{filepath.Join(walDir, "wal-meta.db"), highWaterFile} {
				b, err := os.ReadFile(filepath.Join(s.dir, name))
				s.must(err)
				old[name] = b
			}
			s.write(c.before+1, 200, "stays")
			s.must(s.Close())
			for name, b := range old {
				s.must(os.WriteFile(filepath.Join(s.dir, name), b, 0o600))
			}
			all, _, err := listSegments(filepath.Join(s.dir, walDir))
			s.must(err)
			for _, later := range all[1:] {
				s.must(os.Remove(later.path))
			}
			if c.torn {
				b, err := os.ReadFile(all[0].path)
				s.must(errors.Join(err, os.WriteFile(all[0].path, bytes.Replace(b, []byte("stays100"), make([]byte, 8), 1), 0o600)))
			}
			s.reopen()
			s.write(c.want+1, c.want+1, "stays")
			s.reopen()
			for i := uint64(1); i <= c.want+1; i++ {
				var e raft.Log
				if err := s.Log.GetLog(i, &e); err != nil || !bytes.Equal(e.Data, entryData(i, "stays")) {
					t.Fatalf("entry %d: %q, %v", i, e.Data, err)
				}
			}
		})
	}
}
