package node

import (
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"example.com/belfry/cmd/internal/node/datadir"
	"example.com/belfry/dispatch/event"
)

// counted waits until a node has that many deliveries of acme in every window, and misses nothing.
func (c *testCluster) counted(tn *testNode, when string, want int64) {
	c.tb.Helper()
	for _, window := range []string{"1h", "24h", "30d"} {
		c.eventually(fmt.Sprintf("%s: %s counts %d deliveries in %s", when, tn.cfg.NodeID, want, window), func() bool {
			st := decode[event.Stats](c.tb, c.must(tn, http.MethodGet, "/events/1/stats?accountId=acme&window="+window, nil))
			return st.Total.Delivered == want && st.Total.Backlog == 0 && st.Total.LastDeliveredAt.IsZero() == (want == 0) && st.IncompleteBefore.IsZero() && len(st.Unreachable) == 0
		})
	}
}

// startAcme creates the account with a subscription.
func (c *testCluster) startAcme(name, url string) {
	c.tb.Helper()
	c.must(c.nodes[0], http.MethodPost, "/accounts/1/accounts", map[string]any{"accountId": "acme", "name": name})
	c.served(c.nodes[0], http.MethodPost, "/subscriptions/1/subscription/SMS", map[string]any{
		"subscriptionId": "s", "events": []string{"DELIVERY"}, "profile": map[string]any{"profileId": "p", "webhook": map[string]any{"notifyUrl": url}},
	}, "Belfry-Account", "acme")
}

//test:long
func TestNode_statsOutlastNodes(t *testing.T) {
	t.Parallel()
	c := newTestCluster(t, 3)
	c.startAcme("Acme", newHook(t).URL)
	for i := range 9 {
		c.must(c.nodes[i%3], http.MethodPost, "/events/1/events?accountId=acme", smsReport(fmt.Sprint("e", i)))
	}
	c.counted(c.nodes[0], "at first", 9)
	for _, tn := range c.nodes {
		c.stop(tn)
	}
	// The first node to stop has handed over its figures, so its file is not needed.
	if err := os.WriteFile(filepath.Join(c.nodes[0].cfg.DataDir, datadir.StatsFile), []byte("damaged beyond recognition"), 0o600); err != nil {
		t.Fatal(err)
	}
	for i, tn := range c.nodes {
		cfg := tn.cfg
		cfg.Bootstrap = false
		c.nodes[i] = c.start(cfg)
	}
	for _, tn := range c.nodes {
		c.counted(tn, "after a restart of all", 9)
	}
}

func TestNode_usageOfDeletedAccount(t *testing.T) {
	t.Parallel()
	c, h := newTestCluster(t, 1), newHook(t)
	n := c.nodes[0]
	c.startAcme("First", h.URL)
	c.must(n, http.MethodPost, "/events/1/events?accountId=acme", []any{smsReport("a"), smsReport("b")})
	c.counted(n, "of the first account", 2)
	c.inAcme(http.MethodDelete, "/subscriptions/1/subscription/SMS/s", nil)
	c.inAcme(http.MethodDelete, "/subscriptions/1/profiles/p", nil)
	c.must(n, http.MethodDelete, "/accounts/1/accounts/acme", nil)
	c.startAcme("Second", h.URL)
	c.counted(n, "of the second account", 0)
	c.must(n, http.MethodPost, "/events/1/events?accountId=acme", smsReport("c"))
	c.counted(n, "of the second account", 1)
	c.restart(0)
	n = c.nodes[0]
	c.counted(n, "after a restart", 1)
	own, all := c.must(n, http.MethodGet, "/events/1/stats/usage?accountId=acme", nil), c.must(n, http.MethodGet, "/events/1/stats/usage?allAccounts=true", nil)
	const first, second = `"acme",,"true","2"`, `"acme","Second","false","1"`
	if own, all := string(own.body), string(all.body); strings.Contains(own, first) || !strings.Contains(own, second) || !strings.Contains(all, first) || !strings.Contains(all, second) {
		t.Errorf("the account has\n%s\nand the platform\n%s", own, all)
	}
	st := decode[event.Stats](t, c.must(n, http.MethodGet, "/events/1/stats?allAccounts=true&window=30d", nil))
	if st.Total.Delivered != 3 || len(st.Accounts) != 1 || st.Accounts[0].AccountName != "Second" || st.Accounts[0].Account != "acme" {
		t.Errorf("the platform has %+v", st)
	}
}

// The file still has the figures of a deleted profile.
func TestNode_statsOfDeletedProfile(t *testing.T) {
	t.Parallel()
	c := newTestCluster(t, 1)
	c.startAcme("Acme", newHook(t).URL)
	c.must(c.nodes[0], http.MethodPost, "/events/1/events?accountId=acme", smsReport("a"))
	c.counted(c.nodes[0], "at first", 1)
	c.restart(0)
	c.inAcme(http.MethodDelete, "/subscriptions/1/subscription/SMS/s", nil)
	c.inAcme(http.MethodDelete, "/subscriptions/1/profiles/p", nil)
	c.restart(0)
	<-c.nodes[0].statsFile.Loaded()
	if st := decode[event.Stats](t, c.must(c.nodes[0], http.MethodGet, "/events/1/stats?accountId=acme&window=30d", nil)); len(st.Profiles) > 0 || !st.IncompleteBefore.IsZero() {
		t.Errorf("after a restart: %+v", st)
	}
}
