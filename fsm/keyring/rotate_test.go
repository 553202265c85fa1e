package keyring

import (
	"bytes"
	"context"
	"fmt"
	"path/filepath"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hashicorp/go-hclog"
	"github.com/hashicorp/raft"

	"example.com/belfry/fsm"
	"example.com/belfry/fsm/job"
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

// keyedStore is a store with the operator's account, its ring, and what writes to
// it with any sealer.
func keyedStore(t *testing.T) (k *Keyring, log *applied, writer func(fsm.Sealer) *fsm.Writer) {
	t.Helper()
	ring, err := seal.NewRing()
	if err != nil {
		t.Fatal(err)
	}
	accounts := NewChanges()
	store, err := fsm.Open(fsm.Options{Path: filepath.Join(t.TempDir(), "config.db"), NoSync: true, Observers: []fsm.Observer{accounts}})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = store.Close() })
	k = New(Options{File: File{read: ring}, Store: store, Changes: accounts, Logger: hclog.NewNullLogger()})
	log = &applied{store: k.store}
	writer = func(s fsm.Sealer) *fsm.Writer {
		return fsm.NewWriter(fsm.WriterOptions{Proposer: log, Sealer: s, Store: k.store, Now: time.Now, CatchUp: func(context.Context) error { return nil }})
	}
	w := writer(k.sealer)
	err = w.Bootstrap(t.Context(), job.System, model.Account{ID: model.DefaultAccount}, model.Key{Account: model.DefaultAccount, ID: "k", Hash: make([]byte, 32), Scopes: model.ScopesAt(0)})
	if err == nil {
		err = w.SetFeatureLevel(t.Context(), job.System, model.FeatureLevel)
	}
	if err != nil {
		t.Fatal(err)
	}
	return k, log, writer
}

// damagedKey gives new accounts a data key that opens with no key of the ring.
type damagedKey struct {
	fsm.Sealer
	key model.Sealed
}

func (d damagedKey) NewDataKey(string) model.Sealed { return d.key }

// rotate adds a key to the ring and has the store use it.
func (k *Keyring) rotate(t *testing.T, w *fsm.Writer, tokens []model.TokenKey) {
	t.Helper()
	next, err := k.ring.Load().Rotated()
	if err != nil {
		t.Fatal(err)
	}
	k.ring.Store(next)
	k.sealer.SetRing(next)
	keys := next.Keys()
	newest := keys[len(keys)-1].Number
	was, _ := k.store.DataKey(model.DefaultAccount)
	now, err := k.sealer.Rewrap(model.DefaultAccount, was, newest)
	if err == nil {
		err = w.RotateMasterKey(t.Context(), job.System, newest, was, now, tokens)
	}
	if err != nil {
		t.Fatal(err)
	}
}

// The leader wraps the keys of all accounts again, in batches. A leader that is
// replaced leaves the rest to the next one, and one account that does not open
// holds up none.
func TestRewrapper(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		const accounts = 2*fsm.MaxRewrapped + 10
		k, log, writer := keyedStore(t)
		w := writer(k.sealer)
		var err error
		for i := 0; i < accounts && err == nil; i++ {
			_, err = w.CreateAccount(t.Context(), job.System, model.Account{ID: fmt.Sprint("a", i)})
		}
		if err == nil {
			foreign := k.sealer.NewDataKey("another account")
			_, err = writer(damagedKey{k.sealer, foreign}).CreateAccount(t.Context(), job.System, model.Account{ID: "0-bad"})
		}
		if err != nil {
			t.Fatal(err)
		}
		duty := func(terms time.Duration) {
			ctx, cancel := context.WithTimeout(t.Context(), terms)
			defer cancel()
			r := Rewrapper{Keys: k, Writer: w, Logger: hclog.NewNullLogger()}
			if err := r.Run(ctx, 1); err != nil {
				t.Fatal(err)
			}
		}
		wrapped := func() (by2 int) {
			for _, u := range k.uses(t) {
				if u.Master == 2 {
					by2 = u.Accounts
				}
			}
			return by2
		}
		duty(time.Minute)
		if wrapped() != 0 {
			t.Fatal("keys were wrapped again before the rotation")
		}
		k.rotate(t, w, make([]model.TokenKey, 1))
		duty(rewrapInterval / 2)
		if wrapped() != 1+fsm.MaxRewrapped {
			t.Errorf("a short term wrapped %d", wrapped())
		}
		duty(time.Minute)
		if wrapped() != 1+accounts {
			t.Errorf("in the end %d are wrapped again", wrapped())
		}
		before := log.proposed
		duty(time.Minute)
		if log.proposed != before {
			t.Errorf("%d commands were proposed for nothing", log.proposed-before)
		}
	})
}

func (k *Keyring) uses(t *testing.T) (us []seal.Use) {
	t.Helper()
	if err := k.store.View(func(v model.View) error {
		us = k.ring.Load().Fit(v.DataKeys("")).Uses
		return nil
	}); err != nil {
		t.Fatal(err)
	}
	return us
}

// Tokens of the key before a rotation count until they expire, and none is signed
// by the new key before all nodes know it.
func TestTokenKeys(t *testing.T) {
	t.Parallel()
	k, _, writer := keyedStore(t)
	w := writer(k.sealer)
	now := time.Now()
	expect := func(when time.Duration, want ...[]byte) {
		t.Helper()
		if got := k.TokenKeys(now.Add(when)); !slices.EqualFunc(got, want, bytes.Equal) {
			t.Errorf("after %s there are %d keys, or in another order; want %d", when, len(got), len(want))
		}
	}
	first := k.ring.Load().Derive(tokenLabel, tokenKeySize)
	expect(0, first)
	rotate := func(at time.Duration) []byte {
		t.Helper()
		ks, err := k.nextTokenKeys(now.Add(at))
		if err != nil {
			t.Fatal(err)
		}
		k.rotate(t, w, ks)
		all := k.openTokenKeys()
		return all[len(all)-1].key
	}
	second := rotate(0)
	expect(0, first, second)
	expect(tokenKeyDelay, second, first)
	expect(tokenKeyDelay+tokenKeyOverlap, second)
	third := rotate(time.Hour)
	expect(time.Hour, second, first, third)
	expect(time.Hour+tokenKeyDelay, third, second, first)
	expect(24*time.Hour, third)
	if ks, err := k.nextTokenKeys(now.Add(24 * time.Hour)); err != nil || len(ks) != 2 {
		t.Errorf("%d keys are kept, %v", len(ks), err)
	}
}
