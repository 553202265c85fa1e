package node

import (
	"context"
	"errors"
	"fmt"

	"example.com/belfry/dispatch/query"
	"example.com/belfry/fsm/model"
)

// openKeys tries the master key ring on the state that the node has by now, which
// may be that of a backup, and opens what works with it.
func (n *Node) openKeys(ctx context.Context) error {
	group := n.cluster.Group(groupConfig)
	k := n.keys
	if k.ring.Load() == nil { // --dev or --auto-tls
		_, err := n.store.Account(model.DefaultAccount)
		if err == nil && len(n.members.others()) == 0 {
			return fmt.Errorf("there is no %s %s, which is needed to decrypt the secrets of this node: put the master key file of the old cluster there", k.flag, k.path)
		}
		founder, foundErr := n.founds(ctx)
		if foundErr != nil {
			return foundErr
		}
		if !n.cfg.Dev && (!founder || err == nil) {
			return fmt.Errorf("there is no %s %s: copy it from another node of the cluster, where it is in the data directory or at --master-key-file", k.flag, k.path)
		}
		if err := devRing(ctx, k.path, founder && err != nil, func(ctx context.Context) ([]byte, error) {
			return fetchDevKey(ctx, n.cluster.Caller(), group.Leader)
		}); err != nil {
			return err
		}
		r, err := k.load()
		if err != nil {
			return err
		}
		k.use(r)
	}
	if err := errors.Join(k.check(k.ring.Load()), n.checkMembers(ctx)); err != nil {
		return err
	}
	if n.cfg.Dev {
		n.cluster.Handle(methodDevKey, func(context.Context, string, []byte) ([]byte, error) { return k.ring.Load().Bytes(), nil })
	}
	n.reloads.addSince(k.read, "master key file", k.reload, k.path)
	k.opened.Store(true)
	n.closers.add("membership", n.leaveAsStranger)
	n.run("master keys", func(ctx context.Context) error { return k.run(ctx, group.Linearize) })
	return nil
}

// checkMembers tries the ring on the cluster that the node is about to join, so
// that it does not say that it serves before it is refused. Members that do not
// answer now are asked when it joins.
func (n *Node) checkMembers(ctx context.Context) error {
	if !n.keys.stranger {
		return nil
	}
	ctx, cancel := context.WithTimeout(ctx, query.Timeout)
	defer cancel()
	for _, member := range n.cfg.Join {
		if err := n.keys.beforeJoin(ctx, member, n.cluster.AskAddress); model.CodeOf(err) == model.CodeInvalid {
			return err
		}
	}
	return nil
}

// leaveAsStranger takes a node out of a cluster that it has just joined and
// cannot be of use to.
func (n *Node) leaveAsStranger(ctx context.Context) error {
	if !n.keys.leaves.Load() {
		return nil
	}
	// The dispatcher has stopped. A node that has its vote already is drained first, and
	// would wait for its answer for longer than it may take to leave.
	n.waker.attach(nil)
	ctx, cancel := context.WithTimeout(ctx, leaveTimeout)
	defer cancel()
	if err := n.cluster.Leave(ctx); err != nil {
		return fmt.Errorf("%w; remove this node from the cluster with \"belfry cluster remove %s\"", err, n.cfg.NodeID)
	}
	n.log.Error("this node has left the cluster again; empty its data directory before it joins with the right master key file")
	return nil
}
