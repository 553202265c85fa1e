package cluster

import (
	"context"
	"slices"
	"sync"
	"time"

	"github.com/hashicorp/raft"

	"example.com/belfry/fsm/job"
)

// ackTransport notes when followers last agreed that this node leads.
// raft.VerifyLeader counts answers that were already in flight when it was
// called, so a leader that was paused can be confirmed by followers that have
// elected another one since. Here an answer counts from the moment its request
// was sent. Not needed once VerifyLeader does the same.
type ackTransport struct {
	*raft.NetworkTransport

	acks  *acks
	g     *Group
	inbox *inbox
}

// appendRetry is the wait before entries are sent again after a failure.
const appendRetry = 250 * time.Millisecond

// AppendEntries sends heartbeats, and entries that are not pipelined. It retries
// the latter until they arrive or this node stops leading: raft doubles its wait
// after every failure, so a follower that is back after a few seconds would get
// nothing for another ten. Not needed once raft limits that wait as it does for
// heartbeats (hashicorp/raft pull request 494).
func (t *ackTransport) AppendEntries(id raft.ServerID, target raft.ServerAddress, args *raft.AppendEntriesRequest, resp *raft.AppendEntriesResponse) error {
	for {
		if t.suppress(id, target, args) {
			return errNotLeader
		}
		sent := time.Now()
		err := t.NetworkTransport.AppendEntries(id, target, args, resp)
		if err == nil {
			t.g.n.contacts.answered(id)
			if isHeartbeat(args) {
				t.g.n.trips.note(id, sent)
			}
			if resp.Success && resp.Term == args.Term {
				t.g.support.note(args.Term)
				t.acks.record(id, args.Term, sent)
				t.matched(id, args)
			} else if resp.Term == args.Term && !resp.NoRetryBackoff { // the follower cannot write its log
				resp.NoRetryBackoff = job.Sleep(t.g.n.tasks.ctx, appendRetry)
			}
			return nil
		}
		t.g.n.contacts.failed(id, err)
		//mutant:append-waits-double
		if isHeartbeat(args) || !job.Sleep(t.g.n.tasks.ctx, appendRetry) || !t.g.feeds(id, args.Term) {
			return err
		}
		*resp = raft.AppendEntriesResponse{}
	}
}

// awaitFollower waits until a server answers a heartbeat again, or this node stops replicating to it.
// A rejected heartbeat counts as an answer: raft learns of a newer term only from its next request.
func (t *ackTransport) awaitFollower(id raft.ServerID, target raft.ServerAddress, term uint64) {
	heartbeat := &raft.AppendEntriesRequest{RPCHeader: t.g.rpcHeader(), Term: term}
	for job.Sleep(t.g.n.tasks.ctx, appendRetry) && t.g.feeds(id, term) {
		if t.AppendEntries(id, target, heartbeat, &raft.AppendEntriesResponse{}) == nil {
			return
		}
	}
}

// isHeartbeat reports whether the request is one of raft's heartbeats, which are
// sent on a timer and need no retry.
func isHeartbeat(a *raft.AppendEntriesRequest) bool {
	return a.PrevLogEntry == 0 && a.PrevLogTerm == 0 && len(a.Entries) == 0 && a.LeaderCommitIndex == 0
}

// feeds reports whether this node leads in the term and replicates to the server.
func (g *Group) feeds(id raft.ServerID, term uint64) bool {
	return g.started.Load() && !g.deposed(term) && hasServer(g.servers(), id)
}

type ack struct {
	term uint64
	sent time.Time
}

// match is how much of the log of a term's leader a follower has.
type match struct{ term, index uint64 }

type acks struct {
	mu      sync.Mutex
	last    map[raft.ServerID]ack
	match   map[raft.ServerID]match
	changed chan struct{}
}

func newAcks() *acks {
	return &acks{last: map[raft.ServerID]ack{}, match: map[raft.ServerID]match{}, changed: make(chan struct{})}
}

func (a *acks) record(id raft.ServerID, term uint64, sent time.Time) {
	a.mu.Lock()
	defer a.mu.Unlock()
	if old := a.last[id]; term < old.term || term == old.term && !sent.After(old.sent) {
		return
	}
	a.last[id] = ack{term, sent}
	a.tell()
}

// tell wakes the waiters. The caller holds mu.
func (a *acks) tell() {
	close(a.changed)
	a.changed = make(chan struct{})
}

// matched records that a follower stored the entries of a request. A heartbeat
// says nothing about the log.
func (a *acks) matched(id raft.ServerID, req *raft.AppendEntriesRequest) {
	if isHeartbeat(req) {
		return
	}
	m := match{req.Term, req.PrevLogEntry + uint64(len(req.Entries))}
	a.mu.Lock()
	defer a.mu.Unlock()
	if old := a.match[id]; m.term > old.term || m.term == old.term && m.index > old.index {
		a.match[id] = m
		a.tell()
	}
}

// furthest returns the server that has most of the log in term, and its last index:
// 0 when none is known to have any of it. Among equals it is the one that answered
// last, as on an idle cluster a dead node has as much as the others. The channel
// closes when the result may have changed.
func (a *acks) furthest(term uint64, servers []raft.Server) (best raft.Server, index uint64, changed <-chan struct{}) {
	a.mu.Lock()
	defer a.mu.Unlock()
	for _, s := range servers {
		m := a.match[s.ID]
		if m.term != term || m.index < index || m.index == 0 {
			continue
		}
		//mutant:dead-target
		if m.index > index || a.last[s.ID].sent.After(a.last[best.ID].sent) {
			best, index = s, m.index
		}
	}
	return best, index, a.changed
}

// responding returns the servers that have acknowledged a request which this node sent in term, later
// than after.
func (a *acks) responding(term uint64, servers []raft.Server, after time.Time) []raft.Server {
	a.mu.Lock()
	defer a.mu.Unlock()
	return slices.DeleteFunc(slices.Clone(servers), func(s raft.Server) bool {
		return a.last[s.ID].term != term || !a.last[s.ID].sent.After(after)
	})
}

// since returns the latest moment at which a quorum of voters still followed
// self in term, and a channel that closes when that may have advanced. The zero
// time means never.
func (a *acks) since(term uint64, self raft.ServerID, servers []raft.Server) (time.Time, <-chan struct{}) {
	a.mu.Lock()
	defer a.mu.Unlock()
	var times []time.Time
	voters := 0
	for _, s := range servers {
		if s.Suffrage != raft.Voter {
			continue
		}
		voters++
		if s.ID == self {
			times = append(times, time.Now())
		} else if k, ok := a.last[s.ID]; ok && k.term == term {
			times = append(times, k.sent)
		}
	}
	need := voters/2 + 1
	if voters == 0 || len(times) < need {
		return time.Time{}, a.changed
	}
	slices.SortFunc(times, func(x, y time.Time) int { return y.Compare(x) })
	return times[need-1], a.changed
}

// pokeInterval is how often confirm requests heartbeats; raft sends them about as
// often by itself.
const pokeInterval = 50 * time.Millisecond

// confirm returns nil once a quorum has followed this node in term at a moment
// after the call. INV cluster-read-fresh-answers: it never counts an answer to an earlier question.
func (g *Group) confirm(ctx context.Context, term uint64) error {
	begin := time.Now()
	for {
		if g.raft.State() != raft.Leader || g.raft.CurrentTerm() != term {
			return errNotLeader
		}
		q, changed := g.acks.since(term, g.self, g.servers())
		if !q.Before(begin) {
			return nil
		}
		g.raft.VerifyLeader() // only to send heartbeats now; see ackTransport for its answer
		poke := time.After(pokeInterval)
		for waiting := true; waiting; {
			select {
			case <-changed:
				q, changed = g.acks.since(term, g.self, g.servers())
				waiting = q.Before(begin)
			case <-poke:
				waiting = false
			case <-ctx.Done():
				return errNoQuorum
			}
		}
	}
}

// quorumContact returns the latest moment at which a quorum followed this node in term.
func (g *Group) quorumContact(term uint64) time.Time {
	q, _ := g.acks.since(term, g.self, g.servers())
	return q
}
