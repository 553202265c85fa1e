package e2e

import (
	"encoding/json"
	"net/http"
	"testing"
	"time"

	"example.com/belfry/cmd/internal/node/nodetest"
)

const (
	sessionOfNode = "/auth/1/session"
	usersOfNode   = "/accounts/1/accounts/default/users"
)

// signIn opens a session at a node and gives its Authorization header.
func signIn(c *nodetest.Cluster, tn *nodetest.Node, body string) string {
	c.TB.Helper()
	got, _ := c.Served(tn, http.MethodPost, sessionOfNode, body)
	var out struct {
		Token string `json:"token"`
	}
	if err := json.Unmarshal(got.Body, &out); err != nil || got.Status != http.StatusOK {
		c.TB.Fatalf("sign-in: %d %s, %v", got.Status, got.Body, err)
	}
	return "IBSSO " + out.Token
}

// sessionWorks reports what a node says to the token.
func sessionWorks(c *nodetest.Cluster, tn *nodetest.Node, token string) int {
	c.TB.Helper()
	return c.Do(tn, http.MethodGet, sessionOfNode, nil, "Authorization", token).Status
}

// A user who was disabled and is enabled again has lost their sessions on every
// node. A sign-out on a node that is alone says that it is not confirmed, and the
// others know it as soon as there is a quorum.
//
//test:long
func TestCluster_sessionsEnd(t *testing.T) {
	t.Parallel()
	const ana = `{"username":"ana","password":"the-password-of-ana"`
	c := nodetest.NewCluster(t, 3)
	c.Must(c.Nodes[0], http.MethodPost, usersOfNode, ana+`,"scopes":["subscriptions:read"]}`)
	old := signIn(c, c.Nodes[0], ana+`}`)
	for _, tn := range c.Nodes {
		if got, _ := c.Served(tn, http.MethodGet, sessionOfNode, nil, "Authorization", old); got.Status != http.StatusOK {
			t.Errorf("%s says %d to a new session", tn.Config.NodeID, got.Status)
		}
	}
	for _, change := range []string{`{"disabled":true}`, `{"disabled":false}`} {
		c.Must(c.Nodes[1], http.MethodPut, usersOfNode+"/ana", change)
	}
	for _, tn := range c.Nodes {
		c.Eventually("the session has ended on "+tn.Config.NodeID, func() bool { return sessionWorks(c, tn, old) == http.StatusUnauthorized })
	}

	token := signIn(c, c.Nodes[0], ana+`}`)
	c.Stop(c.Nodes[1])
	c.Stop(c.Nodes[2])
	end := func() int {
		return c.Do(c.Nodes[0], http.MethodDelete, sessionOfNode, nil, "Authorization", token).Status
	}
	if got := end(); got != http.StatusServiceUnavailable {
		t.Errorf("a sign-out without a quorum: %d", got)
	}
	if got := sessionWorks(c, c.Nodes[0], token); got != http.StatusUnauthorized {
		t.Errorf("the node says %d to a session that was ended at it", got)
	}
	c.Nodes[1] = c.Start(c.Nodes[1].Config)
	back := time.Now()
	c.Eventually("the other node knows of the sign-out", func() bool { return sessionWorks(c, c.Nodes[1], token) == http.StatusUnauthorized })
	t.Logf("the other node knew %v after it was back", time.Since(back))
}
