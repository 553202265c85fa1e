package node

import (
	"context"
	"errors"

	"example.com/belfry/api/client"
	"example.com/belfry/cluster"
	"example.com/belfry/cmd/internal/node/datadir"
	"example.com/belfry/dispatch/outbox"
	"example.com/belfry/dispatch/publish"
	"example.com/belfry/fsm"
	"example.com/belfry/fsm/model"
)

// addedGroups opens the event groups after the first when the cluster asks for them.
type addedGroups struct {
	Store    *fsm.Store
	Outboxes *outbox.Set
	// Spec describes the raft group of an open outbox.
	Spec func(group int) (cluster.GroupSpec, error)
}

// Founders implements cluster.AddedGroups.
func (a addedGroups) Founders() ([][]model.Founder, error) {
	groups, err := a.Store.EventGroups()
	return groups.Added, err
}

// Open implements cluster.AddedGroups.
func (a addedGroups) Open(i int) (cluster.GroupSpec, error) {
	if _, err := a.Outboxes.Add(); err != nil {
		return cluster.GroupSpec{}, err
	}
	return a.Spec(i + 1)
}

// groupProposers returns the proposers of all event groups that there may be. The outboxes
// need them before the cluster is open, so node is called for each proposal.
func groupProposers(node func() *cluster.Node) func(group int) outbox.Proposer {
	var all [model.MaxEventGroups]outbox.Proposer
	for g := range all {
		all[g] = groupProposer{node, model.EventGroupName(g)}
	}
	return func(group int) outbox.Proposer { return all[group] }
}

// groupProposer proposes to an event group, which may be about to be opened.
type groupProposer struct {
	node func() *cluster.Node
	name string
}

// Propose implements outbox.Proposer.
func (p groupProposer) Propose(ctx context.Context, cmd []byte) (uint64, []byte, error) {
	g, err := p.node().AwaitGroup(ctx, p.name)
	if err != nil {
		return 0, nil, err
	}
	return g.Propose(ctx, cmd)
}

// groupAdmin lists and changes the event groups.
type groupAdmin struct {
	Cluster  *cluster.Node
	Store    *fsm.Store
	Writer   *fsm.Writer
	Outboxes *outbox.Set
}

// EventGroups implements api.EventGroups.
func (a groupAdmin) EventGroups() ([]client.EventGroup, error) {
	groups, err := a.Store.EventGroups()
	if err != nil {
		return nil, err
	}
	out := make([]client.EventGroup, groups.Count())
	open := a.Cluster.Health()[1:]
	for g := range out {
		row := &out[g]
		row.Group, row.Changing = model.EventGroupName(g), true
		if g < len(open) {
			store := a.Outboxes.Store(g)
			st := store.Stats()
			row.Leader, row.Pending, row.DeadLetters, row.Changing = open[g].Leader, st.Pending, st.DeadLetters, max(1, store.Fenced()) < len(out)
		}
	}
	return out, nil
}

// SetEventGroups implements api.EventGroups.
func (a groupAdmin) SetEventGroups(ctx context.Context, by model.Actor, count int) error {
	if err := a.Cluster.Group(datadir.GroupConfig).Linearize(ctx); err != nil {
		return err
	}
	return a.Writer.SetEventGroups(ctx, by, count, a.Cluster.Founding())
}

// KeepEntries sets how many entries the logs of all event groups keep.
func (a groupAdmin) KeepEntries(entries uint64) (err error) {
	for _, h := range a.Cluster.Health()[1:] {
		err = errors.Join(err, a.Cluster.Group(h.Group).KeepEntries(entries))
	}
	return err
}

// resendShare is the fraction 1/n of the backlog limits that resent deliveries may fill,
// which leaves space for new events. The step of a replay that reaches it is completed.
const resendShare = 2

// admitResend returns query.Options.Room, which says why deliveries of an account cannot be
// resent now. limits are those of new events.
func admitResend(outboxes *outbox.Set, limits publish.Admission) func(account string) error {
	return func(account string) error {
		if own, all := outboxes.Backlog(account); own*resendShare >= limits.MaxAccountBacklog || all*resendShare >= limits.MaxBacklog {
			return &model.Error{Code: model.CodeLimit, Message: "too many deliveries are pending: resend this one when the backlog is smaller", RetryAfter: 30}
		}
		return limits.Disk()
	}
}
