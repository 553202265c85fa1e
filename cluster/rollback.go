package cluster

import (
	"context"
	"errors"
	"maps"
	"math/rand/v2"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/hashicorp/go-hclog"
	"github.com/hashicorp/raft"

	"example.com/belfry/cluster/internal/watermark"
	"example.com/belfry/fsm/datafile"
	"example.com/belfry/fsm/job"
)

const (
	// verifyPause is the wait between two rounds of asking the other voters.
	verifyPause = 100 * time.Millisecond
	// verifyGrace is how long a node waits for the missing replies once those who replied
	// could elect a leader with it.
	verifyGrace = time.Second
	// generationInterval is how often a running node starts a new generation.
	generationInterval = time.Minute
)

// ErrPutBack is what Run returns when the data of this node were restored to a time at
// which it was the whole cluster. It has elected itself since, in a term that the others
// may have used too, so its log cannot be repaired.
var ErrPutBack = errors.New("the data directory of this node is older than its cluster, probably because its machine or disk was restored from a snapshot: " +
	datafile.AdviceRejoin)

// rollbackGuard detects that this node's data directory was rolled back, as when its machine
// is restored from a snapshot, and keeps the node out of elections until that is safe. Such a
// node has lost entries that it acknowledged, and could elect a leader that lacks them too.
//
// Only other nodes can tell. So a leader records how far a follower's log is before that
// counts towards a commit, and shares it with everybody; a node that starts asks the others.
//
// INV cluster-memory-told-first: a node accepts entries from, and votes for, only servers that have
// said what they know of it.
//
// INV cluster-memory-complete-logs: it votes only for logs that have everything that its own ever
// had, and stands for election only when its own has it again.
//
// INV cluster-memory-level-first: it does neither before it has caught up with a leader, or every
// voter has answered; if nothing suggests a loss, some answers may be missing.
type rollbackGuard struct {
	log       hclog.Logger
	timeout   time.Duration // of a call
	peers     *peerClient
	tasks     *tasks
	logs      func() []*logTracker // of the open groups, in order
	address   func(raft.Server) string
	ownReport func() nodeReport

	started atomic.Bool
	empty   bool          // the node had no data when it was opened
	wake    chan struct{} // has a value when a server has replied

	mu sync.Mutex
	// generation is a number and a random part, by which others can tell this node from an
	// earlier copy of itself. lostGeneration is the latest that they knew and it did not.
	generation, lostGeneration watermark.Position

	replied      map[raft.ServerID]bool
	witnesses    map[raft.ServerID]bool        // know a later state of this node; voters are dropped
	required     map[string]watermark.Position // how far its log was, by group, where it is shorter now
	terms        map[string]uint64             // the highest that others have, by group
	votedUpTo    map[string]uint64             // the last term in which it may have voted, by group
	rolledBack   bool                          // it has lost something that it had acknowledged
	verified     bool                          // INV cluster-memory-level-first, for all groups
	soleVoter    bool                          // it was the only voter at its start, or when it was verified
	quorumSince  time.Time                     // since when those who replied could elect a leader
	waitingSince time.Time                     // for the missing replies
	waitLogged   bool
}

// logSummary is the watermarks of one server in a peer message.
type logSummary struct {
	Generation watermark.Position            `json:"life,omitzero"`
	Logs       map[string]watermark.Position `json:"logs,omitempty"` // by group
	// Terms are those of the node that replies, by group.
	Terms map[string]uint64 `json:"terms,omitempty"`
}

// start is called when the groups are open. It asks the other voters in the background.
// Raft and the peer port run by then, and may be calling mayElect and ownSummary.
func (r *rollbackGuard) start(empty bool) {
	generation := r.logs()[0].marks.Get(watermark.Generation, r.peers.self)
	alone := len(r.otherVoters()) == 0
	r.mu.Lock()
	r.soleVoter = alone && !empty // a server may reply before run's first round
	r.replied, r.required, r.terms, r.votedUpTo = map[raft.ServerID]bool{}, map[string]watermark.Position{}, map[string]uint64{}, map[string]uint64{}
	r.witnesses = map[raft.ServerID]bool{}
	r.wake = make(chan struct{}, 1)
	r.empty, r.verified, r.generation = empty, empty, generation
	r.mu.Unlock()
	r.nextGeneration()
	r.started.Store(true)
	r.tasks.spawn(func() { r.run(r.tasks.ctx) })
}

func (r *rollbackGuard) otherVoters() []raft.Server {
	return without(votersIn(r.logs()[0].group.servers()), r.peers.self)
}

// summaryOf returns what this node has recorded of another server.
func (r *rollbackGuard) summaryOf(id raft.ServerID) logSummary {
	logs := r.logs()
	s := logSummary{Generation: logs[0].marks.Get(watermark.Generation, id), Logs: map[string]watermark.Position{}}
	for _, t := range logs {
		if p := t.marks.Get(watermark.Log, id); p.Term > 0 {
			s.Logs[t.group.Name()] = p
		}
	}
	return s
}

// ownSummary returns what this node tells the others about itself.
func (r *rollbackGuard) ownSummary() logSummary {
	r.mu.Lock()
	s := logSummary{Generation: r.generation, Logs: map[string]watermark.Position{}}
	r.mu.Unlock()
	for _, t := range r.logs() {
		s.Logs[t.group.Name()] = t.reached()
	}
	return s
}

// record raises the watermarks of another server.
func (r *rollbackGuard) record(id raft.ServerID, s logSummary) {
	if id == r.peers.self {
		return
	}
	logs := r.logs()
	// INV cluster-memory-first-generation: a second generation with the same number is that of a
	// restored copy. The first one is the proof of that, and must outlast replies that get lost.
	if s.Generation.Term > logs[0].marks.Get(watermark.Generation, id).Term {
		logs[0].record(watermark.Generation, id, s.Generation)
	}
	for _, t := range logs {
		t.record(watermark.Log, id, s.Logs[t.group.Name()])
	}
}

// check compares this node's data with what another server knows of it. s is nil if that
// server records nothing.
func (r *rollbackGuard) check(from raft.ServerID, s *logSummary) {
	if !r.started.Load() {
		return
	}
	if s == nil {
		s = &logSummary{}
	}
	have := map[string]watermark.Position{}
	for _, t := range r.logs() {
		have[t.group.Name()] = t.reached() // read after the reply, so it covers everything that the reply can mean
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	// Two generations with the same number belong to a node and to a restored copy of it.
	older := s.Generation.Term >= r.generation.Term && s.Generation != r.generation
	lost := older && r.lostGeneration.Before(s.Generation)
	if lost {
		r.lostGeneration = s.Generation
	}
	for group, p := range s.Logs {
		if have[group].Before(p) { // also in a group that was added after the time of the rollback
			older, lost = true, lost || r.required[group].Before(p)
			r.required[group] = watermark.Max(r.required[group], p)
		}
	}
	if older {
		r.witnesses[from] = true
	}
	for group, term := range s.Terms {
		r.terms[group] = max(r.terms[group], term)
	}
	if lost && !r.rolledBack {
		r.log.Warn("the data of this node was rolled back, probably because its machine or disk was restored from a snapshot: it fetches the missing entries from the other nodes, and until then votes only for nodes that have them",
			"told by", nodeOf(from))
		r.rolledBack = true
		if r.soleVoter {
			r.tasks.fail(ErrPutBack)
			return
		}
		if r.verified { // the machine was restored with the process running
			r.verified, r.replied = false, map[raft.ServerID]bool{}
			for _, t := range r.logs() {
				t.group.catchUpAgain()
			}
		}
	}
	if !r.replied[from] {
		r.replied[from] = true
		job.Offer(r.wake, struct{}{})
	}
}

// heardFrom reports whether a server has said what it knows of this one.
func (r *rollbackGuard) heardFrom(id raft.ServerID) bool {
	if !r.started.Load() { // raft starts first
		return false
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.empty && !r.rolledBack || r.replied[id]
}

// mayDeny reports whether this node, as the leader, may tell a server that it is not a member. It asks
// the server at addr what it knows of this node, unless that has replied already.
//
// INV cluster-asks-before-denial: it may not once any server outside its voters knows a later state of this
// node. Restored machines that once were a quorum elect a leader whose member list lacks those who joined
// later, and as its term and generation rise, those who are asked late cannot tell any more.
func (r *rollbackGuard) mayDeny(id raft.ServerID, addr string) bool {
	if !r.started.Load() {
		return false
	}
	r.mu.Lock()
	replied, outdated := r.replied[id], len(r.witnesses) > 0
	r.mu.Unlock()
	if !replied {
		r.ask(addr)
	}
	return replied && !outdated
}

// run asks the other voters until all have replied. Once the node is verified, it starts a new
// generation every generationInterval.
func (r *rollbackGuard) run(ctx context.Context) {
	generationStart := time.Now()
	for ctx.Err() == nil {
		others := r.otherVoters()
		voters := len(others) + 1
		r.mu.Lock()
		for _, s := range others { // this node knows them, so it will know of their removal
			delete(r.witnesses, s.ID)
		}
		missing := slices.DeleteFunc(others, func(s raft.Server) bool { return r.replied[s.ID] })
		r.mu.Unlock()
		for _, s := range missing {
			if addr := r.address(s); addr != "" {
				r.ask(addr)
			}
		}
		pause := verifyPause
		if r.verify(voters, missing) {
			if time.Since(generationStart) >= generationInterval {
				r.nextGeneration()
				generationStart = time.Now()
			}
			pause = time.Second
		}
		select {
		case <-time.After(pause):
		case <-r.wake:
		case <-ctx.Done():
		}
	}
}

// verify decides whether this node knows enough about its data to take part in elections;
// see INV cluster-memory-level-first.
func (r *rollbackGuard) verify(voters int, missing []raft.Server) bool {
	defer func() {
		r.mu.Lock()
		defer r.mu.Unlock()
		r.soleVoter = r.verified && voters == 1
	}()
	caughtUp := !slices.ContainsFunc(r.logs(), func(t *logTracker) bool { return !t.group.isCaughtUp() })
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.verified {
		return true
	}
	now := time.Now()
	if voters-len(missing) <= voters/2 {
		r.quorumSince = time.Time{}
	} else if r.quorumSince.IsZero() {
		r.quorumSince = now
	}
	switch {
	case caughtUp, len(missing) == 0:
	case !r.rolledBack && !r.quorumSince.IsZero() && now.Sub(r.quorumSince) >= verifyGrace:
	default:
		if r.waitingSince.IsZero() {
			r.waitingSince = now
		}
		if r.rolledBack && !r.waitLogged && now.Sub(r.waitingSince) >= searchWarnAfter {
			r.waitLogged = true
			var ids []string
			for _, s := range missing {
				ids = append(ids, nodeOf(s.ID))
			}
			r.log.Error("this node has lost entries that it had acknowledged, and the nodes that may have them are not responding: start them; "+
				"if they are permanently lost, "+datafile.AdviceRecover, "missing", strings.Join(ids, ", "))
		}
		return false
	}
	if r.rolledBack {
		maps.Copy(r.votedUpTo, r.terms)
	}
	r.verified, r.rolledBack, r.waitLogged, r.waitingSince = true, false, false, time.Time{}
	return true
}

// nextGeneration starts a new generation. It is on disk before another node learns of it.
func (r *rollbackGuard) nextGeneration() {
	first := r.logs()[0]
	r.mu.Lock()
	next := watermark.Position{Term: max(r.generation.Term, r.lostGeneration.Term) + 1, Index: rand.Uint64()} //nolint:gosec // no secret
	r.mu.Unlock()
	first.record(watermark.Generation, r.peers.self, next)
	if err := first.marks.Sync(); err != nil {
		first.log.Warn("cannot save the new generation of this node's data", "error", err)
		return
	}
	r.mu.Lock()
	r.generation = next
	r.mu.Unlock()
}

// ask reports to the node at addr, in the background, to learn what it knows of this one.
func (r *rollbackGuard) ask(addr string) {
	r.tasks.spawnOnce("rollback "+addr, func() {
		ctx, cancel := context.WithTimeout(r.tasks.ctx, r.timeout)
		defer cancel()
		a, err := r.peers.report(ctx, addr, r.ownReport())
		if err != nil {
			return
		}
		if a.ServerID != "" {
			r.check(raft.ServerID(a.ServerID), a.Yours)
		} else if id, err := r.peers.ping(ctx, addr); err == nil {
			// Release 0.1 records nothing. A member of it that was upgraded by mistake must still vote.
			r.check(id, nil)
		}
	})
}

// mayElect reports whether this node may vote in a group and term for a leader whose log ends
// at that term and index. If it may have voted in the term already, higher is the last such term.
func (r *rollbackGuard) mayElect(t *logTracker, term, lastTerm, lastIndex uint64) (ok bool, higher uint64) {
	group, own, caughtUp := t.group.Name(), t.reached(), t.group.isCaughtUp()
	r.mu.Lock()
	defer r.mu.Unlock()
	if !r.verified && !caughtUp {
		return false, 0
	}
	if voted := r.votedUpTo[group]; !caughtUp && term <= voted {
		return false, voted
	}
	if required := r.required[group]; own.Before(required) {
		return !watermark.Position{Term: lastTerm, Index: lastIndex}.Before(required), 0
	}
	delete(r.required, group)
	return true, 0
}
