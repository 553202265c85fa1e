package cluster

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/hashicorp/go-hclog"
	"github.com/hashicorp/raft"

	"example.com/belfry/cluster/raftstore"
)

// One call to a state machine has at most replayEntries, and fewer once their commands
// reach replayBytes.
const (
	replayEntries = 256
	replayBytes   = 8 << 20
)

// ReplayOptions say which node's part of a raft group is read.
type ReplayOptions struct {
	NodeID, DataDir string
	// Added: the group is one of AddedGroups, so the node may have stopped before it
	// had opened or joined it.
	Added bool
}

// Replayed is what a stopped node knew about a raft group.
type Replayed struct {
	// Index is that of the last entry of the log.
	Index uint64
	// Servers are the raft identities of the group's members, as far as this one
	// knew, itself among them.
	Servers []string
}

// Replay brings a copy of a group's state machine to the
// end of the log in the data directory of a stopped node. It applies all entries, as
// nobody can tell any more which of the last ones were committed; that is why it must be
// a copy. It refuses a directory that is damaged, belongs to another node, or to one
// that was removed from its cluster. It returns the cause when ctx ends.
func Replay(ctx context.Context, o ReplayOptions, group string, fsm StateMachine) (r Replayed, err error) {
	if markers(o.DataDir).checkRemoved() != nil {
		return r, fmt.Errorf("%s belongs to a node that was removed from the cluster, so later changes are missing: recover a node that was still a member", o.DataDir)
	}
	dir := filepath.Join(o.DataDir, "raft", group)
	if _, err := os.Stat(dir); err != nil {
		if o.Added && errors.Is(err, fs.ErrNotExist) && fsm.AppliedIndex() == 0 {
			return r, nil
		}
		return r, fmt.Errorf("%s does not belong to a cluster: it has no raft group %s", o.DataDir, group)
	}
	incarnation, err := loadIncarnation(o.DataDir)
	if err != nil {
		return r, err
	}
	kind, err := raftstore.FindLog(dir)
	if err != nil {
		return r, err
	}
	stores, err := raftstore.Open(raftstore.Options{Dir: dir, Log: kind, Logger: hclog.NewNullLogger()})
	if err != nil {
		return r, fmt.Errorf("raft group %s: %w", group, err)
	}
	defer func() { err = errors.Join(err, stores.Close()) }()
	m := newMachine(fsm)
	m.committed = func([]*raft.Log) {} // nobody follows
	if r, err = replay(ctx, m, stores); err != nil {
		return r, fmt.Errorf("raft group %s: %w", group, err)
	}
	if o.Added {
		return r, nil
	}
	return r, r.has(o.NodeID, incarnation)
}

// has returns an error for the directory of another node, or one that the group does not know.
func (r *Replayed) has(nodeID, incarnation string) error {
	if slices.Contains(r.Servers, string(serverID(nodeID, incarnation))) {
		return nil
	}
	for _, s := range r.Servers {
		if strings.HasSuffix(s, "."+incarnation) {
			return fmt.Errorf("the data directory belongs to node %s, not to %s", nodeOf(raft.ServerID(s)), nodeID)
		}
	}
	return fmt.Errorf("node %s was not a member of the cluster with this data directory: recover a node that was a member", nodeID)
}

// replay restores the newest snapshot if the state needs it, and applies the log.
func replay(ctx context.Context, m *machine, s raftstore.Stores) (r Replayed, err error) {
	snaps, err := s.Snapshots.List()
	if err != nil {
		return r, fmt.Errorf("list snapshots: %w", err)
	}
	keep, err := skipRestore(m.inner, s)
	if err != nil {
		return r, err
	}
	if len(snaps) > 0 {
		r.Index = snaps[0].Index
		r.members(snaps[0].Configuration)
		if !keep {
			_, snap, err := s.Snapshots.Open(snaps[0].ID)
			if err != nil {
				return r, fmt.Errorf("open snapshot %s: %w", snaps[0].ID, err)
			}
			if err := m.Restore(snap); err != nil {
				return r, fmt.Errorf("restore snapshot %s: %w", snaps[0].ID, err)
			}
		}
	}
	first, err := s.Log.FirstIndex()
	if err != nil {
		return r, fmt.Errorf("read the first log index: %w", err)
	}
	last, err := s.Log.LastIndex()
	if err != nil {
		return r, fmt.Errorf("read the last log index: %w", err)
	}
	if last > r.Index && first > r.Index+1 {
		return r, fmt.Errorf("the log begins with entry %d, and the snapshot before it ends with %d: %w", first, r.Index, raftstore.ErrDamaged)
	}
	var batch []*raft.Log
	size := 0
	for i := first; i <= last && last > 0; i++ {
		var e raft.Log
		if err := s.Log.GetLog(i, &e); err != nil {
			return r, err
		}
		if e.Type == raft.LogConfiguration && i > r.Index {
			r.members(raft.DecodeConfiguration(e.Data))
		}
		if e.Type == raft.LogCommand && i > m.inner.AppliedIndex() {
			batch, size = append(batch, &e), size+len(e.Data)
		}
		if len(batch) > 0 && (i == last || len(batch) == replayEntries || size >= replayBytes) {
			m.ApplyBatch(batch)
			batch, size = nil, 0
			if err := context.Cause(ctx); err != nil {
				return r, err
			}
		}
	}
	r.Index = max(r.Index, last)
	return r, nil
}

func (r *Replayed) members(c raft.Configuration) {
	r.Servers = nil
	for _, s := range c.Servers {
		r.Servers = append(r.Servers, string(s.ID))
	}
}
