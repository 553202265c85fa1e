package fsm

import (
	"bytes"
	"testing"
	"time"

	"example.com/belfry/fsm/model"
	"example.com/belfry/fsm/seal"
)

// A rotation leaves secrets readable and accounts as they look, and its records
// say who did it and which key is used, nothing else.
func TestWriter_rotation(t *testing.T) {
	t.Parallel()
	s := newStore(t)
	ring, err := seal.NewRing()
	if err != nil {
		t.Fatal(err)
	}
	sealer := seal.NewSealer(ring, s.DataKey)
	l := &local{t: t, s: s}
	w := NewWriter(WriterOptions{Proposer: l, Sealer: sealer, Store: s, Now: func() time.Time { return epoch }, CatchUp: l.catchUp})
	by := model.Actor{Name: "system"}
	if err := w.Bootstrap(t.Context(), by, model.Account{ID: "default"}, testKey("default", "root", model.ScopeAdminAccounts)); err != nil {
		t.Fatal(err)
	}
	before, err := w.CreateAccount(t.Context(), by, model.Account{ID: "a"})
	if err != nil {
		t.Fatal(err)
	}
	secret, err := sealer.Seal("a", model.EntitySecurity, "s", model.FieldPassword, model.NewSecret("p"))
	if err != nil {
		t.Fatal(err)
	}
	next, err := ring.Rotated()
	if err != nil {
		t.Fatal(err)
	}
	sealer.SetRing(next)
	wrapped := func(account string) (was, now model.Sealed) {
		t.Helper()
		was, _ = s.DataKey(account)
		if now, err = sealer.Rewrap(account, was, 2); err != nil {
			t.Fatal(err)
		}
		return was, now
	}
	was, now := wrapped("default")
	tokens := []model.TokenKey{{Key: model.Sealed("t"), From: epoch}}
	if err := w.RotateMasterKey(t.Context(), by, 2, was, now, tokens); err != nil {
		t.Fatal(err)
	}
	was, now = wrapped("a")
	if err := w.RewrapDataKeys(t.Context(), by, 2, []RewrappedKey{{"a", was, now}}); err != nil {
		t.Fatal(err)
	}
	if r := lastRecord(t, s); r.Action != "masterkey.rewrap" || r.Object != "2" || len(r.Changes) > 0 || r.ChangesCut {
		t.Errorf("the record is %+v", r)
	}
	after, err := s.Account("a")
	if err != nil || after.Meta != before.Meta || bytes.Equal(after.DataKey, before.DataKey) {
		t.Errorf("the account became %+v, %v", after.Meta, err)
	}
	if got, err := sealer.Open("a", model.EntitySecurity, "s", model.FieldPassword, secret); err != nil || got.Reveal() != "p" {
		t.Errorf("the secret: %v", err)
	}
	if got, err := s.TokenKeys(); err != nil || len(got) != 1 || !got[0].From.Equal(epoch) {
		t.Errorf("keys of tokens: %+v, %v", got, err)
	}
	for _, account := range []string{"a", "default"} {
		k, _ := s.DataKey(account)
		if master, ok := seal.WrappedBy(k); !ok || master != 2 {
			t.Errorf("%s is wrapped by %d", account, master)
		}
	}
}
