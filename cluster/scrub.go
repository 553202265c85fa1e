package cluster

import (
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/hashicorp/raft"

	"example.com/belfry/cluster/raftstore"
	"example.com/belfry/fsm/job"
)

const (
	methodBarrier = "barrier/"

	// maxScrubWait is how long a leader keeps entries for a follower that responds and lacks them.
	// After that the follower needs a full snapshot.
	maxScrubWait = 10 * time.Second
	// scrubGrace is how long any node keeps them, as it may be the next leader.
	scrubGrace = 500 * time.Millisecond
	scrubPoll  = 20 * time.Millisecond
	// scrubEntries are deleted at a time: a bolt log takes no entries meanwhile.
	scrubEntries = 2048
)

// Scrub returns when the log and the snapshots of this node hold nothing of the commands that it has
// applied, except what the state still has. Calls must not overlap.
func (g *Group) Scrub(ctx context.Context, wipe raftstore.Wipe) error {
	s := scrub{g, g.AppliedIndex()}
	if s.index == 0 {
		return nil
	}
	for _, step := range []func(context.Context) error{s.barrier, s.awaitFollowers, s.snapshot, s.truncate} {
		if err := step(ctx); err != nil {
			return fmt.Errorf("raft group %s: %w", g.name, err)
		}
	}
	if g.stores.Scrub == nil {
		return nil
	}
	if err := g.stores.Scrub(ctx, s.index, wipe); err != nil {
		return fmt.Errorf("raft group %s: %w", g.name, err)
	}
	return nil
}

// scrub is one Scrub under way, of the entries up to index.
type scrub struct {
	g     *Group
	index uint64
}

// barrier has an empty entry appended, and waits for it. The log then never becomes empty, its last
// write holds nothing to be scrubbed, and raft takes a snapshot even if nothing else has happened.
func (s scrub) barrier(ctx context.Context) error {
	g := s.g
	var reply []byte
	call := func(ctx context.Context, leader, method string, body []byte) ([]byte, error) {
		ctx, cancel := context.WithTimeout(ctx, g.n.o.LeaderWait)
		defer cancel()
		return g.n.trans.Call(ctx, leader, method, body)
	}
	if err := g.untilLeader(ctx, func() (err error) {
		reply, err = g.askLeader(ctx, call, methodBarrier+g.name, nil, s.serveBarrier)
		return err
	}); err != nil {
		return err
	}
	if len(reply) != 8 || !pollUntil(ctx, scrubPoll, g.n.o.LeaderWait, func() bool { return g.raft.AppliedIndex() >= binary.BigEndian.Uint64(reply) }) {
		return errBehindLeader
	}
	return nil
}

var errBehindLeader = unavailable("this node has not caught up with the leader")

// serveBarrier appends an empty entry, and answers with its index.
func (s scrub) serveBarrier(ctx context.Context, _ string, _ []byte) ([]byte, error) {
	var f raft.Future
	if err := s.g.wait(ctx, func() raft.Future { f = s.g.raft.Barrier(s.g.n.o.LeaderWait); return f }); err != nil {
		return nil, errNotLeader.WithCause(err)
	}
	entry, ok := f.(raft.IndexFuture)
	if !ok {
		return nil, errors.New("raft does not tell the index of a barrier")
	}
	return binary.BigEndian.AppendUint64(nil, entry.Index()), nil
}

func (s scrub) awaitFollowers(ctx context.Context) error {
	g := s.g
	if len(g.servers()) > 1 && job.Sleep(ctx, scrubGrace) {
		pollUntil(ctx, scrubPoll, maxScrubWait, func() bool {
			return !g.IsLeader() || !slices.ContainsFunc(g.servers(), func(f raft.Server) bool {
				return g.acks.lacks(f.ID, g.Term(), s.index+1, time.Now().Add(-scrubGrace))
			})
		})
	}
	return context.Cause(ctx)
}

// lacks reports whether a follower has answered since a time, and does not have the entry at index.
func (a *acks) lacks(id raft.ServerID, term, index uint64, since time.Time) bool {
	a.mu.Lock()
	defer a.mu.Unlock()
	m := a.match[id]
	return a.last[id].sent.After(since) && (m.term != term || m.index < index)
}

// snapshot takes one that replaces the entries. Raft may serve the request before it has passed
// the barrier to the state machine.
func (s scrub) snapshot(ctx context.Context) (err error) {
	if !pollUntil(ctx, scrubPoll, s.g.n.o.LeaderWait, func() bool {
		var snaps []*raft.SnapshotMeta
		if snaps, err = s.g.stores.Snapshots.List(); err != nil || len(snaps) > 0 && snaps[0].Index > s.index {
			return true
		}
		err = s.g.Snapshot()
		return err != nil
	}) {
		return errBehindLeader
	}
	return err
}

func (s scrub) truncate(ctx context.Context) error {
	for ctx.Err() == nil {
		first, err := s.g.stores.Log.FirstIndex()
		if err != nil || first == 0 || first > s.index {
			return err
		}
		if err := s.g.stores.Log.DeleteRange(first, min(s.index, first+scrubEntries-1)); err != nil {
			return err
		}
		job.Sleep(ctx, scrubPoll)
	}
	return context.Cause(ctx)
}
