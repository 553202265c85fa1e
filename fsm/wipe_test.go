package fsm

import (
	"context"
	"path/filepath"
	"testing"
)

// A snapshot reads pages that may be free by now.
func TestStore_Wipe_waitsForReaders(t *testing.T) {
	t.Parallel()
	s, err := Open(Options{Path: filepath.Join(t.TempDir(), "config.db"), NoSync: true})
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = s.Close() }()
	wiped := func() (ran bool) {
		if err := s.Wipe(t.Context(), func(_ context.Context, _ string, idle func(func() error) error) error {
			return idle(func() error { ran = true; return nil })
		}); err != nil {
			t.Fatal(err)
		}
		return ran
	}
	snap, err := s.Snapshot()
	if err != nil {
		t.Fatal(err)
	}
	during := wiped()
	snap.Release()
	if during || !wiped() {
		t.Errorf("wiped during a snapshot: %t, after it: %t", during, wiped())
	}
}
