package cluster

import (
	"context"
	"encoding/json"
	"sync/atomic"
	"time"

	"github.com/hashicorp/raft"

	"example.com/belfry/cluster/transport"
	"example.com/belfry/fsm/model"
)

const (
	methodStatus = "standing"
	// statusTimeout bounds one such call.
	statusTimeout = time.Second
)

// nodeStatus says who a node is and whether it belongs to a cluster.
type nodeStatus struct {
	ServerID string `json:"serverId"`
	Run      string `json:"run"` // random, of the process
	Member   bool   `json:"member"`
	Claim    string `json:"claim,omitempty"`    // see bootstrapper.claim
	Disabled bool   `json:"disabled,omitempty"` // see identityCheck
}

// statusRequest asks for a nodeStatus, and names the sender and its claim.
type statusRequest struct {
	ServerID string `json:"serverId"`
	Claim    string `json:"claim,omitempty"`
}

// peerClient calls nodes by address, which needs neither a leader nor a membership.
type peerClient struct {
	self  raft.ServerID
	run   string // random, of this process
	trans *transport.Transport
	// disabled is why this process may no longer act as its raft server, or nil.
	disabled atomic.Pointer[model.Error]
}

// addr returns the peer address of this node.
func (c *peerClient) addr() string { return c.trans.Addr() }

// ping returns the identity of the server at addr.
func (c *peerClient) ping(ctx context.Context, addr string) (raft.ServerID, error) {
	id, err := c.trans.QueryAddr(ctx, addr, methodPing, nil)
	return raft.ServerID(id), err
}

// report sends a report, unless this process is disabled: INV cluster-disabled-is-silent.
func (c *peerClient) report(ctx context.Context, addr string, r nodeReport) (reply reportReply, err error) {
	if why := c.disabled.Load(); why != nil {
		return reply, why
	}
	err = c.query(ctx, addr, methodReport, r, &reply)
	return reply, err
}

func (c *peerClient) status(ctx context.Context, addr, claim string) (s nodeStatus, err error) {
	ctx, cancel := context.WithTimeout(ctx, statusTimeout)
	defer cancel()
	err = c.query(ctx, addr, methodStatus, statusRequest{string(c.self), claim}, &s)
	return s, err
}

func (c *peerClient) query(ctx context.Context, addr, method string, request, reply any) error {
	b, err := c.trans.QueryAddr(ctx, addr, method, mustJSON(request))
	if err != nil {
		return err
	}
	return json.Unmarshal(b, reply)
}

// mustJSON encodes a peer message. Those hold strings and numbers, which always encode.
func mustJSON(message any) []byte {
	b, err := json.Marshal(message)
	if err != nil {
		panic(err)
	}
	return b
}
