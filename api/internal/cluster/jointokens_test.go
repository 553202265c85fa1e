package cluster_test

import (
	"net/http"
	"strings"
	"testing"

	"example.com/belfry/api"
	"example.com/belfry/api/internal/apitest"
	"example.com/belfry/fsm/model"
)

// A node can do everything, so a token for one takes the right to everything.
func TestJoinTokens(t *testing.T) {
	t.Parallel()
	f := &apitest.FakeJoinTokens{}
	h := apitest.New(t, func(o *api.Options) { o.JoinTokens = f })
	const clusterOnly = "cluster-only-key-0123"
	h.AddKey(t, clusterOnly, model.Key{Account: model.DefaultAccount, Scopes: []model.Scope{model.ScopeAdminCluster}})
	for _, c := range []struct {
		key, method, path string
		status            int
		want              string
	}{
		{clusterOnly, http.MethodPost, apitest.JoinTokensPath, 403, "admin:accounts"},
		{apitest.KeyAdmin, http.MethodPost, apitest.JoinTokensPath, 201, `"token":"the-token"`},
		{clusterOnly, http.MethodGet, apitest.JoinTokensPath, 200, `"usedBy":"n2"`},
		{clusterOnly, http.MethodGet, apitest.AuthorityPath, 200, `{"certificate":"a certificate"}`},
		{clusterOnly, http.MethodDelete, apitest.JoinTokensPath + "/j1", 204, ""},
		{clusterOnly, http.MethodDelete, apitest.JoinTokensPath + "/j2", 404, "there is no join token j2"},
	} {
		if got := h.Must(t, c.method, c.path, c.key, "", c.status); !strings.Contains(got, c.want) {
			t.Errorf("%s %s: %s", c.method, c.path, got)
		}
	}
	if f.By == "" {
		t.Error("nobody has created the token")
	}
	if got := h.Must(t, http.MethodGet, apitest.JoinTokensPath, clusterOnly, "", 200); strings.Contains(got, "hash") {
		t.Errorf("a hash is shown: %s", got)
	}
}
