package cluster_test

import (
	"fmt"
	"strings"
	"syscall"
	"testing"

	"github.com/hashicorp/raft"

	"example.com/belfry/cluster"
	"example.com/belfry/cluster/raftstore"
	"example.com/belfry/cluster/transport"
)

// fullStable is a stable store on a full disk.
type fullStable struct{ raft.StableStore }

func (fullStable) SetUint64([]byte, uint64) error { return syscall.ENOSPC }

// Raft writes its term when it starts and in every election, and panics if it cannot.
func TestOpen_termCannotBeWritten(t *testing.T) {
	t.Parallel()
	defer func() {
		if said := fmt.Sprint(recover()); !strings.HasSuffix(said, "no space left on device; free some") {
			t.Errorf("the last words are %q", said)
		}
	}()
	mem := raft.NewInmemStore()
	_, err := cluster.Open(t.Context(), cluster.Options{
		NodeID: "n1", Incarnation: "0000000000000001", PeerListen: "a:1", Network: transport.NewMem(1).Host("a"), Join: []string{"b:1"},
		Groups: []cluster.GroupSpec{{Name: "config", FSM: &ledger{}}},
		Stores: func(string) (raftstore.Stores, error) {
			return raftstore.Stores{Log: mem, Stable: fullStable{mem}, Snapshots: raft.NewInmemSnapshotStore()}, nil
		},
		Remedy: func(err error) error { return fmt.Errorf("%w; free some", err) },
	})
	t.Errorf("Open returned %v", err)
}
