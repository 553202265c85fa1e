package cli

import (
	"fmt"
	"maps"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"sync"
	"testing"
	"text/tabwriter"
	"time"

	"example.com/belfry/api/client"
)

// clusterNode answers like a node: per "METHOD path?query" one answer after the
// other, the last of them again and again.
type clusterNode struct {
	*httptest.Server

	mu      sync.Mutex
	answers map[string][]string
	asked   []string
}

func newClusterNode(t *testing.T, answers map[string][]string) *clusterNode {
	t.Helper()
	n := &clusterNode{answers: maps.Clone(answers)}
	n.Server = nodeServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		n.mu.Lock()
		defer n.mu.Unlock()
		what := r.Method + " " + r.URL.RequestURI()
		n.asked = append(n.asked, what)
		if r.Header.Get("Authorization") != "App a-key-of-sixteen" {
			t.Errorf("asked with %q", r.Header.Get("Authorization"))
		}
		as, ok := n.answers[what]
		if !ok {
			w.Header().Set("Belfry-Error-Code", "conflict")
			w.WriteHeader(http.StatusConflict)
			fmt.Fprint(w, `{"detail":"node n1 is the only live node that delivers","code":"conflict"}`)
			return
		}
		if len(as) > 1 {
			n.answers[what] = as[1:]
		}
		if as[0] == "" {
			w.WriteHeader(http.StatusNoContent)
			return
		}
		w.Header().Set("Content-Type", "application/json")
		fmt.Fprint(w, as[0])
	}))
	t.Cleanup(n.Close)
	return n
}

func (n *clusterNode) run(t *testing.T, args ...string) outcome {
	t.Helper()
	return run(t, "", []string{EnvAPIKey + "=a-key-of-sixteen", EnvURL + "=" + n.URL}, append([]string{"cluster"}, args...)...)
}

func TestCluster_nodes(t *testing.T) {
	t.Parallel()
	n := newClusterNode(t, map[string][]string{
		"GET /cluster/1/nodes": {`{"nodes":[{"nodeId":"n1","role":"LEADER","voter":true,"live":true,"apiAddress":"a:1"},{"nodeId":"n2","role":"FOLLOWER","voter":true,"live":true,"draining":true},` +
			`{"nodeId":"n3","role":"FOLLOWER","voter":true},{"nodeId":"n4","role":"FOLLOWER","live":true},{"nodeId":"n5","role":"FOLLOWER","voter":true,"live":true}]}`},
		"GET /cluster/1/health": {`{"nodes":[{"nodeId":"n1","version":"v1","uptimeSeconds":61,"ready":true,"partitions":64,"groups":[{"group":"config","lag":3},{"group":"events-0","lag":7}],"disk":{"freeBytes":1073741824}},` +
			`{"nodeId":"n5","ready":false,"warnings":["the egress proxy is unreachable"],"groups":[{"group":"config"}]}]}`},
	})
	got := n.run(t, "nodes")
	got.expect(t, ExitOK, "")
	var rows []string
	for line := range strings.Lines(got.out) {
		rows = append(rows, strings.Join(strings.Fields(line), " "))
	}
	want := []string{
		"NODE ROLE STATE VERSION UP PARTITIONS BEHIND DISK FREE API",
		"n1 LEADER live v1 1m1s 64 7 1024 MiB a:1",
		"n2 FOLLOWER drained - - - - -",
		"n3 FOLLOWER silent - - - - -",
		"n4 FOLLOWER no vote - - - - -",
		"n5 FOLLOWER not ready 0s 0 - 0 MiB",
		"Warning: node n5: the egress proxy is unreachable",
	}
	if !slices.Equal(rows, want) {
		t.Errorf("printed\n%s\nwant\n%s", strings.Join(rows, "\n"), strings.Join(want, "\n"))
	}
}

// A drain returns when the partitions have moved, and says when they have not.
func TestCluster_drain(t *testing.T) {
	t.Parallel()
	const owns, empty = `{"partitions":[{"partition":0,"owner":"n2"},{"partition":1,"owner":"n1"}]}`, `{"partitions":[{"partition":0,"owner":"n1"}]}`
	answers := map[string][]string{
		"POST /cluster/1/nodes/n2/drain": {""}, "DELETE /cluster/1/nodes/n2/drain": {""}, "DELETE /cluster/1/nodes/n2": {""}, "POST /cluster/1/leader/transfer": {""},
		"GET /cluster/1/partitions": {owns, owns, empty, owns},
	}
	n := newClusterNode(t, answers)
	got := n.run(t, "drain", "n2")
	got.expect(t, ExitOK, "")
	if got.out != "n2 is drained\n" || len(n.asked) != 4 {
		t.Errorf("printed %q after %v", got.out, n.asked)
	}
	n.run(t, "drain", "n2", "--wait", "1s").expect(t, ExitFailed, "n2 is draining, but still owns 1 of its partitions after 1s")
	n = newClusterNode(t, answers) // the other may yet be told of the last question of a run that was over
	for _, tc := range []struct {
		args []string
		want string
	}{
		{[]string{"drain", "n2", "--wait", "0"}, "n2 is drained\n"},
		{[]string{"undrain", "n2"}, "n2 is no longer drained\n"},
		{[]string{"remove", "n2"}, "n2 was removed\n"},
		{[]string{"transfer"}, "leadership was transferred\n"},
	} {
		got := n.run(t, tc.args...)
		got.expect(t, ExitOK, "")
		if got.out != tc.want {
			t.Errorf("%v printed %q", tc.args, got.out)
		}
	}
	if want := []string{"POST /cluster/1/nodes/n2/drain", "DELETE /cluster/1/nodes/n2/drain", "DELETE /cluster/1/nodes/n2", "POST /cluster/1/leader/transfer"}; !slices.Equal(n.asked, want) {
		t.Errorf("asked %v, want %v", n.asked, want)
	}
	n.run(t, "drain", "n1").expect(t, ExitFailed, "node n1 is the only live node that delivers")
}

func TestCluster_digests(t *testing.T) {
	t.Parallel()
	row := func(node string, index int, sum, err string) string {
		return fmt.Sprintf(`{"nodeId":%q,"group":"g","index":%d,"sha256":%q,"error":%q}`, node, index, sum, err)
	}
	all := func(rows ...string) string { return `{"digests":[` + strings.Join(rows, ",") + `]}` }
	same := all(row("n1", 7, "aa", ""), row("n2", 7, "aa", ""), row("n3", 8, "bb", ""))
	for _, tc := range []struct {
		name, config, events string
		code                 int
		say                  string
	}{
		{"equal", same, same, ExitOK, ""},
		{"one node", all(row("n1", 7, "aa", "")), all(row("n1", 9, "aa", "")), ExitOK, ""},
		{"different", same, all(row("n1", 7, "aa", ""), row("n2", 7, "ab", "")), ExitFailed, "different states of events: one of them is damaged"},
		{"different indices", all(row("n1", 7, "aa", ""), row("n2", 8, "bb", "")), same, ExitFailed, "no two nodes were at the same index of config"},
		{"silent", `{"digests":[` + row("n1", 7, "aa", "") + `],"unreachableNodes":["n2"]}`, same, ExitFailed, "no two nodes"},
		{"slow", all(row("n1", 7, "aa", ""), row("n2", 0, "", "it took too long")), same, ExitFailed, "no two nodes"},
	} {
		t.Run(tc.name, func(t *testing.T) {
			t.Parallel()
			n := newClusterNode(t, map[string][]string{
				"GET /cluster/1/digests?group=config": {tc.config}, "GET /cluster/1/digests?group=events": {tc.events},
				"GET /cluster/1/event-groups": {twoGroups}, "GET /cluster/1/digests?group=events-1": {same},
			})
			got := n.run(t, "digests")
			got.expect(t, tc.code, tc.say)
			if !strings.Contains(got.out, "config") || !strings.Contains(got.out, "events-1") || !strings.Contains(got.out, "n1") {
				t.Errorf("printed %q", got.out)
			}
		})
	}
}

func TestCluster_usage(t *testing.T) {
	t.Parallel()
	for _, args := range [][]string{{"drain"}, {"drain", "n1", "n2"}, {"undrain"}, {"remove"}} {
		run(t, "", []string{EnvAPIKey + "=a-key-of-sixteen"}, append([]string{"cluster"}, args...)...).expect(t, ExitUsage, "takes one node ID")
	}
	run(t, "", nil, "cluster", "nodes").expect(t, ExitUsage, "set BELFRY_API_KEY")
	run(t, "", nil, "cluster", "node").expect(t, ExitUsage, `unknown command "node" for "belfry cluster"; did you mean nodes?`)
	run(t, "", []string{EnvAPIKey + "=a-key-of-sixteen"}, "cluster", "nodes", "--url", "localhost").expect(t, ExitUsage, "--url: ")
}

const twoGroups = `{"count":2,"groups":[{"group":"events-0","leader":"n1","pending":7,"deadLetters":1},{"group":"events-1"}]}`

func TestCluster_groups(t *testing.T) {
	t.Parallel()
	const changing = `{"count":2,"groups":[{"group":"events-0","changing":true}]}`
	n := newClusterNode(t, map[string][]string{"PUT /cluster/1/event-groups": {changing}, "GET /cluster/1/event-groups": {changing, twoGroups}})
	for _, args := range [][]string{{"groups", "2"}, {"groups"}} {
		got := n.run(t, args...)
		got.expect(t, ExitOK, "")
		if want := "GROUP STATE LEADER PENDING DEAD LETTERS events-0 active n1 7 1 events-1 no leader - 0 0"; strings.Join(strings.Fields(got.out), " ") != want {
			t.Errorf("%v printed %q", args, got.out)
		}
	}
	n.run(t, "groups", "3", "--wait", "1ms").expect(t, ExitFailed, "not all are in use after 1ms")
	n.run(t, "groups", "many").expect(t, ExitUsage, "takes an optional number of event groups")
}

func TestCluster_copies(t *testing.T) {
	t.Parallel()
	const copying, copied = `{"history":{"state":"COPYING","uncopiedBytes":1048577}}`, `{"history":{"state":"COPIED"}}`
	with := func(answers ...string) *clusterNode {
		return newClusterNode(t, map[string][]string{"GET /cluster/1/health": answers, "GET /cluster/1/nodes": {`{"nodes":[{"nodeId":"n1"},{"nodeId":"n2"}]}`}})
	}
	with(copying, copied).run(t, "copies").expect(t, ExitFailed, "2 MiB left")
	with(copying).run(t, "copies", "--wait", "1ms").expect(t, ExitFailed, "may lose history")
	with(`{"history":{"state":"WAITING","waitingFor":["n2"]}}`).run(t, "copies").expect(t, ExitFailed, "waiting for n2")
	with(`{}`).run(t, "copies").expect(t, ExitFailed, "all nodes upgraded")
	with(copying, copied).run(t, "copies", "--wait", "1m").expect(t, ExitOK, "")
	if got := with(copying).run(t, "nodes").out; !strings.Contains(got, "History: copies are still being made") {
		t.Errorf("the list of nodes is %q", got)
	}
}

func TestNodesTable_backups(t *testing.T) {
	t.Parallel()
	last := time.Date(2026, 1, 31, 0, 0, 0, 0, time.UTC)
	for want, h := range map[string]client.BackupHealth{
		"":                                   {},
		"Backups: none has succeeded yet.\n": {IntervalSeconds: 60},
		"Backups: overdue, the last good one is from 2026-01-31T00:00:00Z (2h0m0s ago).\n": {IntervalSeconds: 60, LastAt: last, Overdue: true},
	} {
		var out strings.Builder
		w := tabwriter.NewWriter(&out, 0, 0, 1, ' ', 0)
		nodesTable(w, nil, client.ClusterHealth{At: last.Add(2 * time.Hour), Backups: h})
		err := w.Flush()
		if _, got, _ := strings.Cut(out.String(), "\n"); err != nil || got != want {
			t.Errorf("got %q, %v; want %q", got, err, want)
		}
	}
}
