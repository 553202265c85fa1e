package cluster

import (
	"context"
	"encoding/binary"
	"errors"
	"sync"

	"github.com/hashicorp/raft"

	"example.com/belfry/fsm/model"
)

// Linearize returns once the local state has everything that was acknowledged on any
// node before the call. Concurrent callers share a round. Errors: CodeUnavailable when
// no leader is confirmed, or the local state does not catch up, within LeaderWait each
// or ctx.
func (g *Group) Linearize(ctx context.Context) error {
	index, err := g.reads.join(ctx, g.n)
	if err != nil {
		return err
	}
	if err := g.keepUp(ctx, index); err != nil {
		return unavailable("this node has not caught up with the leader in time").WithCause(err)
	}
	return nil
}

// read gets a read index from this node, if it leads, or from the leader.
func (g *Group) read(ctx context.Context) (index uint64, err error) {
	err = g.untilLeader(ctx, func() (err error) {
		if g.IsLeader() {
			index, err = g.leaderReads.join(ctx, g.n)
			return err
		}
		leader, err := g.otherLeader()
		if err != nil {
			return err
		}
		body := binary.BigEndian.AppendUint64(nil, g.AppliedIndex())
		// A read can be repeated, so there is no point in waiting for the old
		// leader when there is a new one.
		//mutant:read-awaits-old-leader
		ctx, cancel := g.untilSuccessor(ctx, leader, 0)
		defer cancel()
		reply, err := g.n.trans.Query(ctx, leader, methodRead+g.name, body)
		if err != nil {
			return unavailable("the leader did not respond").WithCause(err)
		}
		if len(reply) != 8 {
			return model.Errorf(model.CodeInternal, "the leader's response could not be read")
		}
		index = binary.BigEndian.Uint64(reply)
		return nil
	})
	return index, err
}

// leaderRead returns an index that covers everything acknowledged or read before the
// call, after confirming that no other leader had been elected by then. The first one of
// a term waits for a barrier in the log.
func (g *Group) leaderRead(ctx context.Context) (uint64, error) {
	term := g.raft.CurrentTerm()
	if g.raft.State() != raft.Leader {
		return 0, errNotLeader
	}
	//mutant:no-barrier
	if err := g.passBarrier(ctx, term); err != nil {
		return 0, err
	}
	//mutant:read-at-leaders-applied
	index, err := g.committed()
	if err != nil {
		return 0, err
	}
	//mutant:stale-leader-reads
	return index, g.confirm(ctx, term)
}

// lastCommand is the index of the last command up to an index of the log.
type lastCommand struct {
	mu          sync.Mutex
	upTo, index uint64
}

// committed returns the index of the last command that this node knows to be committed.
// On a leader that has passed the barrier of its term it covers everything that any node
// has applied.
//
// INV cluster-read-all-committed: the applied index of this node would not do. Followers may apply
// an entry before the leader does, and a read here must not miss what was read there.
func (g *Group) committed() (uint64, error) {
	applied, commit := g.AppliedIndex(), g.raft.CommitIndex()
	l := &g.lastCommand
	l.mu.Lock()
	defer l.mu.Unlock()
	known := max(applied, l.upTo)
	last := max(applied, l.index)
	for i := commit; i > known; i-- {
		// Entries of raft itself reach no state machine, so nobody could wait
		// until they are applied.
		var e raft.Log
		err := g.stores.Log.GetLog(i, &e)
		if errors.Is(err, raft.ErrLogNotFound) {
			break // INV cluster-mark-after-flush: it is covered by a snapshot, so it is applied
		}
		if err != nil {
			return 0, unavailable("the log could not be read").WithCause(err)
		}
		if e.Type == raft.LogCommand {
			last = i
			break
		}
	}
	if commit > l.upTo {
		l.upTo, l.index = commit, last
	}
	return last, nil
}

// serveRead returns a read index to a follower.
func (g *Group) serveRead(ctx context.Context, from string, body []byte) ([]byte, error) {
	if len(body) != 8 {
		return nil, model.Errorf(model.CodeInvalid, "the body of a read must be the applied index in 8 bytes")
	}
	index, err := g.leaderReads.join(ctx, g.n)
	if err != nil {
		return nil, err
	}
	// The index covers commands only: a removed node that has them all would count as caught up.
	if _, ok := g.server(from); !ok {
		return nil, unavailable("node " + from + " is not a member of group " + g.name)
	}
	if binary.BigEndian.Uint64(body) < index {
		g.hints.tell(from, index)
	}
	return binary.BigEndian.AppendUint64(nil, index), nil
}

// rounds lets concurrent callers share one round, which begins after the last of them
// has joined.
type rounds struct {
	run func(ctx context.Context) (uint64, error)

	mu      sync.Mutex
	next    *round
	running bool
}

type round struct {
	done  chan struct{}
	index uint64
	err   error
}

func (r *rounds) join(ctx context.Context, n *Node) (uint64, error) {
	r.mu.Lock()
	if r.next == nil {
		r.next = &round{done: make(chan struct{})}
	}
	my := r.next
	if !r.running {
		if r.running = n.tasks.spawn(func() { r.loop(n) }); !r.running {
			r.mu.Unlock()
			return 0, errStopping
		}
	}
	r.mu.Unlock()
	select {
	case <-my.done:
		return my.index, my.err
	case <-ctx.Done():
		return 0, errNoQuorum.WithCause(context.Cause(ctx))
	}
}

func (r *rounds) loop(n *Node) {
	for {
		r.mu.Lock()
		my := r.next
		r.next = nil
		if my == nil {
			r.running = false
			r.mu.Unlock()
			return
		}
		r.mu.Unlock()
		ctx, cancel := context.WithTimeout(n.tasks.ctx, n.o.LeaderWait)
		my.index, my.err = r.run(ctx)
		cancel()
		close(my.done)
	}
}
