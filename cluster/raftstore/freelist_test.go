package raftstore

import (
	"fmt"
	"path/filepath"
	"testing"

	"github.com/hashicorp/go-hclog"
	"github.com/hashicorp/raft"
	"go.etcd.io/bbolt"
)

func openBolt(tb testing.TB, dir string, checked bool) Stores {
	tb.Helper()
	s, err := Open(Options{Dir: dir, Log: LogBolt, PagesChecked: checked, Logger: hclog.NewNullLogger()})
	if err != nil {
		tb.Fatal(err)
	}
	return s
}

// commit appends n entries of the size of a new subscription, and returns the last index.
func commit(tb testing.TB, l raft.LogStore, n int) uint64 {
	tb.Helper()
	last, err := l.LastIndex()
	if err != nil {
		tb.Fatal(err)
	}
	entries := make([]*raft.Log, n)
	for i := range entries {
		last++
		entries[i] = &raft.Log{Index: last, Term: 1, Data: make([]byte, 400)}
	}
	if err := l.StoreLogs(entries); err != nil {
		tb.Fatal(err)
	}
	return last
}

// truncated appends some thousands of entries and deletes all but the last, as a snapshot does.
func truncated(tb testing.TB, l raft.LogStore, thousands int) {
	tb.Helper()
	var last uint64
	for range thousands {
		last = commit(tb, l, 1000)
	}
	if err := l.DeleteRange(0, last-1); err != nil {
		tb.Fatal(err)
	}
}

// The list of free pages comes and goes with the option, as it does between releases.
func TestOpen_pagesChecked(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	for i, checked := range []bool{false, true, false} {
		s := openBolt(t, dir, checked)
		truncated(t, s.Log, 1)
		if last := commit(t, s.Log, 1); last != uint64(1001*(i+1)) {
			t.Errorf("checked=%t: the last entry is %d", checked, last)
		}
		if err := s.Close(); err != nil {
			t.Fatal(err)
		}
		if listed := hasFreelist(t, filepath.Join(dir, stableFile)); listed == checked {
			t.Errorf("checked=%t: the file has a list of free pages: %t", checked, listed)
		}
	}
}

func hasFreelist(t *testing.T, path string) (found bool) {
	t.Helper()
	db, err := bbolt.Open(path, 0o600, &bbolt.Options{ReadOnly: true, PreLoadFreelist: true})
	if err != nil {
		t.Fatal(err)
	}
	defer db.Close()
	if err := db.View(func(tx *bbolt.Tx) error {
		for id := 0; ; id++ {
			p, err := tx.Page(id)
			if p == nil {
				return err
			}
			found = found || p.Type == "freelist"
		}
	}); err != nil {
		t.Fatal(err)
	}
	return found
}

// BenchmarkLog_afterSnapshot appends to a bolt log of which a snapshot has deleted 1,000 or 100,000
// entries. The second is what half a minute of creating subscriptions leaves.
func BenchmarkLog_afterSnapshot(b *testing.B) {
	for _, checked := range []bool{false, true} {
		for _, thousands := range []int{1, 100} {
			b.Run(fmt.Sprintf("checked=%t/deleted=%d", checked, thousands*1000), func(b *testing.B) {
				s := openBolt(b, b.TempDir(), checked)
				defer s.Close()
				truncated(b, s.Log, thousands)
				b.ReportAllocs()
				for b.Loop() {
					commit(b, s.Log, 8)
				}
			})
		}
	}
}
