package upkeep

import (
	"context"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hashicorp/go-hclog"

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

// lateMembers report their level from a moment on.
type lateMembers struct{ from time.Time }

func (m lateMembers) CommonLevel() uint64 {
	if time.Now().Before(m.from) {
		return 0
	}
	return model.LevelFour
}

func (lateMembers) Unchanging(_ context.Context, f func() error) error { return f() }

// A founder waits for its members' reports, and no longer than firstLevelChecks.
func TestLevelRaiser_first(t *testing.T) {
	t.Parallel()
	for late, want := range map[time.Duration]uint64{
		0:                                     model.LevelFour,
		firstLevelChecks - firstLevelInterval: model.LevelFour,
		firstLevelChecks + firstLevelInterval: 0,
	} {
		synctest.Test(t, func(t *testing.T) {
			c, begin := newEmptyConfig(t), time.Now()
			r := LevelRaiser{Cluster: lateMembers{begin.Add(late)}, Store: c.store, Writer: c.writer, Logger: hclog.NewNullLogger()}
			if err := r.First(t.Context()); err != nil {
				t.Fatal(err)
			}
			if got, err := c.store.FeatureLevel(); err != nil || got != want || time.Since(begin) != min(late, firstLevelChecks) {
				t.Errorf("reports after %s: level %d after %s, want %d; error: %v", late, got, time.Since(begin), want, err)
			}
		})
	}
}
