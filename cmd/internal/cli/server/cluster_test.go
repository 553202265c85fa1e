package server_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"example.com/belfry/cmd/internal/cli"
	"example.com/belfry/cmd/internal/cli/clitest"
	"example.com/belfry/cmd/internal/cli/cmdutil"
)

func TestCluster_nodes(t *testing.T) {
	t.Parallel()
	n := clitest.NewSequenceNode(t, map[string][]string{
		"GET /cluster/1/nodes": {`{"nodes":[{"nodeId":"n1","role":"LEADER","voter":true,"live":true,"apiAddress":"a:1"},{"nodeId":"n2","role":"FOLLOWER","voter":true,"live":true,"draining":true},` +
			`{"nodeId":"n3","role":"FOLLOWER","voter":true},{"nodeId":"n4","role":"FOLLOWER","live":true},{"nodeId":"n5","role":"FOLLOWER","voter":true,"live":true}]}`},
		"GET /cluster/1/health": {`{"nodes":[{"nodeId":"n1","version":"v1","uptimeSeconds":61,"ready":true,"partitions":64,"groups":[{"group":"config","lag":3},{"group":"events-0","lag":7}],"disk":{"freeBytes":1073741824}},` +
			`{"nodeId":"n5","ready":false,"warnings":["the egress proxy is unreachable"],"groups":[{"group":"config"}]}]}`},
	})
	got := n.RunCluster(t, "nodes")
	got.Expect(t, cli.ExitOK, "")
	var rows []string
	for line := range strings.Lines(got.Out) {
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
	n := clitest.NewSequenceNode(t, answers)
	got := n.RunCluster(t, "drain", "n2")
	got.Expect(t, cli.ExitOK, "")
	if got.Out != "n2 is drained\n" || len(n.Asked) != 4 {
		t.Errorf("printed %q after %v", got.Out, n.Asked)
	}
	n.RunCluster(t, "drain", "n2", "--wait", "1s").Expect(t, cli.ExitFailed, "n2 is draining, but still owns 1 of its partitions after 1s")
	n = clitest.NewSequenceNode(t, answers) // the other may yet be told of the last question of a run that was over
	for _, tc := range []struct {
		args []string
		want string
	}{
		{[]string{"drain", "n2", "--wait", "0"}, "n2 is drained\n"},
		{[]string{"undrain", "n2"}, "n2 is no longer drained\n"},
		{[]string{"remove", "n2"}, "n2 was removed\n"},
		{[]string{"transfer"}, "leadership was transferred\n"},
	} {
		got := n.RunCluster(t, tc.args...)
		got.Expect(t, cli.ExitOK, "")
		if got.Out != tc.want {
			t.Errorf("%v printed %q", tc.args, got.Out)
		}
	}
	if want := []string{"POST /cluster/1/nodes/n2/drain", "DELETE /cluster/1/nodes/n2/drain", "DELETE /cluster/1/nodes/n2", "POST /cluster/1/leader/transfer"}; !slices.Equal(n.Asked, want) {
		t.Errorf("asked %v, want %v", n.Asked, want)
	}
	n.RunCluster(t, "drain", "n1").Expect(t, cli.ExitFailed, "node n1 is the only live node that delivers")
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
		{"equal", same, same, cli.ExitOK, ""},
		{"one node", all(row("n1", 7, "aa", "")), all(row("n1", 9, "aa", "")), cli.ExitOK, ""},
		{"different", same, all(row("n1", 7, "aa", ""), row("n2", 7, "ab", "")), cli.ExitFailed, "different states of events: one of them is damaged"},
		{"different indices", all(row("n1", 7, "aa", ""), row("n2", 8, "bb", "")), same, cli.ExitFailed, "no two nodes were at the same index of config"},
		{"silent", `{"digests":[` + row("n1", 7, "aa", "") + `],"unreachableNodes":["n2"]}`, same, cli.ExitFailed, "no two nodes"},
		{"slow", all(row("n1", 7, "aa", ""), row("n2", 0, "", "it took too long")), same, cli.ExitFailed, "no two nodes"},
	} {
		t.Run(tc.name, func(t *testing.T) {
			t.Parallel()
			n := clitest.NewSequenceNode(t, map[string][]string{
				"GET /cluster/1/digests?group=config": {tc.config}, "GET /cluster/1/digests?group=events": {tc.events},
				"GET /cluster/1/event-groups": {twoGroups}, "GET /cluster/1/digests?group=events-1": {same},
			})
			got := n.RunCluster(t, "digests")
			got.Expect(t, tc.code, tc.say)
			if !strings.Contains(got.Out, "config") || !strings.Contains(got.Out, "events-1") || !strings.Contains(got.Out, "n1") {
				t.Errorf("printed %q", got.Out)
			}
		})
	}
}

func TestCluster_usage(t *testing.T) {
	t.Parallel()
	for _, args := range [][]string{{"drain"}, {"drain", "n1", "n2"}, {"undrain"}, {"remove"}} {
		clitest.Run(t, "", []string{cmdutil.EnvAPIKey + "=a-key-of-sixteen"}, append([]string{"cluster"}, args...)...).Expect(t, cli.ExitUsage, "takes one node ID")
	}
	clitest.Run(t, "", nil, "cluster", "nodes").Expect(t, cli.ExitUsage, "set BELFRY_API_KEY")
	clitest.Run(t, "", nil, "cluster", "node").Expect(t, cli.ExitUsage, `unknown command "node" for "belfry cluster"; did you mean nodes?`)
	clitest.Run(t, "", []string{cmdutil.EnvAPIKey + "=a-key-of-sixteen"}, "cluster", "nodes", "--url", "localhost").Expect(t, cli.ExitUsage, "--url: ")
}

const twoGroups = `{"count":2,"groups":[{"group":"events-0","leader":"n1","pending":7,"deadLetters":1},{"group":"events-1"}]}`

func TestCluster_groups(t *testing.T) {
	t.Parallel()
	const changing = `{"count":2,"groups":[{"group":"events-0","changing":true}]}`
	n := clitest.NewSequenceNode(t, map[string][]string{"PUT /cluster/1/event-groups": {changing}, "GET /cluster/1/event-groups": {changing, twoGroups}})
	for _, args := range [][]string{{"groups", "2"}, {"groups"}} {
		got := n.RunCluster(t, args...)
		got.Expect(t, cli.ExitOK, "")
		if want := "GROUP STATE LEADER PENDING DEAD LETTERS events-0 active n1 7 1 events-1 no leader - 0 0"; strings.Join(strings.Fields(got.Out), " ") != want {
			t.Errorf("%v printed %q", args, got.Out)
		}
	}
	n.RunCluster(t, "groups", "3", "--wait", "1ms").Expect(t, cli.ExitFailed, "not all are in use after 1ms")
	n.RunCluster(t, "groups", "many").Expect(t, cli.ExitUsage, "takes an optional number of event groups")
}

func TestCluster_copies(t *testing.T) {
	t.Parallel()
	const copying, copied = `{"history":{"state":"COPYING","uncopiedBytes":1048577}}`, `{"history":{"state":"COPIED"}}`
	with := func(answers ...string) *clitest.SequenceNode {
		return clitest.NewSequenceNode(t, map[string][]string{"GET /cluster/1/health": answers, "GET /cluster/1/nodes": {`{"nodes":[{"nodeId":"n1"},{"nodeId":"n2"}]}`}})
	}
	with(copying, copied).RunCluster(t, "copies").Expect(t, cli.ExitFailed, "2 MiB left")
	with(copying).RunCluster(t, "copies", "--wait", "1ms").Expect(t, cli.ExitFailed, "may lose history")
	with(`{"history":{"state":"WAITING","waitingFor":["n2"]}}`).RunCluster(t, "copies").Expect(t, cli.ExitFailed, "waiting for n2")
	with(`{}`).RunCluster(t, "copies").Expect(t, cli.ExitFailed, "at least two nodes")
	with(copying, copied).RunCluster(t, "copies", "--wait", "1m").Expect(t, cli.ExitOK, "")
	if got := with(copying).RunCluster(t, "nodes").Out; !strings.Contains(got, "History: copies are still being made") {
		t.Errorf("the list of nodes is %q", got)
	}
}
