package fsm

import (
	"strings"
	"testing"

	"example.com/belfry/fsm/model"
)

// INV fsm-rate-granted.
func TestRate_granted(t *testing.T) {
	t.Parallel()
	s := newStoreAt(t, model.LevelTwo)
	operator, held, user := inNameOf("key:root", epoch), inNameOf("key:held", epoch), inNameOf("user:ana", epoch)
	keyOf := func(id string, rate int) model.Key {
		k := testKey("a", id, model.ScopeAccountsManage)
		k.RequestRate = rate
		return k
	}
	set := func(by Header, rate int) Command {
		return UpdateKey{by, "a", "held", model.KeyPatch{RequestRate: model.Some(rate)}}
	}
	password := func(by Header) Command {
		return UpdateUser{by, "a", "ana", model.UserPatch{PasswordHash: model.Some("$argon2id$y")}}
	}
	mustDo(t, s, bootstrap(), CreateAccount{operator, testAccount("a")}, CreateKey{operator, keyOf("held", 6)},
		set(held, 5), UpdateKey{operator, "a", "held", model.KeyPatch{Scopes: model.Some([]model.Scope{model.ScopeAccountsManage, model.ScopeEventsRead})}})
	if k, err := s.Key("held"); err != nil || strings.Contains(string(encodeRow(k)), "grantedRate") || strings.Contains(string(encodeRow(k)), "history") {
		t.Errorf("below level three: %s, %v", encodeRow(k), err)
	}
	mustDo(t, s, SetFeatureLevel{operator, model.FeatureLevel})
	ana := testUser("a", "ana")
	ana.Scopes = []model.Scope{model.ScopeAccountsManage}
	for i, step := range []struct {
		c    Command
		of   string
		want model.Rate
	}{
		{set(held, 3), "held", model.Rate{Chosen: 3, Granted: 5}},
		{set(held, 0), "held", model.Rate{Granted: 5}},
		{UpdateKey{operator, "a", "held", model.KeyPatch{Name: model.Some("n")}}, "held", model.Rate{Granted: 5}},
		{set(held, 900), "held", model.Rate{Chosen: 900, Granted: 5}},
		{CreateKey{held, keyOf("child", 0)}, "child", model.Rate{Granted: 5}},
		{CreateUser{held, ana}, "ana", model.Rate{Granted: 5}},
		{password(user), "ana", model.Rate{Granted: 5}},
		{CreateKey{user, keyOf("grandchild", 2)}, "grandchild", model.Rate{Chosen: 2, Granted: 5}},
		{password(operator), "ana", model.Rate{}},
		{CreateKey{user, keyOf("free", 2)}, "free", model.Rate{Chosen: 2}},
		{set(user, 7), "held", model.Rate{Chosen: 7, Granted: 5}},
		{password(held), "ana", model.Rate{Granted: 5}},
		{set(operator, 7), "held", model.Rate{Chosen: 7, Granted: 7}},
	} {
		mustDo(t, s, step.c)
		k, _ := s.Key(step.of)
		got := k.Rate()
		if u, err := s.User(step.of); err == nil {
			got = u.Rate()
		}
		if got != step.want {
			t.Errorf("step %d: %s has %+v, want %+v", i, step.of, got, step.want)
		}
	}
}
