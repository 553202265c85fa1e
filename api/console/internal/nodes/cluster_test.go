package nodes_test

import (
	"fmt"
	"net/http"
	"net/url"
	"strings"
	"testing"

	"example.com/belfry/api/client"
	"example.com/belfry/api/console/internal/consoletest"
	"example.com/belfry/api/console/internal/fakeapi"
	"example.com/belfry/api/console/internal/web"
	"example.com/belfry/fsm/model"
)

// clusterOf has the nodes and gives them 64 partitions in turn.
func clusterOf(nodes ...client.Node) func(*fakeapi.API) {
	return func(f *fakeapi.API) {
		slots := []client.Partition{}
		for i := range 64 {
			if len(nodes) > 0 {
				slots = append(slots, client.Partition{Partition: i, Owner: nodes[i%len(nodes)].NodeID, Epoch: uint64(1 + i/20)})
			}
		}
		f.Set("GET /cluster/1/nodes", map[string]any{"nodes": append([]client.Node{}, nodes...)})
		f.Set("GET /cluster/1/partitions", map[string]any{"partitions": slots})
		f.Set("GET /cluster/1/event-groups", fakeapi.TwoEventGroups())
		f.Set("GET /cluster/1/health", fakeapi.HealthOfNodes(nodes))
	}
}

func member(id string, live bool, applied uint64) client.Node {
	return client.Node{NodeID: id, Role: "FOLLOWER", Voter: true, Live: live, AppliedIndex: applied, APIAddress: "https://" + "10.0.0.1:8600", PeerAddress: "10.0.0.1:8700"}
}

func threeNodes() []client.Node {
	n1, n2, n3 := member("n1", true, 120_345), member("n2", true, 120_340), member("n3", false, 90_000)
	n1.Role = "LEADER"
	return []client.Node{n1, n2, n3}
}

func clusterFixtures() []consoletest.Fixture {
	var crowd []client.Node
	for i := range 40 {
		crowd = append(crowd, member(fmt.Sprintf("node-%d", i), true, 7))
	}
	named := func(name string) func(*fakeapi.API) { return clusterOf(member(name, true, 1)) }
	fs := []consoletest.Fixture{
		{Screen: "/cluster", Path: "/cluster", Kind: "empty", API: clusterOf(), Want: []string{"has not joined a cluster yet", "readyz?verbose"}},
		{
			Screen: "/cluster", Path: "/cluster", Kind: "one", API: clusterOf(threeNodes()...),
			Want: []string{"this node", "Leader", "has 2 of a maximum of 8", "events-1", "changing", "2 of 3", "cannot tolerate a node failure", "21 without an owner", "64 partitions: n1 (A) owns 22, n2 (B) owns 21, n3 (C) owns 21", "unreachable", "30\u202f345"},
		},
		{Screen: "/cluster", Path: "/cluster", Kind: "many", API: clusterOf(crowd...), Want: []string{"node-39", "node-26 (27) owns 1"}},
		{Screen: "/cluster", Path: "/cluster", Kind: "unicode", API: named(fakeapi.TextUnicode)},
		{Screen: "/cluster", Path: "/cluster", Kind: "rtl", API: named(fakeapi.TextRTL)},
		{Screen: "/cluster", Path: "/cluster", Kind: "long", API: named(fakeapi.LongText)},
		{
			Screen: "/cluster", Path: "/cluster", Kind: "outage", API: func(f *fakeapi.API) { clusterOf(threeNodes()...)(f); f.NoQuorum = true },
			Want: []string{"Read-only.", `shows data from <span data-age="42000">42 s ago`, "Leader", `data-href="/console/cluster/transfer" role="link" aria-disabled="true"`}, Not: []string{` href="/console/cluster/transfer"`, ` href="/console/cluster/nodes`},
		},
		{Screen: "/cluster/transfer", Path: "/cluster/transfer", Kind: "one", API: clusterOf(threeNodes()...), Want: []string{"The current leader is n1.", "Transfer leadership"}},
		{Screen: "/cluster/transfer", Path: "/cluster/transfer", Kind: "alone", API: clusterOf(member("n1", true, 1)), Want: []string{"No other live voter"}},
		{
			Screen: "/cluster/nodes/{node}/remove", Path: "/cluster/nodes/n3/remove", Kind: "one", API: clusterOf(threeNodes()...),
			Want: []string{"Remove node n3?", "2 voters will remain, of which 2 must be live"}, Not: []string{"The node is running"},
		},
		{Screen: "/cluster/nodes/{node}/remove", Path: "/cluster/nodes/n2/remove", Kind: "live", API: clusterOf(threeNodes()...), Want: []string{"then stop."}},
		{Screen: "/cluster/nodes/{node}/remove", Path: "/cluster/nodes/n9/remove", Kind: "unknown", API: clusterOf(threeNodes()...), Status: http.StatusNotFound},
	}
	return append(fs, drainFixtures()...)
}

func TestCluster_transfer(t *testing.T) {
	t.Parallel()
	api := fakeapi.New().Set("POST /cluster/1/leader/transfer", nil)
	clusterOf(threeNodes()...)(api)
	c := consoletest.New(t, api)
	res := consoletest.Post(t, c, "/cluster/transfer", nil)
	if res.Code != http.StatusSeeOther || res.Header().Get("Location") != web.Prefix+"/cluster" {
		t.Errorf("the answer is %d to %s", res.Code, res.Header().Get("Location"))
	}
	if n := len(api.Seen("POST /cluster/1/leader/transfer")); n != 1 {
		t.Errorf("the API was asked %d times", n)
	}
	api.Set("POST /cluster/1/leader/transfer", model.Errorf(model.CodeConflict, "no node is up to date"))
	if res = consoletest.Post(t, c, "/cluster/transfer", nil); res.Code != http.StatusConflict || !strings.Contains(res.Body.String(), "No node is up to date") {
		t.Errorf("a refusal is answered %d\n%s", res.Code, res.Body)
	}
}

// A node is removed only by who types its name.
func TestCluster_remove(t *testing.T) {
	t.Parallel()
	api := fakeapi.New().Set("DELETE /cluster/1/nodes/n3", nil)
	clusterOf(threeNodes()...)(api)
	c := consoletest.New(t, api)
	if res := consoletest.Post(t, c, "/cluster/nodes/n3/remove", url.Values{"confirm": {"n2"}}); res.Code != http.StatusUnprocessableEntity {
		t.Errorf("another name is answered %d", res.Code)
	}
	if n := len(api.Seen("DELETE /cluster")); n != 0 {
		t.Fatalf("the node was removed without its name")
	}
	if res := consoletest.Post(t, c, "/cluster/nodes/n3/remove", url.Values{"confirm": {"n3"}}); res.Code != http.StatusSeeOther {
		t.Errorf("the name is answered %d", res.Code)
	}
	if n := len(api.Seen("DELETE /cluster/1/nodes/n3")); n != 1 {
		t.Errorf("the API was asked %d times", n)
	}
}

// Without a quorum nothing is sent to the API.
func TestCluster_outage(t *testing.T) {
	t.Parallel()
	api := fakeapi.New()
	clusterOf(threeNodes()...)(api)
	api.NoQuorum = true
	c := consoletest.New(t, api)
	for _, path := range []string{"/cluster/transfer", "/cluster/nodes/n3/remove", "/cluster/nodes/n2/drain", "/cluster/nodes/n2/undrain"} {
		if res := consoletest.Get(t, c, path); !strings.Contains(res.Body.String(), "group config has no leader") {
			t.Errorf("%s does not say why it cannot be done", path)
		}
		if res := consoletest.Post(t, c, path, url.Values{"confirm": {"n3"}}); res.Code != http.StatusServiceUnavailable {
			t.Errorf("POST %s = %d", path, res.Code)
		}
	}
	if n := len(api.Seen("POST /cluster")) + len(api.Seen("DELETE /cluster")); n != 0 {
		t.Errorf("%d changes were sent", n)
	}
}
