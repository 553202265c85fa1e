package nodes_test

import (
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

// drainedNodes are three live nodes, the second of them drained.
func drainedNodes() []client.Node {
	ns := threeNodes()
	ns[1].Draining, ns[2].Live = true, true
	return ns
}

func digestsOf(rows ...client.Digest) map[string]any {
	return map[string]any{"digests": rows, "unreachableNodes": []string{}}
}

func drainFixtures() []consoletest.Fixture {
	sum := func(c string) string { return strings.Repeat(c, 64) }
	withDigests := func(rows ...client.Digest) func(*fakeapi.API) {
		return func(f *fakeapi.API) {
			f.Set("GET /cluster/1/event-groups", fakeapi.TwoEventGroups())
			f.Set("GET /cluster/1/digests", digestsOf(rows...))
		}
	}
	return []consoletest.Fixture{
		{
			Screen: "/cluster", Path: "/cluster", Kind: "drained", API: clusterOf(drainedNodes()...),
			Want: []string{"drained", "Undrain", "an operator has drained this node", "the egress proxy is unreachable", "1 d 2 h", "40.0 GiB of 100 GiB free", "raft logs and snapshots 130 MiB", "900 ms ahead, within 1.5 ms", "Candidate", "2\u202f000", "120 ms ago"},
		},
		{
			Screen: "/cluster", Path: "/cluster", Kind: "no health", Want: []string{"Could not load node health", "n1", "Leader"}, Not: []string{"Raft groups"},
			API: func(f *fakeapi.API) {
				clusterOf(threeNodes()...)(f)
				f.Set("GET /cluster/1/health", model.Errorf(model.CodeUnavailable, "this node cannot query the other nodes yet: try again later"))
			},
		},
		{Screen: "/cluster/nodes/{node}/drain", Path: "/cluster/nodes/n2/drain", Kind: "one", API: clusterOf(threeNodes()...), Want: []string{"Drain node n2?", "1 node will continue delivering", "nothing is sent twice"}},
		{Screen: "/cluster/nodes/{node}/drain", Path: "/cluster/nodes/n2/drain", Kind: "already", API: clusterOf(drainedNodes()...), Want: []string{"already drained"}},
		{Screen: "/cluster/nodes/{node}/drain", Path: "/cluster/nodes/n3/drain", Kind: "silent", API: clusterOf(threeNodes()...), Want: []string{"The node is not responding"}},
		{Screen: "/cluster/nodes/{node}/drain", Path: "/cluster/nodes/n1/drain", Kind: "last", API: clusterOf(member("n1", true, 1)), Want: []string{"No other live node would be left"}},
		{Screen: "/cluster/nodes/{node}/drain", Path: "/cluster/nodes/n9/drain", Kind: "unknown", API: clusterOf(threeNodes()...), Status: http.StatusNotFound},
		{Screen: "/cluster/nodes/{node}/undrain", Path: "/cluster/nodes/n2/undrain", Kind: "one", API: clusterOf(drainedNodes()...), Want: []string{"Undrain node n2?", "its share of partitions"}},
		{
			Screen: "/cluster/digests", Path: "/cluster/digests", Kind: "one", Want: []string{"All nodes have the same state.", "matches 1 node", sum("a")},
			API: withDigests(client.Digest{NodeID: "n1", Index: 7, SHA256: sum("a")}, client.Digest{NodeID: "n2", Index: 7, SHA256: sum("a")}),
		},
		{
			Screen: "/cluster/digests", Path: "/cluster/digests", Kind: "different", Want: []string{"One is corrupted", "differs from 1 node", "no other node is at this index", "it took longer than 5s"},
			API: withDigests(client.Digest{NodeID: "n1", Index: 7, SHA256: sum("a")}, client.Digest{NodeID: "n2", Index: 7, SHA256: sum("b")},
				client.Digest{NodeID: "n3", Index: 8, SHA256: sum("c")}, client.Digest{NodeID: fakeapi.TextUnicode, Error: "it took longer than 5s"}),
		},
		{Screen: "/cluster/digests", Path: "/cluster/digests", Kind: "alone", Want: []string{"their states could not be compared"}, API: withDigests(client.Digest{NodeID: "n1", Index: 7, SHA256: sum("a")})},
		{Screen: "/cluster/digests", Path: "/cluster/digests", Kind: "missing", Want: []string{"cannot query the other nodes yet"}, API: func(f *fakeapi.API) {
			f.Set("GET /cluster/1/event-groups", fakeapi.TwoEventGroups())
			f.Set("GET /cluster/1/digests", model.Errorf(model.CodeUnavailable, "this node cannot query the other nodes yet: try again later"))
		}},
	}
}

// A node is drained and its drain ended with one request each, and a refusal of
// the API is shown with its reason.
func TestCluster_drain(t *testing.T) {
	t.Parallel()
	for _, tc := range []struct{ path, route, say string }{
		{"/cluster/nodes/n2/drain", "POST /cluster/1/nodes/n2/drain", "is drained"},
		{"/cluster/nodes/n2/undrain", "DELETE /cluster/1/nodes/n2/drain", "was ended"},
	} {
		t.Run(tc.path, func(t *testing.T) {
			t.Parallel()
			api := fakeapi.New().Set(tc.route, nil)
			clusterOf(threeNodes()...)(api)
			c := consoletest.New(t, api)
			if res := consoletest.Post(t, c, tc.path, nil); res.Code != http.StatusSeeOther || res.Header().Get("Location") != web.Prefix+"/cluster" {
				t.Errorf("the answer is %d to %s", res.Code, res.Header().Get("Location"))
			}
			if n := len(api.Seen(tc.route)); n != 1 {
				t.Errorf("the API was asked %d times", n)
			}
			api.Set(tc.route, model.Errorf(model.CodeConflict, "node n2 is the only live node that delivers"))
			if res := consoletest.Post(t, c, tc.path, url.Values{}); res.Code != http.StatusConflict || !strings.Contains(res.Body.String(), "Node n2 is the only live node") {
				t.Errorf("a refusal is answered %d\n%s", res.Code, res.Body)
			}
		})
	}
}
