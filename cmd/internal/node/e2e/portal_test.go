package e2e

import (
	"encoding/json"
	"net/http"
	"strings"
	"sync"
	"testing"

	"example.com/belfry/cmd/internal/node/nodetest"
)

const acmePortalLinks = "/accounts/1/accounts/acme/portal-links"

// addPortalAccount creates acme, and waits until the cluster has the feature level of links.
func addPortalAccount(c *nodetest.Cluster) {
	c.TB.Helper()
	c.Must(c.Nodes[0], http.MethodPost, "/accounts/1/accounts", `{"accountId":"acme","name":"Acme Ltd"}`)
	c.Eventually("links can be made", func() bool {
		return c.Do(c.Nodes[0], http.MethodPost, acmePortalLinks, `{}`).Status == http.StatusCreated
	})
}

// INV fsm-portal-link-once: of clicks on all nodes at once, one gets a session. It works on every node
// until the link is revoked.
func TestCluster_portalLinkWorksOnce(t *testing.T) {
	t.Parallel()
	c := nodetest.NewCluster(t, 3)
	addPortalAccount(c)
	var link struct{ URL, LinkID string }
	var session struct{ Token string }
	c.Eventually("a link opens", func() bool { // an election can take the answer of the winner
		if err := json.Unmarshal(c.Must(c.Nodes[0], http.MethodPost, acmePortalLinks, `{}`).Body, &link); err != nil {
			t.Fatal(err)
		}
		_, token, _ := strings.Cut(link.URL, "token=")
		answers := make([]nodetest.Response, 12)
		var clicks sync.WaitGroup
		for i := range answers {
			clicks.Go(func() {
				answers[i] = c.Do(c.Nodes[i%3], http.MethodPost, "/auth/1/portal-session", `{"token":"`+token+`"}`)
			})
		}
		clicks.Wait()
		for _, a := range answers {
			if a.Status == http.StatusOK && (session.Token != "" || json.Unmarshal(a.Body, &session) != nil) {
				t.Fatalf("want one session: %v", answers)
			}
		}
		return session.Token != ""
	})
	everywhere := func(status int) {
		for _, tn := range c.Nodes {
			c.Eventually(tn.Config.NodeID+" says "+http.StatusText(status), func() bool { return sessionWorks(c, tn, "IBSSO "+session.Token) == status })
		}
	}
	everywhere(http.StatusOK)
	c.Must(c.Nodes[1], http.MethodDelete, acmePortalLinks+"/"+link.LinkID, nil)
	everywhere(http.StatusUnauthorized)
	log := string(c.Must(c.Nodes[2], http.MethodGet, "/accounts/1/accounts/acme/audit", nil).Body)
	for _, want := range []string{"portal.create", "events:test", "portal.open", "portal:" + link.LinkID, "portal.revoke"} {
		if !strings.Contains(log, want) {
			t.Errorf("the audit log lacks %s: %s", want, log)
		}
	}
}
