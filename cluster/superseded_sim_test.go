package cluster_test

import (
	"fmt"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"example.com/belfry/cluster"
	"example.com/belfry/cluster/raftstore"
)

// INV cluster-log-agrees-with-snapshot: a deposed leader with uncommitted entries catches up with
// one snapshot, whether that ends before, at or after the end of its log.
func TestComeback_uncommittedEntries(t *testing.T) {
	t.Parallel()
	for _, kind := range []string{raftstore.LogBolt, raftstore.LogWAL} {
		for _, committed := range []uint64{uncommitted / 2, uncommitted, uncommitted + 2} {
			t.Run(fmt.Sprint(kind, "/", committed), func(t *testing.T) {
				t.Parallel()
				synctest.Test(t, func(t *testing.T) { deposedLeaderReturns(t, kind, committed) })
			})
		}
	}
}

// uncommitted is how many entries the leader in deposedLeaderReturns writes while it is cut off.
const uncommitted = 12

// deposedLeaderReturns uses real files, as the two kinds of logs differ in how they delete entries.
func deposedLeaderReturns(t *testing.T, kind string, committed uint64) {
	t.Helper()
	const segment = 248 // a ledger takes commands of up to 255 bytes
	dir := t.TempDir()
	s := newSim(t, 3, changed(func(o *cluster.Options) {
		o.Stores, o.DataDir = nil, filepath.Join(dir, o.NodeID)
		o.Groups[0].Log, o.Groups[0].SegmentBytes = kind, segment
	}))
	s.Net.Latency(10*time.Millisecond, 10*time.Millisecond)
	old := s.WaitLeader("config")
	s.propose(old, "config", "before")
	common := s.config(old).AppliedIndex()

	s.Net.Isolate(old, s.others()...)
	var wg sync.WaitGroup
	for range uncommitted {
		wg.Go(func() {
			if _, _, err := s.config(old).Propose(t.Context(), []byte("lost")); err == nil {
				t.Error("a leader that is cut off committed an entry")
			}
		})
	}
	wg.Wait()
	// The next leader keeps repeating a request that would overwrite those entries, so the third node takes over.
	interim := s.WaitLeader("config")
	leader := s.others(old, interim)[0]
	for s.config(leader).AppliedIndex() < common+committed {
		s.propose(leader, "config", strings.Repeat("x", segment)) // a wal forgets only whole segments
	}
	for _, id := range s.others(old) {
		if err := s.config(id).KeepEntries(1); err != nil {
			t.Fatal(err)
		}
	}
	s.leads(leader, "config")
	s.propose(leader, "config", "after the snapshot")

	s.Crash(interim)
	s.Start(interim)
	s.Net.Break(interim, old)
	s.Net.Heal()
	catchesUp(s, old, leader)
	if n := s.ledger(old).restores(); n != 1 {
		t.Errorf("the node installed %d snapshots, want 1", n)
	}
	s.Crash(old)
	s.Start(old)
	s.propose(leader, "config", "after the restart")
	catchesUp(s, old, leader)
}
