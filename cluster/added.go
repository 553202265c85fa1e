package cluster

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"sync/atomic"

	"github.com/hashicorp/raft"

	"example.com/belfry/fsm/model"
)

// AddedGroups are the raft groups that a running cluster has added. The state of the
// first group lists them, and every node opens what its own replica lists.
type AddedGroups interface {
	// Founders has the founders of each group, in the order in which they were added.
	// The list only grows, and only by commands proposed through a Founding.
	Founders() ([][]model.Founder, error)
	// Open prepares the group at position i of that list. It is called once for each,
	// in order, possibly before cluster.Open returns. Its error ends the node.
	Open(i int) (GroupSpec, error)
}

// groupSet is the open raft groups of a node: those of Options.Groups, then the added ones.
type groupSet struct {
	groups  atomic.Pointer[[]*Group]
	count   indexWaiter
	opening chan struct{} // a lock, held while groups are opened or stopped
}

// all returns the groups. The slice must not be changed.
func (s *groupSet) all() []*Group {
	if groups := s.groups.Load(); groups != nil {
		return *groups
	}
	return nil
}

// final is all for a node that is closed or disabled: it waits for a group that is being
// opened, after which there are no more.
func (s *groupSet) final() []*Group {
	s.opening <- struct{}{}
	defer func() { <-s.opening }()
	return s.all()
}

func (s *groupSet) find(name string) *Group {
	for _, g := range s.all() {
		if g.name == name {
			return g
		}
	}
	return nil
}

func (s *groupSet) trackers() (trackers []*logTracker) {
	for _, g := range s.all() {
		trackers = append(trackers, g.tracker)
	}
	return trackers
}

// votesInAll reports whether a server has its vote in every group, as far as
// this node knows.
func (s *groupSet) votesInAll(id raft.ServerID) bool {
	return !slices.ContainsFunc(s.all(), func(g *Group) bool { return !votes(g.servers(), id) })
}

// AwaitGroup returns a group that this node has opened or is about to. Errors:
// CodeUnavailable after LeaderWait or the end of ctx.
func (n *Node) AwaitGroup(ctx context.Context, name string) (*Group, error) {
	if g := n.open.find(name); g != nil {
		return g, nil
	}
	ctx, cancel := context.WithTimeout(ctx, n.o.LeaderWait)
	defer cancel()
	for {
		have := n.open.count.index()
		if g := n.open.find(name); g != nil {
			return g, nil
		}
		if err := n.open.count.wait(ctx, have+1); err != nil {
			return nil, unavailable("this node has not opened group " + name + " yet").WithCause(err)
		}
	}
}

// list makes a group that was just opened a part of the node.
func (n *Node) list(g *Group) {
	groups := append(slices.Clone(n.open.all()), g)
	n.open.groups.Store(&groups)
	g.listed.Store(true)
	n.Handle(methodPropose+g.name, g.servePropose)
	n.Handle(methodRead+g.name, g.serveRead)
	n.Handle(methodBarrier+g.name, scrub{g: g}.serveBarrier)
	n.Handle(methodTransfer+g.name, g.serveTransfer)
	n.tasks.spawn(func() { g.tracker.syncLoop(n.tasks.ctx) })
	n.open.count.set(uint64(len(groups)))
}

// hasAdded reports whether all groups that the local state lists are open.
func (n *Node) hasAdded() bool {
	if n.o.Added == nil {
		return true
	}
	added, err := n.o.Added.Founders()
	return err == nil && len(n.open.all()) >= len(n.groups)+len(added)
}

// openAdded opens the groups that the local state lists and that are not open yet.
func (n *Node) openAdded() error {
	n.open.opening <- struct{}{}
	defer func() { <-n.open.opening }()
	if n.o.Added == nil || n.tasks.ctx.Err() != nil || n.identity.isDisabled() {
		return nil // a node that has stopped opens nothing
	}
	added, err := n.o.Added.Founders()
	if err != nil {
		return fmt.Errorf("read the list of raft groups: %w", err)
	}
	if total := len(n.groups) + len(added); total > MaxGroups {
		return fmt.Errorf("the cluster has %d raft groups, and the limit is %d", total, MaxGroups)
	}
	for i := len(n.open.all()) - len(n.groups); i < len(added); i++ {
		spec, err := n.o.Added.Open(i)
		if err != nil {
			return err
		}
		if err := errors.Join(spec.validate(), n.trans.AddGroup(spec.Name)); err != nil {
			return err
		}
		g, err := n.openGroup(spec, added[i])
		if err != nil {
			return err
		}
		n.list(g)
	}
	return nil
}

// runGroups runs the tasks of all groups until ctx ends, and opens those that commands of
// the first group add.
func (n *Node) runGroups(ctx context.Context) {
	var wg sync.WaitGroup
	defer wg.Wait()
	first := n.groups[0]
	for running := 0; ; {
		seen := first.AppliedIndex()
		if err := n.openAdded(); err != nil {
			n.tasks.fail(err)
			return
		}
		for _, g := range n.open.all()[running:] {
			wg.Go(func() { g.lead(ctx) })
			wg.Go(func() { g.catchUp(ctx) })
			wg.Go(func() { g.watchPace(ctx) })
			wg.Go(func() { g.watchClock(ctx) })
			running++
		}
		if n.o.Added == nil || ctx.Err() != nil || first.WaitApplied(ctx, seen+1) != nil {
			return
		}
	}
}
