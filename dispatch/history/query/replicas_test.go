package query

import (
	"context"
	"maps"
	"slices"
	"testing"
	"time"

	"example.com/belfry/dispatch/dispatchtest"
	"example.com/belfry/dispatch/event"
	"example.com/belfry/dispatch/outbox"
)

// A group that is being added has no leader at first, which is no fault.
func TestReplicasCurrent_newGroups(t *testing.T) {
	t.Parallel()
	gs := dispatchtest.NewGroups(t, &dispatchtest.Group{Stores: []*outbox.Store{dispatchtest.OpenOutbox(t)}})
	var asked []int
	s := serviceOf(Options{Outbox: gs.Set, CatchUp: func(_ context.Context, group int) error { asked = append(asked, group); return nil }})
	want := func(account string, groups ...int) {
		t.Helper()
		if asked = nil; !s.replicasCurrent(t.Context(), account, time.Minute) || !slices.Equal(asked, groups) {
			t.Errorf("for %q it waits for the groups %v, want %v", account, asked, groups)
		}
	}
	gs.Open(4)
	for _, account := range []string{"a", "b", "c", event.AnyAccount} {
		want(account, 0)
	}
	gs.Grow(4)
	want(event.AnyAccount, 0, 1, 2, 3)
	for _, account := range []string{"a", "b", "c"} {
		want(account, slices.Sorted(maps.Keys(maps.Collect(gs.Of(account))))...)
	}
}
