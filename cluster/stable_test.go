package cluster_test

import (
	"fmt"
	"os"
	"os/exec"
	"regexp"
	"syscall"
	"testing"

	"github.com/hashicorp/raft"

	"example.com/belfry/cluster"
	"example.com/belfry/cluster/raftstore"
	"example.com/belfry/cluster/transport/memnet"
)

// fullStable is a stable store on a full disk.
type fullStable struct{ raft.StableStore }

func (fullStable) SetUint64([]byte, uint64) error { return syscall.ENOSPC }

// Raft writes its term when it starts and in every election, and panics if it cannot. So the node is
// opened in a child process.
func TestOpen_termCannotBeWritten(t *testing.T) {
	t.Parallel()
	const isChild = "BELFRY_TEST_FULL_DISK"
	if os.Getenv(isChild) == "" {
		child := exec.CommandContext(t.Context(), os.Args[0], "-test.run=^"+t.Name()+"$")
		child.Env = append(os.Environ(), isChild+"=1")
		said, err := child.CombinedOutput()
		if err == nil || !regexp.MustCompile(`(?m)^panic: .*no space left on device; free some( \[recovered.*\])?$`).Match(said) {
			t.Errorf("the process ended with %v, and its last words are:\n%s", err, said)
		}
		return
	}
	mem := raft.NewInmemStore()
	_, err := cluster.Open(t.Context(), cluster.Options{
		NodeID: "n1", Incarnation: "0000000000000001", PeerListen: "a:1", Network: memnet.New(1).Host("a"), Join: []string{"b:1"},
		Groups: []cluster.GroupSpec{{Name: "config", FSM: &ledger{}}},
		Stores: func(string) (raftstore.Stores, error) {
			return raftstore.Stores{Log: mem, Stable: fullStable{mem}, Snapshots: raft.NewInmemSnapshotStore()}, nil
		},
		Remedy: func(err error) error { return fmt.Errorf("%w; free some", err) },
	})
	t.Errorf("Open returned %v", err)
}
