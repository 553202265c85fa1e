package fsm

import (
	"testing"
	"time"

	"example.com/belfry/fsm/model"
)

// A key that was disabled or had expired, and an account that was disabled, have no
// tokens from before, from feature level two on; other changes end none.
func TestTokens_ended(t *testing.T) {
	t.Parallel()
	h := head(epoch)
	key := func(p model.KeyPatch) Command { return UpdateKey{h, "a", "k", p} }
	account := func(p model.AccountPatch) Command { return UpdateAccount{h, "a", p} }
	k := testKey("a", "k", model.ScopeEventsRead, model.ScopeEventsWrite)
	k.ExpiresAt = epoch.Add(time.Hour)
	for name, tt := range map[string]struct {
		c            Command
		key, account bool
	}{
		"disabled":          {key(model.KeyPatch{Disabled: model.Some(true)}), true, false},
		"fewer scopes":      {key(model.KeyPatch{Scopes: model.Some([]model.Scope{model.ScopeEventsRead})}), false, false},
		"an end":            {key(model.KeyPatch{ExpiresMs: model.Some(epoch.UnixMilli())}), false, false},
		"after its end":     {UpdateKey{head(epoch.Add(time.Hour)), "a", "k", model.KeyPatch{ExpiresMs: model.Null[int64]()}}, true, false},
		"another name":      {key(model.KeyPatch{Name: model.Some("n")}), false, false},
		"account disabled":  {account(model.AccountPatch{Disabled: model.Some(true)}), false, true},
		"account's name":    {account(model.AccountPatch{Name: model.Some("n")}), false, false},
		"account not ended": {account(model.AccountPatch{Disabled: model.Some(false)}), false, false},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			for _, level := range []uint64{1, model.LevelTwo, model.FeatureLevel} {
				s := seededAt(t, level)
				mustDo(t, s, CreateKey{h, k}, tt.c)
				k, err1 := s.Key("k")
				a, err2 := s.Account("a")
				if err1 != nil || err2 != nil {
					t.Fatal(err1, err2)
				}
				want := func(ended bool) uint64 {
					if ended && level >= model.LevelTwo {
						return s.AppliedIndex()
					}
					return 0
				}
				if k.TokensEnded != want(tt.key) || a.TokensEnded != want(tt.account) {
					t.Errorf("level %d: tokens of the key ended at %d, of the account at %d", level, k.TokensEnded, a.TokensEnded)
				}
			}
		})
	}
}
