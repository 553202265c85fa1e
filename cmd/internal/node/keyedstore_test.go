package node

import (
	"context"
	"path/filepath"
	"testing"
	"time"

	"github.com/hashicorp/raft"

	"example.com/belfry/cmd/internal/node/internal/job"
	"example.com/belfry/fsm"
	"example.com/belfry/fsm/model"
	"example.com/belfry/fsm/seal"
)

// applied is a log of one node without a log.
type applied struct {
	store    *fsm.Store
	proposed int
}

func (a *applied) Propose(_ context.Context, cmd []byte) (index uint64, resp []byte, err error) {
	a.proposed++
	index = a.store.AppliedIndex() + 1
	switch out := a.store.Apply(&raft.Log{Index: index, Type: raft.LogCommand, Data: cmd}).(type) {
	case error:
		return index, nil, out
	case []byte:
		return index, out, nil
	}
	return index, nil, nil
}

type keyed struct {
	store  *fsm.Store
	ring   *seal.Ring
	sealer *seal.Sealer
}

// keyedStore is a store with the operator's account, its ring, and what writes to
// it with any sealer.
func keyedStore(t *testing.T) (k *keyed, log *applied, writer func(fsm.Sealer) *fsm.Writer) {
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
	k = &keyed{store, ring, seal.NewSealer(ring, store.DataKey)}
	log = &applied{store: k.store}
	writer = func(s fsm.Sealer) *fsm.Writer {
		return fsm.NewWriter(fsm.WriterOptions{Proposer: log, Sealer: s, Store: k.store, Now: time.Now, CatchUp: func(context.Context) error { return nil }})
	}
	w := writer(k.sealer)
	err = w.Bootstrap(t.Context(), job.System, model.Account{ID: model.DefaultAccount}, model.Key{Account: model.DefaultAccount, ID: "k", Hash: make([]byte, 32), Scopes: model.ScopesAt(0)})
	if err == nil {
		err = w.SetFeatureLevel(t.Context(), job.System, model.LevelTwo)
	}
	if err != nil {
		t.Fatal(err)
	}
	return k, log, writer
}

// rotate adds a key to the ring and has the store use it.
func (k *keyed) rotate(t *testing.T, w *fsm.Writer, tokens []model.TokenKey) {
	t.Helper()
	next, err := k.ring.Rotated()
	if err != nil {
		t.Fatal(err)
	}
	k.sealer.SetRing(next)
	was, _ := k.store.DataKey(model.DefaultAccount)
	now, err := k.sealer.Rewrap(model.DefaultAccount, was, 2)
	if err == nil {
		err = w.RotateMasterKey(t.Context(), job.System, 2, was, now, tokens)
	}
	if err != nil {
		t.Fatal(err)
	}
}
