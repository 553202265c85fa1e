package api

import (
	"bytes"
	"context"
	"testing"
	"time"

	"example.com/belfry/api/internal/authtoken"
	"example.com/belfry/fsm/model"
)

// fakeMasterKeys answers what tests set.
type fakeMasterKeys struct {
	status MasterKeyStatus
	err    error
	by     []string
}

func (f *fakeMasterKeys) MasterKeys(context.Context) (MasterKeyStatus, error) { return f.status, nil }

func (f *fakeMasterKeys) RotateMasterKey(_ context.Context, by model.Actor) error {
	f.by = append(f.by, by.Name)
	return f.err
}

func TestMasterKeys(t *testing.T) {
	t.Parallel()
	f := &fakeMasterKeys{}
	h := newHarness(t, func(o *Options) { o.MasterKeys = f })
	if got := h.must(t, "GET", masterKeysPath, keyAdmin, "", 200); got != `{"inUse":0,"nodes":[],"unreachableNodes":[],"accounts":[],"damagedAccounts":[]}` {
		t.Errorf("nothing is %s", got)
	}
	f.status = MasterKeyStatus{
		InUse: 2, Nodes: []NodeMasterKeys{{NodeID: "n1", Keys: []MasterKey{{Number: 1, Check: "aa"}, {Number: 2, Check: "bb"}}}, {NodeID: "n2", Problem: "no"}}, Unreachable: []string{"n3"},
		Accounts: []MasterKeyUse{{Number: 1, Accounts: 3}}, Damaged: []string{"a"},
	}
	want := `{"inUse":2,"nodes":[{"nodeId":"n1","keys":[{"number":1,"check":"aa"},{"number":2,"check":"bb"}]},{"nodeId":"n2","keys":[],"problem":"no"}],` +
		`"unreachableNodes":["n3"],"accounts":[{"number":1,"accounts":3}],"damagedAccounts":["a"]}`
	if got := h.must(t, "GET", masterKeysPath, keyAdmin, "", 200); got != want {
		t.Errorf("got  %s\nwant %s", got, want)
	}
	h.must(t, "GET", masterKeysPath, keyFull, "", 403)
	h.must(t, "GET", masterKeysPath+"?x=1", keyAdmin, "", 400)
	h.must(t, "POST", rotatePath, keyFull, "", 403)
	if len(f.by) > 0 {
		t.Error("rotated for one who may not")
	}
	h.must(t, "POST", rotatePath, keyAdmin, "", 204)
	f.err = model.Errorf(model.CodeConflict, "node n3 lacks master key 2")
	h.must(t, "POST", rotatePath, keyAdmin, "{}", 409)
	if len(f.by) != 2 || f.by[0] == "" {
		t.Errorf("rotated by %q", f.by)
	}
	h = newHarness(t)
	h.must(t, "GET", masterKeysPath, keyAdmin, "", 503)
	h.must(t, "POST", rotatePath, keyAdmin, "", 503)
}

// Tokens are signed by the first key and accepted of all.
func TestToken_keys(t *testing.T) {
	t.Parallel()
	one, two := bytes.Repeat([]byte("1"), shortestTokenKey), bytes.Repeat([]byte("2"), shortestTokenKey)
	keys := [][]byte{one}
	h := newHarness(t, func(o *Options) { o.TokenKeys = func() [][]byte { return keys } })
	bearer := func() string { return issue(h.router.tokens, authtoken.Bearer, "key:k", 1, time.Hour) }
	counts := func(token string) bool { _, ok := h.router.tokens.Parse(token); return ok }
	old := bearer()
	keys = [][]byte{two, one}
	fresh := bearer()
	if !counts(old) || !counts(fresh) {
		t.Error("a token was refused though its key counts")
	}
	if keys = [][]byte{two}; counts(old) || !counts(fresh) {
		t.Error("a token counts without its key, or not with it")
	}
}
