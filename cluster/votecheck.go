package cluster

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/hashicorp/raft"
)

const (
	methodVotes = "seats"
	// voteCheckTimeout bounds asking the other members.
	voteCheckTimeout = 500 * time.Millisecond
)

// voteCheck confirms that the other members count this node as a voter.
type voteCheck struct {
	peers   *peerClient
	groups  *groupSet
	members func() []Member
}

// voterAddresses has the address of a server for each group in which it votes, according to
// the logs of one node.
type voterAddresses map[string]raft.ServerAddress

func (c *voteCheck) addressesOf(id raft.ServerID) voterAddresses {
	s := voterAddresses{}
	for _, g := range c.groups.all() {
		if x, ok := serverIn(g.servers(), id); ok && x.Suffrage == raft.Voter {
			s[g.name] = x.Address
		}
	}
	return s
}

func (c *voteCheck) serve(_ context.Context, _ string, body []byte) ([]byte, error) {
	return json.Marshal(c.addressesOf(raft.ServerID(body)))
}

// votesAtOwnAddress reports whether this node votes in the group, at the address that it has now. Only
// the addresses of the first group are dialled.
func (g *Group) votesAtOwnAddress() bool {
	s, ok := g.server(g.n.o.NodeID)
	return ok && s.ID == g.self && s.Suffrage == raft.Voter && (g != g.first || string(s.Address) == g.n.trans.Addr())
}

// confirm returns nil when this node votes in every group, and every live voter has that, and
// the node's address, in its log. The node's own log does not show it: raft refuses to vote
// for a server that it does not know as a voter, and a node that starts dials the addresses
// in its log. The others are asked only until they have agreed once.
//
// INV cluster-ready-is-seated: a ready node still counts as a voter after any one node is lost or moves.
func (c *voteCheck) confirm(ctx context.Context) error {
	own := c.addressesOf(c.peers.self)
	first := c.groups.all()[0]
	var unconfirmed []*Group
	for _, g := range c.groups.all() {
		if _, ok := own[g.name]; !ok {
			return fmt.Errorf("this node has no vote in group %s yet", g.name)
		}
		if !g.voteConfirmed.Load() {
			unconfirmed = append(unconfirmed, g)
		}
	}
	if len(unconfirmed) == 0 {
		return nil
	}
	ctx, cancel := context.WithTimeout(ctx, voteCheckTimeout)
	defer cancel()
	if !first.voteConfirmed.Load() && !c.answersAt(ctx, string(own[first.name])) {
		return fmt.Errorf("the cluster still lists this node at its previous address; if this persists, the leader cannot reach it at %s: check --peer-advertise", c.peers.addr())
	}
	servers := first.servers()
	errs := make([]error, len(servers))
	var wg sync.WaitGroup
	for i, s := range servers {
		if s.ID != c.peers.self {
			wg.Go(func() { errs[i] = c.agrees(ctx, s.ID, own, unconfirmed) })
		}
	}
	wg.Wait()
	if err := cmp.Or(errs...); err != nil {
		return err
	}
	for _, g := range unconfirmed {
		g.voteConfirmed.Store(true)
	}
	return nil
}

// answersAt reports whether an address leads to this node, be it another name of its own.
func (c *voteCheck) answersAt(ctx context.Context, addr string) bool {
	if addr == c.peers.addr() || isPlaceholder(raft.ServerAddress(addr)) {
		return addr == c.peers.addr()
	}
	id, err := c.peers.ping(ctx, addr)
	return err == nil && id == c.peers.self
}

// agrees returns nil when a server counts this node as a voter in the groups in which it
// votes itself. One that is down learns it before it is ready again.
func (c *voteCheck) agrees(ctx context.Context, id raft.ServerID, own voterAddresses, groups []*Group) error {
	groups = slices.DeleteFunc(slices.Clone(groups), func(g *Group) bool { return !votes(g.servers(), id) })
	if len(groups) == 0 {
		return nil
	}
	var theirs voterAddresses
	reply, err := c.peers.trans.Query(ctx, nodeOf(id), methodVotes, []byte(c.peers.self))
	if err == nil {
		err = json.Unmarshal(reply, &theirs)
	}
	switch {
	case err == nil:
	case c.isDown(nodeOf(id)):
		return nil
	default:
		return fmt.Errorf("node %s has not confirmed the vote and address of this node yet: %s", nodeOf(id), reason(err))
	}
	for _, g := range groups {
		if addr, ok := theirs[g.name]; !ok || g == g.first && addr != own[g.name] {
			return fmt.Errorf("node %s does not have the vote and address of this node in group %s yet", nodeOf(id), g.name)
		}
	}
	return nil
}

// isDown reports whether the leader hears this node and not the one named.
func (c *voteCheck) isDown(nodeID string) bool {
	return slices.ContainsFunc(c.members(), func(m Member) bool { return m.NodeID == nodeID && m.Down() })
}
