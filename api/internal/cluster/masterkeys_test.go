package cluster_test

import (
	"bytes"
	"testing"
	"time"

	"example.com/belfry/api"
	"example.com/belfry/api/client"
	"example.com/belfry/api/internal/apitest"
	"example.com/belfry/api/internal/credential"
	"example.com/belfry/fsm/model"
)

func TestMasterKeys(t *testing.T) {
	t.Parallel()
	f := &apitest.FakeMasterKeys{}
	h := apitest.New(t, func(o *api.Options) { o.MasterKeys = f })
	if got := h.Must(t, "GET", apitest.MasterKeysPath, apitest.KeyAdmin, "", 200); got != `{"inUse":0,"nodes":[],"unreachableNodes":[],"accounts":[],"damagedAccounts":[]}` {
		t.Errorf("nothing is %s", got)
	}
	f.StatusResult = client.MasterKeys{
		InUse: 2, Nodes: []client.NodeMasterKeys{{NodeID: "n1", Keys: []client.MasterKey{{Number: 1, Check: "aa"}, {Number: 2, Check: "bb"}}}, {NodeID: "n2", Problem: "no"}}, Unreachable: []string{"n3"},
		Accounts: []client.MasterKeyUse{{Number: 1, Accounts: 3}}, Damaged: []string{"a"},
	}
	want := `{"inUse":2,"nodes":[{"nodeId":"n1","keys":[{"number":1,"check":"aa"},{"number":2,"check":"bb"}]},{"nodeId":"n2","keys":[],"problem":"no"}],` +
		`"unreachableNodes":["n3"],"accounts":[{"number":1,"accounts":3}],"damagedAccounts":["a"]}`
	if got := h.Must(t, "GET", apitest.MasterKeysPath, apitest.KeyAdmin, "", 200); got != want {
		t.Errorf("got  %s\nwant %s", got, want)
	}
	h.Must(t, "GET", apitest.MasterKeysPath, apitest.KeyFull, "", 403)
	h.Must(t, "GET", apitest.MasterKeysPath+"?x=1", apitest.KeyAdmin, "", 400)
	h.Must(t, "POST", apitest.RotatePath, apitest.KeyFull, "", 403)
	if len(f.By) > 0 {
		t.Error("rotated for one who may not")
	}
	h.Must(t, "POST", apitest.RotatePath, apitest.KeyAdmin, "", 204)
	f.Err = model.Errorf(model.CodeConflict, "node n3 lacks master key 2")
	h.Must(t, "POST", apitest.RotatePath, apitest.KeyAdmin, "{}", 409)
	if len(f.By) != 2 || f.By[0] == "" {
		t.Errorf("rotated by %q", f.By)
	}
}

// Tokens are signed by the first key and accepted of all.
func TestToken_keys(t *testing.T) {
	t.Parallel()
	one, two := bytes.Repeat([]byte("1"), apitest.TokenKeySize), bytes.Repeat([]byte("2"), apitest.TokenKeySize)
	keys := [][]byte{one}
	h := apitest.New(t, func(o *api.Options) { o.TokenKeys = func() [][]byte { return keys } })
	bearer := func() string { return apitest.Issue(h.Router.Tokens, credential.Bearer, "key:k", 1, time.Hour) }
	counts := func(token string) bool { _, ok := h.Router.Tokens.Parse(token); return ok }
	old := bearer()
	keys = [][]byte{two, one}
	fresh := bearer()
	if !counts(old) || !counts(fresh) {
		t.Error("a token was refused though its key counts")
	}
	keys = [][]byte{two}
	if counts(old) || !counts(fresh) {
		t.Error("a token counts without its key, or not with it")
	}
}
