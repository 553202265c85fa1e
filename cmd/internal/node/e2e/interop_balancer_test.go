//go:build interop

package e2e

import (
	"net/http"
	"os"
	"strings"
	"testing"

	"example.com/belfry/cmd/internal/node/nodetest"
	"example.com/belfry/config"
	"example.com/belfry/dispatch/dispatchtest"
)

// startHAProxy runs HAProxy with the example of the manual in front of the nodes.
func startHAProxy(t *testing.T, nodes []*nodetest.Node) (address string) {
	t.Helper()
	files := nodetest.PEMFiles{TB: t, Dir: t.TempDir()}
	cert, key := files.Pair("proxy", dispatchtest.NewCA(t).Issue(t, nodetest.NodeCertificate(30)))
	if err := os.Rename(key, cert+".key"); err != nil { // where HAProxy looks for it
		t.Fatal(err)
	}
	address = dispatchtest.ReserveAddress(t)
	example := manualExample(t, "haproxy", nodes, map[string]string{":443": address, "/etc/haproxy/belfry.pem": cert})
	runProxy(t, "haproxy", "-db", "-n", "100", "-f", files.File("haproxy.cfg", example))
	return address
}

// The load balancers of the manual send no events to a node with a full disk. If all disks are
// full, the API stays reachable and clients get the node's own refusal.
func TestInterop_balancers(t *testing.T) {
	t.Parallel()
	for name, start := range map[string]func(*testing.T, []*nodetest.Node) string{"nginx": startProxy, "HAProxy": startHAProxy} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			const moreThanAnyDisk = 1 << 40
			c := nodetest.NewCluster(t, 3, func(cfg *config.Config) {
				if cfg.NodeID == "n3" {
					cfg.MinFreeDisk = moreThanAnyDisk
				}
			})
			address, client := start(t, c.Nodes), browser(t, "127.0.0.1")
			// Enough requests in a row for every node's turn.
			always := func(method, path, body string, status int, text string) bool {
				for range 12 {
					a := askProxy(t, client, method, "https://"+address+path, body, "Authorization", "App "+nodetest.AdminKey)
					if a.Status != status || !strings.Contains(string(a.Body), text) {
						return false
					}
				}
				return true
			}
			const event = `{"channel":"SMS","event":"DELIVERY","payload":{}}`
			c.Eventually("all events are accepted", func() bool { return always(http.MethodPost, "/events/1/events", event, http.StatusAccepted, "") })

			for i := range 2 {
				c.Nodes[i].Config.MinFreeDisk = moreThanAnyDisk
				c.Restart(i)
			}
			c.Eventually("events are rejected with the reason, and the API works", func() bool {
				return always(http.MethodPost, "/events/1/events", event, http.StatusServiceUnavailable, "nearly full") &&
					always(http.MethodGet, "/cluster/1/nodes", "", http.StatusOK, "n3")
			})
		})
	}
}
