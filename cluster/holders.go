package cluster

import (
	"context"
	"encoding/json"
	"time"
)

const (
	// MethodHolding is the peer method that returns a node's partition.Holding.
	MethodHolding = "partitions.holding"
	// MaxHoldingPatience is how long after its start a request may delay the move of its partition, and so the other
	// destinations in that partition.
	MaxHoldingPatience = 5 * time.Second
)

// Holders asks nodes, including this one, for their unfinished deliveries. H is partition.Holding,
// which travels as JSON.
type Holders[H any] struct {
	node *Node
	own  func() H
}

// ServeHolders registers the peer call that reports this node's unfinished deliveries to the leader. It returns
// the client with which this node asks the others when it leads. own is dispatch.Dispatcher.Holding; patience is
// capped at MaxHoldingPatience.
func ServeHolders[H any](c *Node, own func(time.Duration) H, patience time.Duration) Holders[H] {
	h := Holders[H]{c, func() H { return own(min(patience, MaxHoldingPatience)) }}
	c.Handle(MethodHolding, func(context.Context, string, []byte) ([]byte, error) { return json.Marshal(h.own()) })
	return h
}

// Holding implements partition.Holders.
func (h Holders[H]) Holding(ctx context.Context, nodeID string) (holding H, err error) {
	if nodeID == h.node.NodeID() {
		return h.own(), nil
	}
	reply, err := h.node.Caller().Call(ctx, nodeID, MethodHolding, nil)
	if err == nil {
		err = json.Unmarshal(reply, &holding)
	}
	return holding, err
}
