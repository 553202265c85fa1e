package node

import (
	"context"
	"errors"
	"time"

	"example.com/belfry/cmd/internal/node/datadir"
	"example.com/belfry/dispatch/history/erasure"
	"example.com/belfry/fsm"
	"example.com/belfry/fsm/seal"
)

// openErasures starts this node's part of erasures. It needs the dispatcher.
func (n *Node) openErasures() {
	replicas := scrubber{cluster: n.cluster, config: n.store, outboxes: n.outboxes, dispatcher: n.dispatcher, attempts: n.attempts, tail: n.tail}
	n.erasures = erasure.New(erasure.Options{
		Jobs: erasureJobs{fsm.Erasures{Writer: n.writer}}, Account: n.store.Account, Cluster: n.cluster, Peers: n.members.othersAndLive, Caller: n.cluster.Caller(),
		CatchUpEvents: n.catchUpAllEvents, KeysReady: n.keys.Ready, Histories: []erasure.History{n.attempts, n.unmatched}, Replicas: replicas, Held: n.outboxes.Held,
		RemoveOldFiles: func() error { return datadir.RemoveSetAside(n.cfg.DataDir, n.log) }, Logger: n.log, Registerer: n.reg,
	})
	n.outboxes.Hide(n.erasures.Worker.Selects)
	n.handle(n.erasures.Handlers())
	n.run("erasures", n.erasures.Worker.Run)
}

// erasureJobs is the configuration's store of erasures, in the terms of package erasure.
type erasureJobs struct{ fsm.Erasures }

func (j erasureJobs) State() (erasure.State, error) {
	state, err := j.Erasures.State()
	return erasure.State(state), err
}

func (j erasureJobs) Work(known time.Time) (erasure.Work, error) {
	w, err := j.Erasures.Work(known)
	return erasure.Work{State: erasure.State(w.ErasureState), Ahead: w.Ahead, Orders: w.Orders, New: w.New}, err
}

func (erasureJobs) LacksKey(err error) bool { return errors.Is(err, seal.ErrUnknownKey) }

// othersAndLive returns the ids of the other members, and of those of them that are live.
func (m members) othersAndLive() (all, live []string) {
	for _, x := range m.holders() {
		all = append(all, x.NodeID)
		if x.Live {
			live = append(live, x.NodeID)
		}
	}
	return all, live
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
	case <-n.started:
		return n.erasures.Serves(ctx)
	case <-ctx.Done():
		return ctx.Err()
	}
}

// erasureDuty is erasure.Leader, which is made after the duties are added.
type erasureDuty struct{ n *Node }

// Name implements cluster.Duty.
func (erasureDuty) Name() string { return "erasures" }

// Run implements cluster.Duty.
func (d erasureDuty) Run(ctx context.Context, _ uint64) error {
	return d.n.erasures.Leader.Run(ctx)
}
