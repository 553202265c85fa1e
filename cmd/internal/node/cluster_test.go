package node_test

import (
	"fmt"
	"net/http"
	"strconv"
	"strings"
	"testing"

	"example.com/belfry/cmd/internal/node/nodetest"
	"example.com/belfry/config"
)

func TestCluster_anyNodeServesEverything(t *testing.T) {
	t.Parallel()
	c := nodetest.NewCluster(t, 3)
	h := nodetest.NewHook(t)
	c.WaitBalanced(c.Nodes[2], "n1", "n2", "n3")

	// What one node has answered, every other node reads at once.
	for i, tn := range c.Nodes {
		channel := []string{"SMS", "EMAIL", "VIBER"}[i]
		c.Subscribe(tn, channel, "dlr", h.URL+"/"+channel, "DELIVERY")
		for _, reader := range c.Nodes {
			path := "/subscriptions/1/subscription/" + channel + "/dlr"
			if a, _ := c.Served(reader, http.MethodGet, path, nil); a.Status != 200 {
				t.Errorf("%s reads what %s wrote: %s", reader.Config.NodeID, tn.Config.NodeID, a)
			}
		}
		c.Must(c.Nodes[(i+1)%3], http.MethodDelete, "/subscriptions/1/subscription/"+channel+"/dlr", nil)
		for _, what := range []string{"profiles/dlr-hook", "security/dlr-auth"} {
			c.Must(c.Nodes[(i+2)%3], http.MethodDelete, "/subscriptions/1/"+what, nil)
		}
	}

	c.Subscribe(c.Nodes[0], "SMS", "dlr", h.URL, "DELIVERY")
	c.Eventually("every node's index knows the subscription", func() bool {
		for i, tn := range c.Nodes {
			a := c.Must(tn, http.MethodPost, "/events/1/events", nodetest.SMSReport("probe-"+strconv.Itoa(i)))
			if strings.Contains(string(a.Body), `"deliveries":0`) {
				return false
			}
		}
		return true
	})
	want := map[string]bool{}
	for i := range 30 {
		id := fmt.Sprintf("m-%d", i)
		want[id] = true
		c.Must(c.Nodes[i%3], http.MethodPost, "/events/1/events", nodetest.SMSReport(id))
	}
	seen := map[string]int{}
	for len(want) > 0 {
		for _, id := range nodetest.MessageIDs(t, h.Next(t).Body) {
			seen[id]++
			delete(want, id)
		}
	}
	for id, n := range seen {
		if n != 1 {
			t.Errorf("%s arrived %d times", id, n)
		}
	}
	// Any node tells the story of an event, wherever it was delivered.
	for _, tn := range c.Nodes {
		c.Eventually("m-7 is delivered, says "+tn.Config.NodeID, func() bool {
			body := string(c.Must(tn, http.MethodGet, "/events/1/events/m-7", nil).Body)
			return strings.Contains(body, `"status":"DELIVERED"`) && strings.Contains(body, `"attempt":1`)
		})
	}
}

func TestCluster_leaderLeaves_anotherTakesOver(t *testing.T) {
	t.Parallel()
	c := nodetest.NewCluster(t, 3)
	h := nodetest.NewHook(t)
	c.Subscribe(c.Nodes[0], "SMS", "dlr", h.URL, "DELIVERY")

	old := c.LeaderIndex()
	c.Stop(c.Nodes[old])
	alive := c.Nodes[(old+1)%3]
	now := c.LeaderIndex()
	if now == old {
		t.Fatal("the stopped node still leads")
	}
	c.Eventually("the partitions of the stopped node have moved", func() bool {
		return c.Owners(alive)[c.Nodes[old].Config.NodeID] == 0
	})
	c.Must(alive, http.MethodPost, "/events/1/events", nodetest.SMSReport("m-1"))
	h.Next(t)

	// It comes back, catches up, and gets its share again.
	c.Must(alive, http.MethodPut, "/subscriptions/1/profiles/dlr-hook", map[string]any{"headers": map[string]string{"X-Later": "yes"}})
	c.Nodes[old] = c.Start(c.Nodes[old].Config)
	if a := c.Must(c.Nodes[old], http.MethodGet, "/subscriptions/1/profiles/dlr-hook", nil); !strings.Contains(string(a.Body), `"X-Later":"yes"`) {
		t.Errorf("the node that came back reads %s", a)
	}
	c.WaitVoters(3)
	c.WaitBalanced(c.Nodes[old], "n1", "n2", "n3")
}

//test:long
func TestCluster_withoutQuorum(t *testing.T) {
	t.Parallel()
	c := nodetest.NewCluster(t, 3)
	c.Subscribe(c.Nodes[0], "SMS", "dlr", "http://127.0.0.1:9/", "DELIVERY")
	c.Eventually("the last node has the subscription", func() bool {
		return c.Do(c.Nodes[2], http.MethodGet, "/subscriptions/1/subscription/SMS/dlr?consistency=stale", nil).Status == 200
	})
	// Not stopped gracefully: that would hand over and leave. The peer ports
	// close at once.
	crash(c, c.Nodes[0])
	crash(c, c.Nodes[1])
	last := c.Nodes[2]

	c.Eventually("readiness goes", func() bool {
		return c.Do(last, http.MethodGet, "/readyz", nil).Status == http.StatusServiceUnavailable
	})
	for _, tt := range []struct {
		method, path string
		body         any
	}{
		{http.MethodGet, "/subscriptions/1/subscription/SMS/dlr", nil},
		{http.MethodPost, "/subscriptions/1/profiles", map[string]any{"profileId": "p", "webhook": map[string]any{"notifyUrl": "http://127.0.0.1:9/"}}},
		{http.MethodPost, "/events/1/events", nodetest.SMSReport("m-1")},
	} {
		a := c.Do(last, tt.method, tt.path, tt.body)
		if a.Status != http.StatusServiceUnavailable || a.Header.Get("Retry-After") == "" {
			t.Errorf("%s %s without a quorum: %s, Retry-After %q; want 503 with one", tt.method, tt.path, a, a.Header.Get("Retry-After"))
		}
	}
	a := c.Do(last, http.MethodGet, "/subscriptions/1/subscription/SMS/dlr?consistency=stale", nil)
	if a.Status != 200 || a.Header.Get("Belfry-Staleness-Ms") == "" {
		t.Errorf("stale read without a quorum: %s %v", a, a.Header)
	}
	for path, want := range map[string]int{"/livez": 200, "/metrics": 200, "/cluster/1/nodes": 200, "/openapi.yaml": 200} {
		if a := c.Do(last, http.MethodGet, path, nil); a.Status != want {
			t.Errorf("GET %s without a quorum: %d, want %d", path, a.Status, want)
		}
	}
}

func TestCluster_transferAndRemove(t *testing.T) {
	t.Parallel()
	c := nodetest.NewCluster(t, 3)
	old := c.LeaderIndex()
	c.Must(c.Nodes[(old+1)%3], http.MethodPost, "/cluster/1/leader/transfer", nil)
	c.Eventually("another node leads", func() bool { return c.LeaderIndex() != old })

	gone := c.Nodes[old]
	c.Stop(gone)
	left := c.Nodes[(old+1)%3]
	c.Must(left, http.MethodDelete, "/cluster/1/nodes/"+gone.Config.NodeID, nil)
	c.WaitVoters(2)
	c.Eventually("the removed node is not listed", func() bool {
		return !strings.Contains(string(c.Must(left, http.MethodGet, "/cluster/1/nodes", nil).Body), `"`+gone.Config.NodeID+`"`)
	})
	if a, _ := c.Served(left, http.MethodDelete, "/cluster/1/nodes/"+gone.Config.NodeID, nil); a.Status != http.StatusNotFound {
		t.Errorf("removing it again: %s, want 404", a)
	}
}

// A node that lost its disk joins as a new one under its old name.
func TestCluster_wipedNodeComesBackAsANewOne(t *testing.T) {
	t.Parallel()
	c := nodetest.NewCluster(t, 3)
	c.Subscribe(c.Nodes[0], "SMS", "dlr", "http://127.0.0.1:9/", "DELIVERY")
	crash(c, c.Nodes[2])
	cfg := c.Nodes[2].Config
	cfg.DataDir += "-new-disk"
	cfg.Join = []string{c.Nodes[0].PeerAddr()}
	c.Nodes[2] = c.Start(cfg)
	c.WaitVoters(3)
	if a := c.Must(c.Nodes[2], http.MethodGet, "/subscriptions/1/subscription/SMS/dlr", nil); a.Status != 200 {
		t.Errorf("the new disk holds %s", a)
	}
}

func TestCluster_peerTLS(t *testing.T) {
	t.Parallel()
	files := peerFiles(t)
	c := nodetest.NewCluster(t, 3, func(cfg *config.Config) {
		cfg.Dev = false
		cfg.MasterKeyFile = files.masterKey
		cfg.PeerTLSCert, cfg.PeerTLSKey, cfg.PeerTLSCA = files.cert, files.key, files.ca
		cfg.EgressAllow = []string{"127.0.0.0/8"}
	})
	h := nodetest.NewHook(t)
	c.Subscribe(c.Nodes[1], "SMS", "dlr", h.URL, "DELIVERY")
	c.Must(c.Nodes[1], http.MethodPost, "/events/1/events", nodetest.SMSReport("m-1"))
	h.Next(t)
}
