package node

import (
	"encoding/json"
	"net/http"
	"strings"
	"sync"
	"testing"
)

// Requests on all nodes at once for a link into a missing account all get one, and create the
// account once. The quota of accounts holds.
//
//test:long
func TestCluster_portalLinkCreatesAccount(t *testing.T) {
	t.Parallel()
	const links, body = "/accounts/1/accounts/shop/portal-links", `{"createAccount":true,"embedded":true}`
	c := newTestCluster(t, 3)
	var backend struct{ Key string }
	c.eventually("the scope can be granted", func() bool {
		a := c.do(c.nodes[0], http.MethodPost, "/accounts/1/accounts/default/keys", `{"scopes":["admin:customers"]}`)
		return a.status == http.StatusCreated && json.Unmarshal(a.body, &backend) == nil
	})
	ask := func(node int, path string) answer {
		a, _ := c.served(c.nodes[node], http.MethodPost, path, body, "Authorization", "App "+backend.Key)
		return a
	}
	var asks sync.WaitGroup
	for i := range 12 {
		asks.Go(func() {
			if a := ask(i%3, links); a.status != http.StatusCreated {
				t.Errorf("request %d: %d %s", i, a.status, a.body)
			}
		})
	}
	asks.Wait()
	if log := c.must(c.nodes[1], http.MethodGet, "/accounts/1/accounts/default/audit", nil).body; strings.Count(string(log), `"account.create"`) != 1 {
		t.Errorf("want one new account in %s", log)
	}
	c.must(c.nodes[0], http.MethodPut, "/accounts/1/quotas", `{"accounts":2}`)
	if a := ask(2, acmePortalLinks); a.status != http.StatusBadRequest || !strings.Contains(string(a.body), "quota") {
		t.Errorf("beyond the quota: %d %s", a.status, a.body)
	}
	if a := ask(2, links); a.status != http.StatusCreated {
		t.Errorf("an existing account at the quota: %d %s", a.status, a.body)
	}
}
