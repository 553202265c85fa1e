package node_test

import (
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"example.com/belfry/cmd/internal/node/datadir"
	"example.com/belfry/cmd/internal/node/nodetest"
	"example.com/belfry/dispatch/event"
)

// awaitCounted waits until a node has that many deliveries of acme in every window, and misses nothing.
func awaitCounted(c *nodetest.Cluster, tn *nodetest.Node, when string, want int64) {
	c.TB.Helper()
	for _, window := range []string{"1h", "24h", "30d"} {
		c.Eventually(fmt.Sprintf("%s: %s counts %d deliveries in %s", when, tn.Config.NodeID, want, window), func() bool {
			st := nodetest.Decode[event.Stats](c.TB, c.Must(tn, http.MethodGet, "/events/1/stats?accountId=acme&window="+window, nil))
			return st.Total.Delivered == want && st.Total.Backlog == 0 && st.Total.LastDeliveredAt.IsZero() == (want == 0) && st.IncompleteBefore.IsZero() && len(st.Unreachable) == 0
		})
	}
}

// startAcme creates the account with a subscription.
func startAcme(c *nodetest.Cluster, name, url string) {
	c.TB.Helper()
	c.Must(c.Nodes[0], http.MethodPost, "/accounts/1/accounts", map[string]any{"accountId": "acme", "name": name})
	c.Served(c.Nodes[0], http.MethodPost, "/subscriptions/1/subscription/SMS", map[string]any{
		"subscriptionId": "s", "events": []string{"DELIVERY"}, "profile": map[string]any{"profileId": "p", "webhook": map[string]any{"notifyUrl": url}},
	}, "Belfry-Account", "acme")
}

//test:long
func TestNode_statsOutlastNodes(t *testing.T) {
	t.Parallel()
	c := nodetest.NewCluster(t, 3)
	startAcme(c, "Acme", nodetest.NewHook(t).URL)
	for i := range 9 {
		c.Must(c.Nodes[i%3], http.MethodPost, "/events/1/events?accountId=acme", nodetest.SMSReport(fmt.Sprint("e", i)))
	}
	awaitCounted(c, c.Nodes[0], "at first", 9)
	for _, tn := range c.Nodes {
		c.Stop(tn)
	}
	// The first node to stop has handed over its figures, so its file is not needed.
	if err := os.WriteFile(filepath.Join(c.Nodes[0].Config.DataDir, datadir.StatsFile), []byte("damaged beyond recognition"), 0o600); err != nil {
		t.Fatal(err)
	}
	for i, tn := range c.Nodes {
		cfg := tn.Config
		cfg.Bootstrap = false
		c.Nodes[i] = c.Start(cfg)
	}
	for _, tn := range c.Nodes {
		awaitCounted(c, tn, "after a restart of all", 9)
	}
}

func TestNode_usageOfDeletedAccount(t *testing.T) {
	t.Parallel()
	c, h := nodetest.NewCluster(t, 1), nodetest.NewHook(t)
	n := c.Nodes[0]
	startAcme(c, "First", h.URL)
	c.Must(n, http.MethodPost, "/events/1/events?accountId=acme", []any{nodetest.SMSReport("a"), nodetest.SMSReport("b")})
	awaitCounted(c, n, "of the first account", 2)
	c.InAcme(http.MethodDelete, "/subscriptions/1/subscription/SMS/s", nil)
	c.InAcme(http.MethodDelete, "/subscriptions/1/profiles/p", nil)
	c.Must(n, http.MethodDelete, "/accounts/1/accounts/acme", nil)
	startAcme(c, "Second", h.URL)
	awaitCounted(c, n, "of the second account", 0)
	c.Must(n, http.MethodPost, "/events/1/events?accountId=acme", nodetest.SMSReport("c"))
	awaitCounted(c, n, "of the second account", 1)
	c.Restart(0)
	n = c.Nodes[0]
	awaitCounted(c, n, "after a restart", 1)
	own, all := c.Must(n, http.MethodGet, "/events/1/stats/usage?accountId=acme", nil), c.Must(n, http.MethodGet, "/events/1/stats/usage?allAccounts=true", nil)
	const first, second = `"acme",,"true","2"`, `"acme","Second","false","1"`
	if own, all := string(own.Body), string(all.Body); strings.Contains(own, first) || !strings.Contains(own, second) || !strings.Contains(all, first) || !strings.Contains(all, second) {
		t.Errorf("the account has\n%s\nand the platform\n%s", own, all)
	}
	st := nodetest.Decode[event.Stats](t, c.Must(n, http.MethodGet, "/events/1/stats?allAccounts=true&window=30d", nil))
	if st.Total.Delivered != 3 || len(st.Accounts) != 1 || st.Accounts[0].AccountName != "Second" || st.Accounts[0].Account != "acme" {
		t.Errorf("the platform has %+v", st)
	}
}

// The file still has the figures of a deleted profile.
func TestNode_statsOfDeletedProfile(t *testing.T) {
	t.Parallel()
	c := nodetest.NewCluster(t, 1)
	startAcme(c, "Acme", nodetest.NewHook(t).URL)
	c.Must(c.Nodes[0], http.MethodPost, "/events/1/events?accountId=acme", nodetest.SMSReport("a"))
	awaitCounted(c, c.Nodes[0], "at first", 1)
	c.Restart(0)
	c.InAcme(http.MethodDelete, "/subscriptions/1/subscription/SMS/s", nil)
	c.InAcme(http.MethodDelete, "/subscriptions/1/profiles/p", nil)
	c.Restart(0)
	<-c.Nodes[0].StatsFile().Loaded()
	if st := nodetest.Decode[event.Stats](t, c.Must(c.Nodes[0], http.MethodGet, "/events/1/stats?accountId=acme&window=30d", nil)); len(st.Profiles) > 0 || !st.IncompleteBefore.IsZero() {
		t.Errorf("after a restart: %+v", st)
	}
}
