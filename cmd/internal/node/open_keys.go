package node

import (
	"context"
	"fmt"
	"time"

	"example.com/belfry/api"
	"example.com/belfry/dispatch/history/query"
	"example.com/belfry/fsm/datafile"
	"example.com/belfry/fsm/keyring"
)

// leaveTimeout bounds leaving a cluster whose secrets the node cannot decrypt.
const leaveTimeout = 10 * time.Second

// openKeys completes the key ring, now that the node can call its peers.
func (n *Node) openKeys(ctx context.Context) error {
	group := n.cluster.Group(groupConfig)
	if err := n.keys.Open(ctx, keyring.OpenOptions{
		Founder: n.founds, Peers: n.members.others, Leader: group.Leader, Caller: n.cluster.Caller(),
		Join: n.cfg.Join, Ask: n.cluster.AskAddress, Reloader: &n.reloader,
	}); err != nil {
		return err
	}
	if n.cfg.Dev {
		n.cluster.Handle(keyring.MethodDevKey, func(context.Context, string, []byte) ([]byte, error) { return n.keys.Ring().Bytes(), nil })
	}
	n.closers.add("membership", n.leaveIfKeysMismatch)
	n.run("master keys", func(ctx context.Context) error { return n.keys.Run(ctx, group.Linearize) })
	return nil
}

// leaveIfKeysMismatch takes a node out of a cluster that it has just joined with the wrong keys.
func (n *Node) leaveIfKeysMismatch(ctx context.Context) error {
	if !n.keys.MustLeave() {
		return nil
	}
	// The dispatcher has stopped. A node that is already a voter is drained first, and
	// would wait for the dispatcher for longer than leaveTimeout.
	n.waker.Attach(nil)
	ctx, cancel := context.WithTimeout(ctx, leaveTimeout)
	defer cancel()
	if err := n.cluster.Leave(ctx); err != nil {
		return fmt.Errorf("%w; remove this node from the cluster with \"belfry cluster remove %s\"", err, n.cfg.NodeID)
	}
	n.log.Error("this node has left the cluster; give it the cluster's master key file, " + datafile.AdviceRejoin)
	return nil
}

// serveMasterKeys makes what reports on the master keys of all nodes, and rotates them.
func (n *Node) serveMasterKeys() api.MasterKeys {
	rotator := keyring.Rotator{
		NodeID: n.cfg.NodeID, Keys: n.keys, Writer: n.writer, CatchUp: n.members.Linearize, Caller: n.cluster.Caller(), Peers: n.members.others, Now: n.cluster.Now,
	}
	n.cluster.Handle(keyring.MethodStatus, query.Answer(rotator.Status))
	return rotator
}
