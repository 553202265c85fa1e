package dispatchtest

import (
	"context"
	"testing"

	"example.com/belfry/dispatch/outbox"
	"example.com/belfry/fsm/model"
)

// Groups are several event groups without raft, on one node.
type Groups struct {
	*outbox.Set
	// Logs has the groups by their numbers; nil: not added yet.
	Logs [model.MaxEventGroups]*Group
	tb   testing.TB
}

// NewGroups begins with a group of one store.
func NewGroups(tb testing.TB, first *Group) *Groups {
	tb.Helper()
	gs := &Groups{tb: tb}
	gs.Logs[0], gs.Set = first, outbox.NewSet(first.Stores[0], func(g int) outbox.Proposer { return gs.Logs[g] })
	tb.Cleanup(func() { _ = gs.Close() })
	return gs
}

// Must applies a command in a group.
func (gs *Groups) Must(group int, c outbox.Command) {
	gs.tb.Helper()
	if _, _, err := gs.Logs[group].Propose(context.Background(), outbox.Encode(c)); err != nil {
		gs.tb.Fatal(err)
	}
}

// Open adds groups until there are count, at the feature level of the first, and fences none.
func (gs *Groups) Open(count int) {
	gs.tb.Helper()
	for n := len(gs.Stores()); n < count; n++ {
		g := &Group{}
		g.Lock() // others may propose as soon as the store is added
		gs.Logs[n] = g
		s, err := gs.Add()
		g.Stores = []*outbox.Store{s}
		g.Unlock()
		if err != nil {
			gs.tb.Fatal(err)
		}
		gs.Must(n, &outbox.Raise{Level: gs.Store(0).Level()})
	}
}

// Grow makes the whole change to count groups.
func (gs *Groups) Grow(count int) {
	gs.tb.Helper()
	gs.Open(count)
	for g := count - 1; g >= 0; g-- {
		gs.Must(g, &outbox.Fence{Group: g, Count: count})
	}
}
