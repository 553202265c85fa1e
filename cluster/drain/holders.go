package drain

import (
	"context"
	"encoding/json"
	"time"

	"example.com/belfry/cluster"
	"example.com/belfry/dispatch/partition"
)

const (
	// MethodHolding is the peer method that returns a node's partition.Holding.
	MethodHolding = "partitions.holding"
	// MaxPatience is how long after its start a request may delay the move of its partition, and so the other
	// destinations in that partition.
	MaxPatience = 5 * time.Second
)

type holders struct {
	cluster *cluster.Node
	own     func() partition.Holding
}

// ServeHolders registers the peer call that reports this node's unfinished deliveries to the leader. It returns
// the client with which this node asks the others when it leads. own is dispatch.Dispatcher.Holding; patience is
// capped at MaxPatience.
func ServeHolders(c *cluster.Node, own func(time.Duration) partition.Holding, patience time.Duration) partition.Holders {
	h := holders{c, func() partition.Holding { return own(min(patience, MaxPatience)) }}
	c.Handle(MethodHolding, func(context.Context, string, []byte) ([]byte, error) { return json.Marshal(h.own()) })
	return h
}

// Holding implements partition.Holders.
func (h holders) Holding(ctx context.Context, nodeID string) (holding partition.Holding, err error) {
	if nodeID == h.cluster.NodeID() {
		return h.own(), nil
	}
	reply, err := h.cluster.Caller().Call(ctx, nodeID, MethodHolding, nil)
	if err == nil {
		err = json.Unmarshal(reply, &holding)
	}
	return holding, err
}
