package cluster

import (
	"context"
	"errors"
	"time"

	"example.com/belfry/cluster/transport"
	"example.com/belfry/fsm/datafile"
	"example.com/belfry/fsm/job"
	"example.com/belfry/fsm/model"
)

// duplicateInterval is how often a node checks whether another process runs with its identity.
const duplicateInterval = 2 * time.Second

// errDisabled ends what Run does when the node has been disabled.
var errDisabled = errors.New("this node has stopped participating in its cluster")

// identityCheck disables a node whose data directory belongs to another node, or is a copy
// that runs beside its original.
//
// INV cluster-disabled-is-silent: a disabled process sends no reports, and answers neither reports
// nor pings. The members would take its address for the original's new one.
type identityCheck struct {
	o      Options
	peers  *peerClient
	groups *groupSet
}

// atStart runs both checks once.
func (c *identityCheck) atStart(ctx context.Context) {
	for _, s := range c.groups.all()[0].servers() {
		if s.ID != c.peers.self && incarnationOf(s.ID) == incarnationOf(c.peers.self) && c.o.Incarnation == "" { // names given by Options need not be unique
			c.disable(model.Errorf(model.CodeConflict, "the data directory belongs to node %s, but this node was started with --node-id %s: start it with --node-id %[1]s. To add a new node instead, stop this one, %[3]s", nodeOf(s.ID), c.o.NodeID, datafile.AdviceRejoin))
			return
		}
	}
	ctx, cancel := context.WithTimeout(ctx, c.o.HeartbeatTimeout) // it starts no election earlier
	defer cancel()
	c.findDuplicate(ctx)
}

// findDuplicate asks for the identity of whoever listens at the addresses where members call
// this node. A copy of a data directory that runs beside its original would vote twice
// and deliver everything twice. The process that members do not reach is disabled.
func (c *identityCheck) findDuplicate(ctx context.Context) {
	addrs := []string{c.peers.addr()}
	if s, ok := c.groups.all()[0].server(c.o.NodeID); ok && s.ID == c.peers.self && string(s.Address) != addrs[0] {
		addrs = append(addrs, string(s.Address))
	}
	for _, addr := range addrs {
		if a, err := c.peers.status(ctx, addr, ""); err == nil && a.ServerID == string(c.peers.self) && a.Run != c.peers.run && !a.Disabled {
			c.disable(model.Errorf(model.CodeConflict, "another process is running as node %s at %s, on a copy of this data directory: stop this one. To add it as a new node, give it a different --node-id, %s", c.o.NodeID, addr, datafile.AdviceRejoin))
			return
		}
	}
}

// watch looks for a duplicate until ctx ends or the node is disabled.
func (c *identityCheck) watch(ctx context.Context, cancel context.CancelCauseFunc) {
	for !c.isDisabled() {
		if !job.Sleep(ctx, duplicateInterval) {
			return
		}
		c.findDuplicate(ctx)
	}
	cancel(errDisabled)
}

// disable stops this node's raft groups. The process stays up, and its readiness says
// why.
func (c *identityCheck) disable(why *model.Error) {
	c.peers.disabled.Store(why)
	c.o.Logger.Error("this node has stopped participating in its cluster", "reason", why.Error())
	for _, g := range c.groups.final() {
		if err := g.stop(); err != nil {
			c.o.Logger.Error("a raft group could not be stopped", "group", g.name, "error", err)
		}
	}
}

// unlessDisabled returns a handler that refuses calls once the node is disabled.
func (c *identityCheck) unlessDisabled(h transport.Handler) transport.Handler {
	return func(ctx context.Context, from string, body []byte) ([]byte, error) {
		if why := c.peers.disabled.Load(); why != nil {
			return nil, why
		}
		return h(ctx, from, body)
	}
}

func (c *identityCheck) isDisabled() bool { return c.peers.disabled.Load() != nil }
