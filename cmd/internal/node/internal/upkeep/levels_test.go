package upkeep

import (
	"testing"

	"example.com/belfry/dispatch/dispatchtest"
	"example.com/belfry/dispatch/outbox"
	"example.com/belfry/fsm/model"
)

// A node is ready once its events have the level of its configuration, and stays so
// when that rises.
func TestLevelReached(t *testing.T) {
	t.Parallel()
	groups := dispatchtest.NewGroups(t, &dispatchtest.Group{Stores: []*outbox.Store{dispatchtest.OpenOutbox(t)}})
	level := model.LevelThree
	check := LevelReached(func() uint64 { return level }, groups.Set)
	if check(t.Context()) == nil {
		t.Error("ready with events at level 2")
	}
	groups.Must(0, &outbox.Raise{Level: level})
	for range 2 {
		if err := check(t.Context()); err != nil {
			t.Errorf("at level %d: %v", level, err)
		}
		level++
	}
}
