package upkeep

import (
	"context"
	"errors"
	"path/filepath"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hashicorp/go-hclog"
	"github.com/hashicorp/raft"

	"example.com/belfry/cluster"
	"example.com/belfry/dispatch/dispatchtest"
	"example.com/belfry/dispatch/outbox"
	"example.com/belfry/fsm"
	"example.com/belfry/fsm/job"
	"example.com/belfry/fsm/model"
	"example.com/belfry/fsm/seal"
)

// builds is what a node knows of the members' builds.
type builds struct {
	known     bool
	older     string
	common    uint64
	handovers int
}

func (*builds) Ready(context.Context) error                        { return cluster.ErrStarting }
func (b *builds) OlderMember(uint64) string                        { return b.older }
func (b *builds) KnowsBuilds() bool                                { return b.known }
func (b *builds) CommonLevel() uint64                              { return b.common }
func (*builds) Unchanging(_ context.Context, f func() error) error { return f() }

func (b *builds) HandOver(context.Context) error {
	b.handovers++
	return nil
}

// oneNode applies what is proposed.
type oneNode struct{ *fsm.Store }

func (n oneNode) Propose(_ context.Context, cmd []byte) (uint64, []byte, error) {
	index := n.AppliedIndex() + 1
	err, _ := n.Apply(&raft.Log{Index: index, Type: raft.LogCommand, Data: cmd}).(error)
	return index, nil, err
}

// gateAt returns the gate of a node with an account, whose groups are at the given levels.
func gateAt(t *testing.T, config, events uint64, members *builds) Gate {
	t.Helper()
	store, err := fsm.Open(fsm.Options{Path: filepath.Join(t.TempDir(), "config.db"), NoSync: true})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = store.Close() })
	ring, err := seal.NewRing()
	if err != nil {
		t.Fatal(err)
	}
	done := func(context.Context) error { return nil }
	writer := fsm.NewWriter(fsm.WriterOptions{Proposer: oneNode{store}, Sealer: seal.NewSealer(ring, store.DataKey), Store: store, Now: time.Now, CatchUp: done})
	key := model.Key{Account: model.DefaultAccount, ID: "k", Hash: make([]byte, 32), Scopes: model.ScopesAt(0)}
	if err := errors.Join(writer.Bootstrap(t.Context(), job.System, model.Account{ID: key.Account}, key), writer.SetFeatureLevel(t.Context(), job.System, config)); err != nil {
		t.Fatal(err)
	}
	groups := dispatchtest.NewGroups(t, &dispatchtest.Group{Stores: []*outbox.Store{dispatchtest.OpenOutboxAt(t, events)}})
	groups.Levels.Config = store.FeatureLevel
	return Gate{Cluster: members, Raiser: LevelRaiser{Cluster: members, Store: store, Writer: writer, Logger: hclog.NewNullLogger()}, Outboxes: groups.Set, CatchUpEvents: done}
}

// INV node-gate.
func TestGate(t *testing.T) {
	t.Parallel()
	const old = model.MinLevel - 1
	for name, tt := range map[string]struct {
		config, events uint64
		members        builds
		want           uint64 // of both groups; the gate opens from model.MinLevel
	}{
		"all run this build":          {old, old, builds{known: true, common: model.FeatureLevel}, model.FeatureLevel},
		"a member is silent":          {old, old, builds{known: true}, model.MinLevel},
		"an older member has stopped": {old, old, builds{known: true, common: old}, model.MinLevel},
		"an older member runs":        {old, old, builds{known: true, older: "n2", common: old}, old},
		"reports are missing":         {old, old, builds{}, old},
		"only the events are below":   {model.MinLevel, old, builds{}, model.MinLevel},
		"a restart without a quorum":  {model.MinLevel, model.MinLevel, builds{}, model.MinLevel},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			synctest.Test(t, func(t *testing.T) {
				g := gateAt(t, tt.config, tt.events, &tt.members)
				ctx, cancel := context.WithTimeout(t.Context(), gateFirstWarning+time.Second)
				defer cancel()
				opens := tt.want >= model.MinLevel
				if err := g.Wait(ctx); (err == nil) != opens {
					t.Errorf("the wait ended with %v", err)
				}
				if config, lowest, err := g.levels(); err != nil || config != tt.want || lowest != tt.want {
					t.Errorf("levels %d and %d, want %d; error: %v", config, lowest, tt.want, err)
				}
				if why := g.Reason(t.Context()); (why == nil) != opens || !opens && !strings.Contains(why.Error(), "stop all nodes") {
					t.Errorf("the reason is %v", why)
				}
				if (tt.members.handovers > 0) != (tt.members.older != "") {
					t.Errorf("%d transfers of leadership", tt.members.handovers)
				}
			})
		})
	}
}
