package node

import (
	"context"

	"example.com/belfry/cmd/internal/node/datadir"
	"example.com/belfry/cmd/internal/node/scrub"
	"example.com/belfry/dispatch/history/erasure"
	"example.com/belfry/fsm"
)

// openErasures starts this node's part of erasures. It needs the dispatcher.
func (n *Node) openErasures() {
	replicas := scrub.Scrubber{Cluster: n.cluster, Config: n.store, Outboxes: n.outboxes, Dispatcher: n.dispatcher, Attempts: n.attempts, Tail: n.tail}
	n.erasures = erasure.New(erasure.Options{
		Jobs: fsm.Erasures{Writer: n.writer}, Account: n.store.Account, Cluster: n.cluster, Caller: n.cluster.Caller(),
		CatchUpEvents: n.catchUpAllEvents, KeysReady: n.keys.Ready, Histories: []erasure.History{n.attempts, n.unmatched}, Replicas: replicas, Held: n.outboxes.Held,
		RemoveOldFiles: func() error { return datadir.RemoveSetAside(n.cfg.DataDir, n.log) }, Logger: n.log, Registerer: n.reg,
	})
	n.outboxes.Hide(n.erasures.Worker.Selects)
	n.handle(n.erasures.Handlers())
	n.run("erasures", n.erasures.Worker.Run)
}

func (n *Node) catchUpAllEvents(ctx context.Context) error {
	groups, err := n.store.EventGroups()
	for g := 0; g < groups.Count() && err == nil; g++ {
		err = n.members.catchUpEvents(ctx, g)
	}
	return err
}

// servesHistory is erasure.Gate.Serves for the parts that start before the node has one.
func (n *Node) servesHistory(ctx context.Context) error {
	select {
	case <-n.canAsk:
		return n.erasures.Serves(ctx)
	case <-ctx.Done():
		return ctx.Err()
	}
}

// erasureDuty is erasure.Leader for a node that may lead before it has one.
type erasureDuty struct{ n *Node }

// Name implements cluster.Duty.
func (erasureDuty) Name() string { return "erasures" }

// Run implements cluster.Duty.
func (d erasureDuty) Run(ctx context.Context, _ uint64) error {
	select {
	case <-d.n.canAsk:
		return d.n.erasures.Leader.Run(ctx)
	case <-ctx.Done():
		return nil
	}
}
