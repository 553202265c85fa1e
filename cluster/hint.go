package cluster

import (
	"slices"
	"sync"
	"time"

	"github.com/hashicorp/raft"

	"example.com/belfry/fsm/job"
)

const (
	// hintTries is how often a follower that does not have the entry yet is told that
	// it is committed; hintPause is the wait between two attempts.
	hintTries = 4
	hintPause = 5 * time.Millisecond
	// hintSpacing is how long after a follower of an event group has learnt of a commit
	// it is told of the next, unless it waits for it. Under load entries tell it sooner.
	hintSpacing = 3 * time.Millisecond
	// lazyHintSpacing replaces hintSpacing while GroupSpec.CanWait is true for every commit that the
	// follower has not learnt of.
	lazyHintSpacing = 25 * time.Millisecond
	// hintWorth is the usual write time of a log from which hintIn pays.
	hintWorth = time.Millisecond
)

// hints send followers the commit index as soon as the leader knows it. Raft sends it
// with the next entry or after CommitTimeout, which would delay a node that waits for
// its own write. Not needed once raft sends it at once; hashicorp/raft issue 28
// explains why it does not.
//
// A hint is an AppendEntries without entries, which the leader may send at any
// time: it names a committed entry as the one before, so a follower that does
// not have that very entry refuses it.
//
// INV cluster-hint-of-own-term: a hint carries a term that this node led when it knew that the
// entry was committed.
type hints struct {
	g *Group

	mu     sync.Mutex
	last   hint
	urgent uint64 // the index of the last command that cannot wait; see GroupSpec.CanWait
	to     map[raft.ServerID]*hinted
}

// hinted is what the leader knows of a follower.
type hinted struct {
	knows  uint64        // a commit index
	since  time.Time     // when it learnt of it
	wanted uint64        // it waits for this index
	hurry  chan struct{} // wanted or urgent has changed
	busy   bool          // a goroutine is sending to it
}

func (f *hinted) wake() { job.Offer(f.hurry, struct{}{}) }

type hint struct {
	leading     uint64 // term of the leader
	index, term uint64 // the committed entry
}

func newHints(g *Group) *hints { return &hints{g: g, to: map[raft.ServerID]*hinted{}} }

// committed records that some commands are committed, and tells the followers if
// this node leads. It does not block.
func (h *hints) committed(commands []*raft.Log) {
	if !h.g.started.Load() {
		return
	}
	// A node that led between two looks at the same term led that term: raft
	// leaves the state of a leader before it takes a newer term.
	leading := h.g.raft.CurrentTerm()
	if h.g.raft.State() != raft.Leader || h.g.raft.CurrentTerm() != leading {
		return
	}
	last, canWait := commands[len(commands)-1], h.g.spec.CanWait
	h.mu.Lock()
	if last.Index > h.last.index || leading > h.last.leading {
		h.last = hint{leading, last.Index, last.Term}
	}
	if canWait == nil || slices.ContainsFunc(commands, func(l *raft.Log) bool { return !canWait(l.Data) }) {
		for _, f := range h.to {
			if f.busy && f.knows >= h.urgent {
				f.wake()
			}
		}
		h.urgent = last.Index
	}
	h.mu.Unlock()
	h.tell("", 0)
}

// tell sends every follower the last known commit index, unless a goroutine is
// already doing so. The node named, if any, waits for the index given.
func (h *hints) tell(waiting string, index uint64) {
	servers := h.g.servers()
	h.mu.Lock()
	if len(h.to) >= len(servers) { // one has left
		clear(h.to)
	}
	var start []func()
	for _, s := range servers {
		if s.ID == h.g.self {
			continue
		}
		f := h.to[s.ID]
		if f == nil {
			f = &hinted{hurry: make(chan struct{}, 1)}
			h.to[s.ID] = f
		}
		if index > f.wanted && nodeOf(s.ID) == waiting {
			f.wanted = index
			f.wake()
		}
		if !f.busy && f.knows < h.last.index {
			f.busy, start = true, append(start, func() { h.run(s, f) })
		}
	}
	h.mu.Unlock()
	for _, run := range start {
		h.g.n.tasks.spawn(run)
	}
}

// learnt records that a follower has accepted a request with a commit index.
func (h *hints) learnt(id raft.ServerID, index uint64) {
	h.mu.Lock()
	defer h.mu.Unlock()
	if f := h.to[id]; f != nil && index > f.knows {
		f.knows, f.since = index, time.Now()
	}
}

// next returns the hint for a follower and how long that can wait. It reports false
// when the follower has the last one, or the last one is done with.
func (h *hints) next(f *hinted, done hint) (x hint, wait time.Duration, ok bool) {
	h.mu.Lock()
	defer h.mu.Unlock()
	if f.wanted <= f.knows && h.g != h.g.first {
		wait = hintSpacing - time.Since(f.since)
		if f.knows >= h.urgent {
			wait += lazyHintSpacing - hintSpacing
		}
	}
	f.busy = f.knows < h.last.index && h.last != done
	return h.last, wait, f.busy
}

// run sends hints to one follower until it has the last one.
func (h *hints) run(s raft.Server, f *hinted) {
	var done hint // told, or given up
	for tries := 0; h.g.n.tasks.ctx.Err() == nil; {
		x, wait, ok := h.next(f, done)
		if !ok {
			return
		}
		if wait > 0 {
			select {
			case <-time.After(wait):
			case <-f.hurry:
			}
			continue
		}
		if h.g.stoppedLeading(x.leading) {
			done, tries = x, 0
			continue
		}
		known, err := h.send(s, x)
		if known {
			h.learnt(s.ID, x.index)
		} else {
			job.Sleep(h.g.n.tasks.ctx, hintPause)
		}
		if tries++; known || err != nil || tries >= hintTries {
			done, tries = x, 0
		}
	}
}

func (h *hints) send(s raft.Server, x hint) (known bool, err error) {
	resp := raft.AppendEntriesResponse{}
	err = h.g.trans.AppendEntries(s.ID, s.Address, &raft.AppendEntriesRequest{
		RPCHeader:    h.g.rpcHeader(),
		Term:         x.leading,
		PrevLogEntry: x.index, PrevLogTerm: x.term, LeaderCommitIndex: x.index,
	}, &resp)
	// A follower in a newer term needs no hints of this leader.
	return resp.Success || resp.Term > x.leading, err
}

// hintIn returns the news of a commit in a request with entries as a request of its own, to be
// handled first; nil: there is none, or writes are fast. Raft would write the entries before it
// applies those that were committed earlier.
//
// INV cluster-hint-as-leader-sends: the leader could have sent that request itself. It commits
// nothing beyond the entry that it names as the one before, which raft compares with the log.
func (g *Group) hintIn(req *raft.AppendEntriesRequest) *raft.AppendEntriesRequest {
	committed := min(req.LeaderCommitIndex, req.PrevLogEntry)
	if len(req.Entries) == 0 || committed <= g.raft.CommitIndex() || g.writes.usual(time.Now()) < hintWorth {
		return nil
	}
	hint := *req
	hint.Entries, hint.LeaderCommitIndex = nil, committed
	return &hint
}
