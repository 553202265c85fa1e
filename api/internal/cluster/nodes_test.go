package cluster_test

import (
	"context"
	"errors"
	"slices"
	"strings"
	"testing"
	"time"

	"example.com/belfry/api/client"
	"example.com/belfry/api/internal/apitest"
	"example.com/belfry/fsm/model"
)

// The state of the cluster is told without asking the leader, and with its age.
func TestCluster_reads(t *testing.T) {
	t.Parallel()
	h := apitest.New(t)
	h.Cluster.Err = model.Errorf(model.CodeUnavailable, "there is no leader right now")
	for age, want := range map[time.Duration]string{0: "0", 1999 * time.Microsecond: "2", 2 * time.Millisecond: "2", time.Hour: "3600000"} {
		h.Cluster.Stale = age
		h.Cluster.NodeList, h.Cluster.PartitionList = nil, nil
		for url, empty := range map[string]string{"/cluster/1/nodes": `{"nodes":[]}`, "/cluster/1/partitions": `{"partitions":[]}`} {
			if got := (apitest.Scenario{Method: "GET", URL: url, Key: apitest.KeyAdmin, Status: 200, Headers: map[string]string{apitest.HeaderStaleness: want}}).On(t, h); got != empty {
				t.Errorf("%s: %s", url, got)
			}
		}
	}
	h.Cluster.NodeList = []client.Node{{NodeID: "n1", APIAddress: "a:1", PeerAddress: "a:2", Role: "LEADER", Voter: true, Live: true, AppliedIndex: 7}, {NodeID: "n2", Role: "FOLLOWER", Draining: true}}
	h.Cluster.PartitionList = []client.Partition{{Partition: 0, Owner: "n1", Epoch: 3}, {Partition: 1}}
	for url, want := range map[string]string{
		"/cluster/1/nodes": `{"nodes":[{"nodeId":"n1","apiAddress":"a:1","peerAddress":"a:2","role":"LEADER","voter":true,"live":true,"draining":false,"appliedIndex":7},` +
			`{"nodeId":"n2","apiAddress":"","peerAddress":"","role":"FOLLOWER","voter":false,"live":false,"draining":true,"appliedIndex":0}]}`,
		"/cluster/1/partitions": `{"partitions":[{"partition":0,"owner":"n1","epoch":3},{"partition":1,"owner":"","epoch":0}]}`,
	} {
		if got := h.Must(t, "GET", url, apitest.KeyAdmin, "", 200); got != want {
			t.Errorf("%s: %s", url, got)
		}
		h.Must(t, "GET", url, apitest.KeyFull, "", 403)
	}
	if h.Cluster.Linearized > 0 {
		t.Error("the leader was asked")
	}
}

// Leadership moves with an empty body or an empty object, and what stands in
// the way is passed on.
func TestCluster_transfer(t *testing.T) {
	t.Parallel()
	const url = "/cluster/1/leader/transfer"
	h := apitest.New(t)
	h.Must(t, "POST", url, apitest.KeyAdmin, "", 204)
	h.Must(t, "POST", url, apitest.KeyAdmin, "{}", 204)
	if _, at := apitest.RefusalOf(t, h.Must(t, "POST", url, apitest.KeyAdmin, `{"to":"n2"}`, 400)); at["/to"] == "" {
		t.Errorf("an unknown member names %v", at)
	}
	for _, body := range []string{"[]", "null", "{", `"n2"`} {
		h.Must(t, "POST", url, apitest.KeyAdmin, body, 400)
	}
	if h.Cluster.Transfers != 2 {
		t.Errorf("%d transfers, want 2", h.Cluster.Transfers)
	}
	clusterErrors(t, h, "POST", url)
}

// A node is removed by its id, and one that is not there is not asked for.
func TestCluster_remove(t *testing.T) {
	t.Parallel()
	h := apitest.New(t)
	h.Cluster.NodeList = []client.Node{{NodeID: "n1"}, {NodeID: "n/2"}}
	h.Must(t, "DELETE", "/cluster/1/nodes/n%2F2", apitest.KeyAdmin, "", 204)
	for _, id := range []string{"none", "n", "N1", "n1%20", "..", apitest.Canary} {
		if p, _ := apitest.RefusalOf(t, h.Must(t, "DELETE", "/cluster/1/nodes/"+id, apitest.KeyAdmin, "", 404)); strings.Contains(p.Detail, apitest.Canary) {
			t.Errorf("the id is repeated: %s", p.Detail)
		}
	}
	if !slices.Equal(h.Cluster.Removed, []string{"n/2"}) {
		t.Errorf("removed %v", h.Cluster.Removed)
	}
	clusterErrors(t, h, "DELETE", "/cluster/1/nodes/n1")
}

// A node is drained by its id, with an empty body or an empty object, and the
// drain is ended without one.
func TestCluster_drain(t *testing.T) {
	t.Parallel()
	h := apitest.New(t)
	h.Cluster.NodeList = []client.Node{{NodeID: "n1"}, {NodeID: "n/2"}}
	h.Must(t, "POST", "/cluster/1/nodes/n%2F2/drain", apitest.KeyAdmin, "", 204)
	h.Must(t, "POST", "/cluster/1/nodes/n1/drain", apitest.KeyAdmin, "{}", 204)
	h.Must(t, "DELETE", "/cluster/1/nodes/n1/drain", apitest.KeyAdmin, "", 204)
	if _, at := apitest.RefusalOf(t, h.Must(t, "POST", "/cluster/1/nodes/n1/drain", apitest.KeyAdmin, `{"for":"1h"}`, 400)); at["/for"] == "" {
		t.Errorf("an unknown member names %v", at)
	}
	for _, method := range []string{"POST", "DELETE"} {
		h.Must(t, method, "/cluster/1/nodes/none/drain", apitest.KeyAdmin, "", 404)
		h.Must(t, method, "/cluster/1/nodes/n1/drain", apitest.KeyFull, "", 403)
	}
	if want := []string{"n/2", "n1", "-n1"}; !slices.Equal(h.Cluster.Drains, want) {
		t.Errorf("drained %v, want %v", h.Cluster.Drains, want)
	}
	clusterErrors(t, h, "DELETE", "/cluster/1/nodes/n1/drain")
	clusterErrors(t, h, "POST", "/cluster/1/nodes/n1/drain")
}

// clusterErrors tries what the cluster can answer to a change.
func clusterErrors(t *testing.T, h *apitest.Harness, method, url string) {
	t.Helper()
	for _, row := range []struct {
		err    error
		status int
		detail string
	}{
		{model.Errorf(model.CodeConflict, "there is no other voter to transfer leadership to"), 409, "there is no other voter to transfer leadership to"},
		{model.Errorf(model.CodeNotFound, `the cluster has no node "n1"`), 404, "the cluster has no node"},
		{model.Errorf(model.CodeUnavailable, "there is no leader right now"), 503, "there is no leader right now"},
		{model.Errorf(model.CodeUnknownOutcome, "the answer was lost"), 503, "the answer was lost"},
		{errors.New("secret place: raft"), 500, internalErrorText},
		{context.DeadlineExceeded, 500, internalErrorText},
	} {
		h.Cluster.Err = row.err
		if row.status == 404 && method == "POST" {
			continue // a transfer names no node
		}
		p, _ := apitest.RefusalOf(t, h.Must(t, method, url, apitest.KeyAdmin, "", row.status))
		if !strings.HasPrefix(p.Detail, row.detail) || p.Code != model.CodeOf(row.err) {
			t.Errorf("%v: %+v", row.err, p)
		}
	}
}

const internalErrorText = "An internal error occurred. The node's log has details under the request id in X-Request-Id."
