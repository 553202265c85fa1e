package node

import (
	"context"
	"errors"
	"time"

	"example.com/belfry/api"
	"example.com/belfry/cluster"
	"example.com/belfry/dispatch"
	"example.com/belfry/dispatch/outbox"
	"example.com/belfry/fsm"
	"example.com/belfry/fsm/model"
)

// addedGroups opens the event groups after the first when the cluster asks for them.
type addedGroups struct {
	store    *fsm.Store
	outboxes *outbox.Set
	spec     func(group int) (cluster.GroupSpec, error)
}

// Founders implements cluster.AddedGroups.
func (a addedGroups) Founders() ([][]model.Founder, error) {
	groups, err := a.store.EventGroups()
	return groups.Added, err
}

// Open implements cluster.AddedGroups.
func (a addedGroups) Open(i int) (cluster.GroupSpec, error) {
	if _, err := a.outboxes.Add(); err != nil {
		return cluster.GroupSpec{}, err
	}
	return a.spec(i + 1)
}

// eventGroupSpec describes the raft group of an open outbox. n.cluster may not be set yet.
func (n *Node) eventGroupSpec(group int) (cluster.GroupSpec, error) {
	upkeep, err := dispatch.NewUpkeep(dispatch.UpkeepOptions{
		Groups: n.outboxes, Group: group, Now: func() time.Time { return n.cluster.Now() }, Logger: n.log,
		Retention: outbox.Retention{Age: n.cfg.DeadLetterAge, Bytes: int64(n.cfg.DeadLetterBytes), Count: n.cfg.MaxDeadLetters},
		EventIDs:  int(n.cfg.EventIDBytes / outbox.EventIDBytes),
		Disabled:  func(account string) bool { return n.resolver.disabled(account) },
		Deleted: func(ctx context.Context, accounts []string) ([]string, error) {
			return n.resolver.deletedAmong(ctx, accounts, func(ctx context.Context) error { return n.cluster.Group(groupConfig).Linearize(ctx) })
		},
	})
	reserve := int64(n.cfg.MinFreeDisk)
	if group > 0 {
		reserve /= addedSegmentShare
	}
	return cluster.GroupSpec{
		Name: model.EventGroupName(group), FSM: &roomySnapshots{Store: n.outboxes.Store(group), usage: n.outboxes.FileUsage, dir: n.cfg.DataDir, min: n.cfg.MinFreeDisk},
		Stamp: outbox.Stamp, Log: n.cfg.EventsLog, SegmentBytes: segmentBytes(reserve), DurableFSM: true, Marks: true,
		SnapshotThreshold: uint64(min(n.cfg.SnapshotThreshold, marksEvery)), SnapshotInterval: markInterval, MaxAppend: eventsAppend, //nolint:gosec // config bounds it
		Balanced: true, Duties: []cluster.Duty{upkeep, replayDuty{n, group}, configFollower{n.store, n.outboxes, group}},
	}, err
}

// eventProposers returns the proposers of all event groups that there may be.
func (n *Node) eventProposers() func(group int) outbox.Proposer {
	var all [model.MaxEventGroups]outbox.Proposer
	for g := range all {
		all[g] = eventProposer{n, model.EventGroupName(g)}
	}
	return func(group int) outbox.Proposer { return all[group] }
}

// eventProposer proposes to an event group, which may be about to be opened.
type eventProposer struct {
	n    *Node
	name string
}

// Propose implements outbox.Proposer.
func (p eventProposer) Propose(ctx context.Context, cmd []byte) (uint64, []byte, error) {
	g, err := p.n.cluster.AwaitGroup(ctx, p.name)
	if err != nil {
		return 0, nil, err
	}
	return g.Propose(ctx, cmd)
}

// eventGroups shows the event groups as the API and the roomKeeper declare them.
type eventGroups struct {
	cluster  *cluster.Node
	store    *fsm.Store
	writer   *fsm.Writer
	outboxes *outbox.Set
}

func (n *Node) eventGroups() eventGroups {
	return eventGroups{n.cluster, n.store, n.writer, n.outboxes}
}

// EventGroups implements api.EventGroups.
func (e eventGroups) EventGroups() ([]api.EventGroup, error) {
	groups, err := e.store.EventGroups()
	if err != nil {
		return nil, err
	}
	out := make([]api.EventGroup, groups.Count())
	open := e.cluster.Health()[1:]
	for g := range out {
		row := &out[g]
		row.Group, row.Changing = model.EventGroupName(g), true
		if g < len(open) {
			store := e.outboxes.Store(g)
			st := store.Stats()
			row.Leader, row.Pending, row.DeadLetters, row.Changing = open[g].Leader, st.Pending, st.DeadLetters, max(1, store.Fenced()) < len(out)
		}
	}
	return out, nil
}

// SetEventGroups implements api.EventGroups.
func (e eventGroups) SetEventGroups(ctx context.Context, by model.Actor, count int) error {
	if err := e.cluster.Group(groupConfig).Linearize(ctx); err != nil {
		return err
	}
	return e.writer.SetEventGroups(ctx, by, count, e.cluster.Founding())
}

// KeepEntries implements cutter for the logs of all event groups.
func (e eventGroups) KeepEntries(entries uint64) (err error) {
	for _, h := range e.cluster.Health()[1:] {
		err = errors.Join(err, e.cluster.Group(h.Group).KeepEntries(entries))
	}
	return err
}

// digesters returns those of all states that a node may have, by their names in the API.
func (n *Node) digesters() map[string]digester {
	states := map[string]digester{api.GroupConfig: n.store.DigestAt, api.GroupEvents: n.outboxes.Store(0).DigestAt}
	for g := range model.MaxEventGroups {
		states[model.EventGroupName(g)] = func(ctx context.Context) (uint64, [32]byte, error) {
			if g >= len(n.outboxes.Stores()) {
				return 0, [32]byte{}, errNoSuchGroup
			}
			return n.outboxes.Store(g).DigestAt(ctx)
		}
	}
	return states
}
