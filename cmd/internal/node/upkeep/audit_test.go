package upkeep

import (
	"context"
	"errors"
	"path/filepath"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hashicorp/raft"

	"example.com/belfry/fsm"
	"example.com/belfry/fsm/job"
	"example.com/belfry/fsm/model"
	"example.com/belfry/fsm/seal"
)

// testConfig is a configuration with the operator's account, and no raft log.
type testConfig struct {
	store  *fsm.Store
	ring   *seal.Ring
	sealer *seal.Sealer
	writer *fsm.Writer
}

func newTestConfig(t *testing.T) *testConfig {
	t.Helper()
	return newConfigAt(t, model.FeatureLevel)
}

func newConfigAt(t *testing.T, level uint64) *testConfig {
	t.Helper()
	c := newEmptyConfig(t)
	key := model.Key{Account: model.DefaultAccount, ID: "k", Hash: make([]byte, 32), Scopes: model.ScopesAt(0)}
	if err := errors.Join(c.writer.Bootstrap(t.Context(), job.System, model.Account{ID: key.Account}, key), c.writer.SetFeatureLevel(t.Context(), job.System, level)); err != nil {
		t.Fatal(err)
	}
	return c
}

func newEmptyConfig(t *testing.T) *testConfig {
	t.Helper()
	ring, err := seal.NewRing()
	if err != nil {
		t.Fatal(err)
	}
	store, err := fsm.Open(fsm.Options{Path: filepath.Join(t.TempDir(), "config.db"), NoSync: true})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = store.Close() })
	c := &testConfig{store: store, ring: ring, sealer: seal.NewSealer(ring, store.DataKey)}
	c.writer = fsm.NewWriter(fsm.WriterOptions{Proposer: c, Sealer: c.sealer, Store: store, Now: time.Now, CatchUp: func(context.Context) error { return nil }})
	return c
}

func (c *testConfig) Propose(_ context.Context, cmd []byte) (index uint64, resp []byte, err error) {
	index = c.store.AppliedIndex() + 1
	out := c.store.Apply(&raft.Log{Index: index, Type: raft.LogCommand, Data: cmd})
	resp, _ = out.([]byte)
	err, _ = out.(error)
	return index, resp, err
}

// The log of an account that release 0.2 deleted is kept for its time from the upgrade on.
func TestAuditRetention(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		k := newConfigAt(t, model.LevelTwo)
		w, ctx := k.writer, t.Context()
		_, err := w.CreateAccount(ctx, job.System, model.Account{ID: "shop"})
		if err = errors.Join(err, w.AuditReplay(ctx, job.System, "shop", "account.view", "shop"), w.DeleteAccount(ctx, job.System, "shop")); err != nil {
			t.Fatal(err)
		}
		keptAfter := func(term time.Duration) int {
			ctx, cancel := context.WithTimeout(ctx, term)
			defer cancel()
			if err := (AuditRetention{Writer: w, Age: time.Minute}).Run(ctx, 1); err != nil {
				t.Fatal(err)
			}
			p, err := k.store.QueryAudit(model.AuditQuery{Account: "shop", Of: model.AuditOfDeleted}, 0, 1)
			if err != nil {
				t.Fatal(err)
			}
			return len(p.Items)
		}
		time.Sleep(2 * time.Minute) // virtual time
		if err := w.SetFeatureLevel(ctx, job.System, model.FeatureLevel); err != nil {
			t.Fatal(err)
		}
		if keptAfter(time.Minute) != 1 {
			t.Error("it was removed before its time")
		}
		if keptAfter(time.Second) != 0 {
			t.Error("it is kept beyond its time")
		}
	})
}
