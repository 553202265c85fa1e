package node_test

import (
	"context"
	"crypto/sha256"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/hashicorp/go-hclog"
	"github.com/hashicorp/raft"

	"example.com/belfry/cluster/raftstore"
	"example.com/belfry/cmd/internal/node/datadir"
	"example.com/belfry/dispatch/outbox"
	"example.com/belfry/fsm"
)

// stateMachine is the store of either kind of raft group.
type stateMachine interface {
	raft.FSM
	DigestAt(ctx context.Context) (index uint64, sum [sha256.Size]byte, err error)
	Close() error
}

// TestReleased_logs: applied to empty stores by this build, the raft logs of every release give the state
// that the release stored.
func TestReleased_logs(t *testing.T) {
	t.Parallel()
	for _, release := range []string{releasedFolder, secondFolder, thirdFolder, fourthFolder, fifthFolder} {
		t.Run(filepath.Base(release), func(t *testing.T) {
			t.Parallel()
			dir := releasedNode(t, release)
			groups, err := os.ReadDir(filepath.Join(dir, "raft"))
			if err != nil || len(groups) < 2 {
				t.Fatalf("raft groups %v: %v", groups, err)
			}
			for _, g := range groups {
				index, want, err := openState(t, dir, g.Name()).DigestAt(t.Context())
				if err != nil || index == 0 {
					t.Fatalf("%s is stored at index %d: %v", g.Name(), index, err)
				}
				empty := openState(t, t.TempDir(), g.Name())
				replay(t, filepath.Join(dir, "raft", g.Name()), index, empty)
				if at, got, err := empty.DigestAt(t.Context()); err != nil || at != index || got != want {
					t.Errorf("%s: digest %x at %d, want %x at %d; error: %v", g.Name(), got, at, want, index, err)
				}
			}
		})
	}
}

// openState opens the state of a raft group in a data directory.
func openState(t *testing.T, dir, group string) (state stateMachine) {
	t.Helper()
	var err error
	switch group {
	case datadir.GroupConfig:
		state, err = fsm.Open(fsm.Options{Path: filepath.Join(dir, datadir.ConfigFile), NoSync: true})
	case datadir.GroupEvents:
		state, err = outbox.Open(outbox.Options{Path: filepath.Join(dir, datadir.OutboxFile), NoSync: true})
	default:
		state, err = outbox.Open(outbox.Options{Path: filepath.Join(dir, strings.Replace(group, "events", "outbox", 1)+".db"), NoSync: true})
	}
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = state.Close() })
	return state
}

// replay applies the commands of the log in dir, from its first entry to last.
func replay(t *testing.T, dir string, last uint64, to raft.FSM) {
	t.Helper()
	kind, err := raftstore.FindLog(dir)
	if err != nil {
		t.Fatal(err)
	}
	stores, err := raftstore.Open(raftstore.Options{Dir: dir, Log: kind, Logger: hclog.NewNullLogger()})
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = stores.Close() }()
	for index := uint64(1); index <= last; index++ {
		var entry raft.Log
		if err := stores.Log.GetLog(index, &entry); err != nil {
			t.Fatalf("%s, entry %d: %v", dir, index, err)
		}
		if entry.Type == raft.LogCommand {
			to.Apply(&entry)
		}
	}
}
