package cli

import (
	"path/filepath"
	"strings"
	"testing"
)

func TestKeys_add(t *testing.T) {
	t.Parallel()
	file := filepath.Join(t.TempDir(), "keys")
	run(t, "", nil, "keys", "add", "--file", file).expect(t, ExitUsage, "\"belfry keys create\" to create one")
	run(t, "", nil, "keys", "create", "--out", file).expect(t, ExitOK, "")
	if got := run(t, "", nil, "keys", "add", "--file", file); got.code != ExitOK || !strings.HasPrefix(got.out, "added master key 2 to "+file) {
		t.Errorf("%+v", got)
	}
	run(t, "", nil, "keys", "add").expect(t, ExitUsage, "--file is required")
}

func TestKeys_status(t *testing.T) {
	t.Parallel()
	n := newClusterNode(t, map[string][]string{"GET /cluster/1/master-keys": {`{"inUse":2,"nodes":[{"nodeId":"n1","keys":[{"number":1,"check":"a"},{"number":2,"check":"b"},{"number":3,"check":"c"}]},` +
		`{"nodeId":"n2","keys":[{"number":2,"check":"b"},{"number":3,"check":"x"}],"problem":"no file"}],"unreachableNodes":["n3"],"accounts":[{"number":2,"accounts":5}],"damagedAccounts":[]}`}})
	env := []string{EnvAPIKey + "=a-key-of-sixteen", EnvURL + "=" + n.URL}
	got := run(t, "", env, "keys", "status")
	got.expect(t, ExitOK, "")
	var rows []string
	for line := range strings.Lines(got.out) {
		rows = append(rows, strings.Join(strings.Fields(line), " "))
	}
	want := []string{
		"NODE MASTER KEYS PROBLEM", "n1 1, 2, 3", "n2 2, 3 (differs from the key on n1) no file", "n3 - no response", "",
		"KEY ACCOUNTS STATE", "1 0 not needed: can be removed from the files", "2 5 in use", `3 0 new: run "belfry keys rotate" when every node has it`,
	}
	if strings.Join(rows, "\n") != strings.Join(want, "\n") {
		t.Errorf("got\n%s\nwant\n%s", strings.Join(rows, "\n"), strings.Join(want, "\n"))
	}
}

func TestKeys_rotate(t *testing.T) {
	t.Parallel()
	const one, half, done = `{"inUse":1,"accounts":[{"number":1,"accounts":2}]}`, `{"inUse":2,"accounts":[{"number":1,"accounts":1},{"number":2,"accounts":1}]}`, `{"inUse":2,"accounts":[{"number":2,"accounts":2}]}`
	for _, c := range []struct {
		name    string
		answers map[string][]string
		code    int
		want    string
	}{
		{"all follow", map[string][]string{"GET /cluster/1/master-keys": {one, half, done}, "POST /cluster/1/master-keys/rotate": {""}}, ExitOK, "master key 2 is in use and no account needs an older one"},
		{"nothing to do", map[string][]string{"GET /cluster/1/master-keys": {done}, "POST /cluster/1/master-keys/rotate": {""}}, ExitOK, "master key 2 is the newest and already in use"},
		{"refused", map[string][]string{"GET /cluster/1/master-keys": {one}}, ExitFailed, "node n1 is the only live node that delivers"},
		{"late", map[string][]string{"GET /cluster/1/master-keys": {one, half}, "POST /cluster/1/master-keys/rotate": {""}}, ExitFailed, "1 accounts still need an older one after 300ms"},
	} {
		t.Run(c.name, func(t *testing.T) {
			t.Parallel()
			n := newClusterNode(t, c.answers)
			got := run(t, "", []string{EnvAPIKey + "=a-key-of-sixteen", EnvURL + "=" + n.URL}, "keys", "rotate", "--wait", "300ms")
			if got.code != c.code || !strings.Contains(got.out+got.err, c.want) {
				t.Errorf("%+v", got)
			}
		})
	}
}

func TestKeys_recoverAdmin(t *testing.T) {
	t.Parallel()
	if got := run(t, "", nil, "keys", "recover-admin", "--data-dir", "runs"); got.code != ExitOK || !strings.Contains(got.out, "\n  blf_new\nIt works now") {
		t.Errorf("%+v", got)
	}
	if got := run(t, "", nil, "keys", "recover-admin", "--data-dir", "stopped", "--wait", "1ms"); got.code != ExitFailed || !strings.Contains(got.out, "blf_new") || strings.Contains(got.err, "blf_new") {
		t.Errorf("%+v", got)
	}
	run(t, "", nil, "keys", "recover-admin", "--data-dir", "none").expect(t, ExitFailed, "is not the data directory")
	run(t, "", nil, "keys", "recover-admin").expect(t, ExitUsage, "--data-dir is required")
}
