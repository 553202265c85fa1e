package cluster

import (
	"context"
	"errors"
	"time"

	"github.com/hashicorp/raft"

	"example.com/belfry/fsm/model"
)

// transfer makes the voter that has most of the log the leader of the group.
//
// It follows section 3.10 of the Raft thesis: proposals wait, the follower gets the whole
// log, and is told to start an election at once. Raft's own transfer can block forever
// when a follower does not answer, and then refuses every change whenever this node
// leads again; it also picks followers that cannot win because they lack entries. Not
// needed once both are fixed (hashicorp/raft issue 696, pull request 581).
//
// INV cluster-transfer-bounded: a transfer ends after twice the election timeout and its round
// trips at most, and if it fails this node keeps leading.
//
//mutant:transfer-by-raft
func (g *Group) transfer() error { return g.transferTo(g.otherVoters) }

// transferTo is transfer to one of these voters.
func (g *Group) transferTo(voters func() []raft.Server) error {
	term := g.raft.CurrentTerm()
	if !g.IsLeader() {
		return errNotLeader
	}
	if len(g.otherVoters()) == 0 {
		return model.Errorf(model.CodeConflict, "there is no other voter to transfer leadership to")
	}
	open, mine := g.gate.close()
	if !mine {
		return unavailable("another leadership transfer of this group is in progress")
	}
	defer open()
	leads := func() bool { return g.raft.State() == raft.Leader && g.raft.CurrentTerm() == term }
	target, err := g.target(voters, term, leads)
	if err != nil {
		return err
	}
	req := &raft.TimeoutNowRequest{RPCHeader: g.rpcHeader()}
	if err := g.trans.TimeoutNow(target.ID, target.Address, req, &raft.TimeoutNowResponse{}); err != nil {
		return errNotLeader.WithCause(err)
	}
	giveUp := time.After(g.n.o.ElectionTimeout)
	for {
		changed := g.LeaderChanged()
		if !leads() {
			return nil
		}
		select {
		case <-changed:
		case <-giveUp:
			return errNotLeader.WithCause(errors.New("the transfer target did not become leader in time"))
		case <-g.n.tasks.ctx.Done():
			return errStopping
		}
	}
}

// rpcHeader identifies this node in raft requests.
func (g *Group) rpcHeader() raft.RPCHeader {
	return raft.RPCHeader{ProtocolVersion: raft.ProtocolVersionMax, ID: []byte(g.self), Addr: g.trans.EncodePeer(g.self, g.trans.LocalAddr())}
}

func (g *Group) otherVoters() []raft.Server { return without(votersIn(g.servers()), g.self) }

// target waits until a voter has the whole log, for an election timeout and two round trips
// at most.
//
// INV cluster-transfer-with-term: the target must have the first entry of the term. Raft appends it
// after it has announced this node as the leader; until then a voter that lacks it seems
// to have the whole log, but would not be elected.
//
// INV cluster-transfer-after-answers: the proposals that have passed the gate are answered first, within
// the same time. One that raft has not stored or committed yet would end with an unknown outcome.
func (g *Group) target(voters func() []raft.Server, term uint64, leads func() bool) (raft.Server, error) {
	ctx, cancel := context.WithTimeout(g.n.tasks.ctx, g.n.o.ElectionTimeout+2*g.n.trips.toQuorum(g.otherVoters()))
	defer cancel()
	//mutant:target-without-the-term
	if err := g.passBarrier(ctx, term); err != nil {
		return raft.Server{}, err
	}
	g.gate.awaitEmpty(ctx)
	for {
		best, index, changed := g.acks.furthest(term, voters())
		switch {
		case !leads():
			return raft.Server{}, errNotLeader
		case index > 0 && index >= g.raft.LastIndex():
			return best, nil
		}
		select {
		case <-changed:
		case <-ctx.Done():
			if g.n.tasks.ctx.Err() != nil {
				return raft.Server{}, errStopping
			}
			return raft.Server{}, errNotLeader.WithCause(errors.New("no other node has the whole log"))
		}
	}
}
