package cluster

import (
	"context"
	"encoding/json"
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/hashicorp/raft"

	"example.com/belfry/cluster/transport"
)

const (
	methodSeats = "seats"
	// seatsTimeout bounds asking the other members.
	seatsTimeout = 500 * time.Millisecond
)

// seats are the groups in which a server votes, with its address, as one node has them in
// its logs.
type seats map[string]raft.ServerAddress

func (n *Node) seatsOf(id raft.ServerID) seats {
	s := seats{}
	for _, g := range n.all() {
		for _, x := range g.servers() {
			if x.ID == id && x.Suffrage == raft.Voter {
				s[g.name] = x.Address
			}
		}
	}
	return s
}

func (n *Node) serveSeats(_ context.Context, _ string, body []byte) ([]byte, error) {
	return json.Marshal(n.seatsOf(raft.ServerID(body)))
}

// hasSeat reports whether this node votes in the group, at the address that it has now. Only
// the addresses of the first group are dialled.
func (g *Group) hasSeat() bool {
	s, ok := g.server(g.n.o.NodeID)
	return ok && s.ID == g.self && s.Suffrage == raft.Voter && (g != g.first || string(s.Address) == g.n.trans.Addr())
}

// seated returns nil when this node votes in every group, and every live voter has that, and
// the node's address, in its log. The node's own log does not show it: raft refuses to vote
// for a server that it does not know as a voter, and a node that starts dials the addresses
// in its log. The others are asked only until they have agreed once.
//
// INV cluster-ready-is-seated: the loss or move of any one node finds a node that is ready counted in.
func (n *Node) seated(ctx context.Context) error {
	own := n.seatsOf(n.self)
	var unsure []*Group
	for _, g := range n.all() {
		if _, ok := own[g.name]; !ok {
			return fmt.Errorf("this node has no vote in group %s yet", g.name)
		}
		if !g.seated.Load() {
			unsure = append(unsure, g)
		}
	}
	if len(unsure) == 0 {
		return nil
	}
	ctx, cancel := context.WithTimeout(ctx, seatsTimeout)
	defer cancel()
	if first := n.groups[0]; !first.seated.Load() && !n.answersAt(ctx, string(own[first.name])) {
		return fmt.Errorf("the cluster still has this node at its former address; if that lasts, the leader cannot reach it at %s: check --peer-advertise", n.trans.Addr())
	}
	servers := n.groups[0].servers()
	errs := make([]error, len(servers))
	var wg sync.WaitGroup
	for i, s := range servers {
		if s.ID != n.self {
			wg.Go(func() { errs[i] = n.agrees(ctx, s.ID, own, unsure) })
		}
	}
	wg.Wait()
	for _, err := range errs {
		if err != nil {
			return err
		}
	}
	for _, g := range unsure {
		g.seated.Store(true)
	}
	return nil
}

// answersAt reports whether an address leads to this node, be it another name of its own.
func (n *Node) answersAt(ctx context.Context, addr string) bool {
	if addr == n.trans.Addr() || isAway(raft.ServerAddress(addr)) {
		return addr == n.trans.Addr()
	}
	who, err := n.trans.QueryAddr(ctx, addr, methodPing, nil)
	return err == nil && string(who) == string(n.self)
}

// agrees returns nil when a server has the seats of this node in those groups in which it
// votes itself. One that is down gets them before it is ready again.
func (n *Node) agrees(ctx context.Context, id raft.ServerID, own seats, groups []*Group) error {
	groups = slices.DeleteFunc(slices.Clone(groups), func(g *Group) bool { return !votes(g.servers(), id) })
	if len(groups) == 0 {
		return nil
	}
	var theirs seats
	reply, err := n.trans.Query(ctx, nodeOf(id), methodSeats, []byte(n.self))
	if err == nil {
		err = json.Unmarshal(reply, &theirs)
	}
	switch {
	case err == nil:
	case transport.UnknownMethod(err), n.isDown(nodeOf(id)): // an older build cannot say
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
func (n *Node) isDown(nodeID string) bool {
	members := n.Members()
	return slices.ContainsFunc(members, func(m Member) bool { return m.Leader && m.Live }) &&
		slices.ContainsFunc(members, func(m Member) bool { return m.NodeID == nodeID && !m.Live })
}
