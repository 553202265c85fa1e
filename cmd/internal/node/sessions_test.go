package node

import (
	"encoding/json"
	"net/http"
	"testing"
	"time"
)

const (
	sessionOfNode = "/auth/1/session"
	usersOfNode   = "/accounts/1/accounts/default/users"
)

// signIn opens a session at a node and gives its Authorization header.
func (c *testCluster) signIn(tn *testNode, body string) string {
	c.tb.Helper()
	got, _ := c.served(tn, http.MethodPost, sessionOfNode, body)
	var out struct {
		Token string `json:"token"`
	}
	if err := json.Unmarshal(got.body, &out); err != nil || got.status != http.StatusOK {
		c.tb.Fatalf("sign-in: %d %s, %v", got.status, got.body, err)
	}
	return "IBSSO " + out.Token
}

// works reports what a node says to the token.
func (c *testCluster) works(tn *testNode, token string) int {
	c.tb.Helper()
	return c.do(tn, http.MethodGet, sessionOfNode, nil, "Authorization", token).status
}

// A user who was disabled and is enabled again has lost their sessions on every
// node. A sign-out on a node that is alone says that it is not confirmed, and the
// others know it as soon as there is a quorum.
//
//test:long
func TestCluster_sessionsEnd(t *testing.T) {
	t.Parallel()
	const ana = `{"username":"ana","password":"the-password-of-ana"`
	c := newTestCluster(t, 3)
	c.must(c.nodes[0], http.MethodPost, usersOfNode, ana+`,"scopes":["subscriptions:read"]}`)
	old := c.signIn(c.nodes[0], ana+`}`)
	for _, tn := range c.nodes {
		if got, _ := c.served(tn, http.MethodGet, sessionOfNode, nil, "Authorization", old); got.status != http.StatusOK {
			t.Errorf("%s says %d to a new session", tn.cfg.NodeID, got.status)
		}
	}
	for _, change := range []string{`{"disabled":true}`, `{"disabled":false}`} {
		c.must(c.nodes[1], http.MethodPut, usersOfNode+"/ana", change)
	}
	for _, tn := range c.nodes {
		c.eventually("the session has ended on "+tn.cfg.NodeID, func() bool { return c.works(tn, old) == http.StatusUnauthorized })
	}

	token := c.signIn(c.nodes[0], ana+`}`)
	c.stop(c.nodes[1])
	c.stop(c.nodes[2])
	end := func() int {
		return c.do(c.nodes[0], http.MethodDelete, sessionOfNode, nil, "Authorization", token).status
	}
	if got := end(); got != http.StatusServiceUnavailable {
		t.Errorf("a sign-out without a quorum: %d", got)
	}
	if got := c.works(c.nodes[0], token); got != http.StatusUnauthorized {
		t.Errorf("the node says %d to a session that was ended at it", got)
	}
	c.nodes[1] = c.start(c.nodes[1].cfg)
	back := time.Now()
	c.eventually("the other node knows of the sign-out", func() bool { return c.works(c.nodes[1], token) == http.StatusUnauthorized })
	t.Logf("the other node knew %v after it was back", time.Since(back))
}
