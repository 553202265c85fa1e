package datadir

import (
	"errors"
	"math/rand/v2"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"example.com/belfry/cluster/raftstore"
	"example.com/belfry/dispatch/outbox"
	"example.com/belfry/fsm/model"
)

// A node may have the fence of a change that its configuration lacks. INV datadir-groups-fenced.
//
//test:long
func TestRecover_fenceAheadOfConfig(t *testing.T) {
	t.Parallel()
	dir := filepath.Join(t.TempDir(), "live")
	h := openHistory(t, rand.New(rand.NewPCG(3, 3)), dir, raftstore.LogBolt)
	h.propose(GroupEvents, outbox.Encode(&outbox.Raise{Level: model.LevelTwo}))
	h.propose(GroupEvents, outbox.Encode(&outbox.Fence{Count: 4}))
	h.close()
	if r, err := Recover(t.Context(), RecoverOptions{NodeID: "n1", DataDir: dir, PeerAddress: "127.0.0.1:1"}); err != nil || r.MissingGroups != 3 {
		t.Fatalf("recovered %+v, %v", r, err)
	}
	s, err := openStates(dir)
	if err != nil {
		t.Fatal(err)
	}
	groups, err := s.config.EventGroups()
	if err := errors.Join(err, s.addOutboxes(), s.close()); err != nil || groups.Count() != 4 || s.outboxes.Home("acme") != 3 {
		t.Fatalf("%d groups, acme in %d, %v", groups.Count(), s.outboxes.Home("acme"), err)
	}

	if err := os.Truncate(filepath.Join(dir, "outbox-2.db"), 40<<10); err != nil {
		t.Fatal(err)
	}
	if err := CheckFiles(dir); err == nil || !strings.Contains(err.Error(), "outbox-2.db is damaged") {
		t.Errorf("a truncated outbox of an added group: %v", err)
	}
}
