package cluster

import (
	"context"

	"example.com/belfry/cluster/transport"
)

// otherLeader returns the leader to which this node, which does not lead, forwards requests.
func (g *Group) otherLeader() (nodeID string, err error) {
	leader, ok := g.Leader()
	if !ok || leader == g.n.o.NodeID {
		return "", errNoLeader
	}
	return leader, nil
}

// peerCall is Call or Query of the transport.
type peerCall func(ctx context.Context, nodeID, method string, body []byte) ([]byte, error)

// askLeader makes one attempt to have the leader handle a method: this node with serve, or another
// one through call.
func (g *Group) askLeader(ctx context.Context, call peerCall, method string, body []byte, serve transport.Handler) ([]byte, error) {
	if g.IsLeader() {
		return serve(ctx, g.n.o.NodeID, body)
	}
	leader, err := g.otherLeader()
	if err != nil {
		return nil, err
	}
	return call(ctx, leader, method, body)
}
