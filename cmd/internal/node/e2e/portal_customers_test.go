package e2e

import (
	"encoding/json"
	"net/http"
	"strings"
	"sync"
	"testing"

	"example.com/belfry/cmd/internal/node/nodetest"
)

// Requests on all nodes at once for a link into a missing account all get one, and create the
// account once. The quota of accounts holds.
//
//test:long
func TestCluster_portalLinkCreatesAccount(t *testing.T) {
	t.Parallel()
	const links, body = "/accounts/1/accounts/shop/portal-links", `{"createAccount":true,"embedded":true}`
	c := nodetest.NewCluster(t, 3)
	var backend struct{ Key string }
	c.Eventually("the scope can be granted", func() bool {
		a := c.Do(c.Nodes[0], http.MethodPost, "/accounts/1/accounts/default/keys", `{"scopes":["admin:customers"]}`)
		return a.Status == http.StatusCreated && json.Unmarshal(a.Body, &backend) == nil
	})
	ask := func(node int, path string) nodetest.Response {
		a, _ := c.Served(c.Nodes[node], http.MethodPost, path, body, "Authorization", "App "+backend.Key)
		return a
	}
	var asks sync.WaitGroup
	for i := range 12 {
		asks.Go(func() {
			if a := ask(i%3, links); a.Status != http.StatusCreated {
				t.Errorf("request %d: %d %s", i, a.Status, a.Body)
			}
		})
	}
	asks.Wait()
	if log := c.Must(c.Nodes[1], http.MethodGet, "/accounts/1/accounts/default/audit", nil).Body; strings.Count(string(log), `"account.create"`) != 1 {
		t.Errorf("want one new account in %s", log)
	}
	c.Must(c.Nodes[0], http.MethodPut, "/accounts/1/quotas", `{"accounts":2}`)
	if a := ask(2, acmePortalLinks); a.Status != http.StatusBadRequest || !strings.Contains(string(a.Body), "quota") {
		t.Errorf("beyond the quota: %d %s", a.Status, a.Body)
	}
	if a := ask(2, links); a.Status != http.StatusCreated {
		t.Errorf("an existing account at the quota: %d %s", a.Status, a.Body)
	}
}
