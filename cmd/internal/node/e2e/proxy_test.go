package e2e

import (
	"net/http"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"testing"

	"example.com/belfry/cmd/internal/node/nodetest"
	"example.com/belfry/config"
	"example.com/belfry/dispatch/dispatchtest"
)

// A proxy that is down, and then rejects the password, is the operator's incident alone.
func TestNode_egressProxyIncident(t *testing.T) {
	t.Parallel()
	proxy, h := dispatchtest.NewProxy(t, nil), nodetest.NewHook(t)
	proxy.Behave(dispatchtest.ProxyManner{Credentials: "belfry:canary-2"})
	proxy.Stop()
	file := filepath.Join(t.TempDir(), "credentials")
	write := func(credentials string) {
		if err := os.WriteFile(file, []byte(credentials+"\n"), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	write("belfry:canary-1")
	c := nodetest.NewCluster(t, 1, func(cfg *config.Config) { cfg.EgressProxy, cfg.EgressProxyCredentialsFile = proxy.URL, file })
	n := c.Nodes[0]
	get := func(path string) string {
		body := string(c.Must(n, http.MethodGet, path, nil).Body)
		if strings.Contains(body, "canary") || strings.Contains(body, strings.TrimPrefix(proxy.URL, "http://")+`"`) {
			t.Errorf("%s reveals the proxy: %s", path, body)
		}
		return body
	}
	await := func(path, text string) {
		t.Helper()
		c.Eventually(path+" says "+text, func() bool { return strings.Contains(get(path), text) })
	}
	await("/cluster/1/health", "the egress proxy is unreachable") // without any delivery
	await("/metrics", "belfry_webhook_proxy_down 1")
	await("/readyz?verbose", "the egress proxy is unreachable")

	c.Subscribe(n, "SMS", "dlr", h.URL, "DELIVERY")
	report := nodetest.SMSReport("m-1")
	report["eventId"] = "e-1"
	c.Must(n, http.MethodPost, "/events/1/events", report)
	await("/events/1/destinations?profileId=dlr-hook", `"reason":"proxy-down"`)
	test := c.Must(n, http.MethodPost, "/events/1/profiles/dlr-hook/test", map[string]any{"channel": "SMS", "event": "DELIVERY"})
	if !strings.Contains(string(test.Body), "the outgoing proxy of this service is unavailable") {
		t.Errorf("a test event: %s", test)
	}
	proxy.Start()
	await("/cluster/1/health", "the egress proxy rejects this node's credentials")
	if health := get("/events/1/health"); h.Unread() != 0 || !strings.Contains(health, `"failing":0`) {
		t.Errorf("%d requests arrived; health: %s", h.Unread(), health)
	}

	write("belfry:canary-2")
	if err := n.Reload(t.Context()); err != nil {
		t.Fatal(err)
	}
	h.Next(t)
	await("/events/1/events/e-1", `"outcome":"ok"`)
	if got := get("/events/1/events/e-1"); strings.Count(got, `"outcome"`) != 1 || !strings.Contains(got, `"attempt":1`) {
		t.Errorf("want one attempt: %s", got)
	}
	await("/metrics", "belfry_webhook_proxy_down 0")
	if log := c.Log.String(); strings.Contains(log, "canary") || strings.Count(log, "use no attempts") != 1 || !strings.Contains(log, "the egress proxy works again") {
		t.Errorf("log:\n%s", log)
	}
}

// The idle tunnels of one node fill a proxy whose 403 looks like a rule's to a node that has none.
//
//test:long
func TestCluster_sharedProxy(t *testing.T) {
	t.Parallel()
	const places = 4
	proxy := dispatchtest.NewProxy(t, nil)
	proxy.Behave(dispatchtest.ProxyManner{Clients: places, WhenFull: "403 Forbidden"})
	c := nodetest.NewCluster(t, 3, func(cfg *config.Config) { cfg.EgressProxy = proxy.URL })
	for i := range places + 1 {
		n, h, id := c.Nodes[i/places], nodetest.NewHook(t), "p"+strconv.Itoa(i)
		c.Must(n, http.MethodPost, "/subscriptions/1/profiles", map[string]any{"profileId": id, "webhook": map[string]any{"notifyUrl": h.URL}})
		test := c.Must(n, http.MethodPost, "/events/1/profiles/"+id+"/test", map[string]any{"channel": "SMS", "event": "DELIVERY"})
		if h.Unread() == 0 {
			t.Fatalf("%s: %s", id, test)
		}
	}
	if log := c.Log.String(); !strings.Contains(log, "the egress proxy is full") {
		t.Errorf("log:\n%s", log)
	}
}
