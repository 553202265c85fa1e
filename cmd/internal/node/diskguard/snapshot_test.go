package diskguard

import (
	"path/filepath"
	"strings"
	"testing"

	"example.com/belfry/dispatch/outbox"
)

// A snapshot is written when half of the reserve is left beside it.
func TestGuardSnapshots(t *testing.T) {
	t.Parallel()
	store, err := outbox.Open(outbox.Options{Path: filepath.Join(t.TempDir(), "outbox.db")})
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = store.Close() }()
	u, err := store.FileUsage()
	if err != nil {
		t.Fatal(err)
	}
	least := u.Allocated - u.Spare + 50*mib
	for free, refused := range map[int64]bool{least: false, least - 1: true} {
		s := (&fakeVolume{volume: volume{free: free}}).dir(100*mib).GuardSnapshots(store, store.FileUsage)
		snap, err := s.Snapshot()
		if (err != nil) != refused || err != nil && !strings.Contains(err.Error(), "too little for a snapshot") {
			t.Errorf("with %d bytes free: %v", free, err)
		}
		if err == nil {
			snap.Release()
		}
	}
}
