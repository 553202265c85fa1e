package server_test

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"example.com/belfry/cmd/internal/cli"
	"example.com/belfry/cmd/internal/cli/clitest"
	"example.com/belfry/cmd/internal/cli/cmdutil"
	"example.com/belfry/fsm/seal"
)

func TestKeys_add(t *testing.T) {
	t.Parallel()
	file := filepath.Join(t.TempDir(), "keys")
	clitest.Run(t, "", nil, "keys", "add", "--file", file).Expect(t, cli.ExitUsage, "\"belfry cluster master-keys create\" to create one")
	clitest.Run(t, "", nil, "keys", "create", "--out", file).Expect(t, cli.ExitOK, "")
	if got := clitest.Run(t, "", nil, "keys", "add", "--file", file); got.Code != cli.ExitOK || !strings.HasPrefix(got.Out, "added master key 2 to "+file) {
		t.Errorf("%+v", got)
	}
	clitest.Run(t, "", nil, "keys", "add").Expect(t, cli.ExitUsage, "--file is required")
}

func TestKeys_status(t *testing.T) {
	t.Parallel()
	n := clitest.NewSequenceNode(t, map[string][]string{"GET /cluster/1/master-keys": {`{"inUse":2,"nodes":[{"nodeId":"n1","keys":[{"number":1,"check":"a"},{"number":2,"check":"b"},{"number":3,"check":"c"}]},` +
		`{"nodeId":"n2","keys":[{"number":2,"check":"b"},{"number":3,"check":"x"}],"problem":"no file"}],"unreachableNodes":["n3"],"accounts":[{"number":2,"accounts":5}],"damagedAccounts":[]}`}})
	env := []string{cmdutil.EnvAPIKey + "=a-key-of-sixteen", cmdutil.EnvURL + "=" + n.URL}
	got := clitest.Run(t, "", env, "keys", "status")
	got.Expect(t, cli.ExitOK, "")
	var rows []string
	for line := range strings.Lines(got.Out) {
		rows = append(rows, strings.Join(strings.Fields(line), " "))
	}
	want := []string{
		"NODE MASTER KEYS PROBLEM", "n1 1, 2, 3", "n2 2, 3 (differs from the key on n1) no file", "n3 - no response", "",
		"KEY ACCOUNTS STATE", "1 0 not needed: can be removed from the files", "2 5 in use", `3 0 new: run "belfry cluster master-keys rotate" when every node has it`,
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
		{"all follow", map[string][]string{"GET /cluster/1/master-keys": {one, half, done}, "POST /cluster/1/master-keys/rotate": {""}}, cli.ExitOK, "master key 2 is in use and no account needs an older one"},
		{"nothing to do", map[string][]string{"GET /cluster/1/master-keys": {done}, "POST /cluster/1/master-keys/rotate": {""}}, cli.ExitOK, "master key 2 is the newest and already in use"},
		{"refused", map[string][]string{"GET /cluster/1/master-keys": {one}}, cli.ExitFailed, "node n1 is the only live node that delivers"},
		{"late", map[string][]string{"GET /cluster/1/master-keys": {one, half}, "POST /cluster/1/master-keys/rotate": {""}}, cli.ExitFailed, "1 accounts still need an older one after 300ms"},
	} {
		t.Run(c.name, func(t *testing.T) {
			t.Parallel()
			n := clitest.NewSequenceNode(t, c.answers)
			got := clitest.Run(t, "", []string{cmdutil.EnvAPIKey + "=a-key-of-sixteen", cmdutil.EnvURL + "=" + n.URL}, "keys", "rotate", "--wait", "300ms")
			if got.Code != c.code || !strings.Contains(got.Out+got.Err, c.want) {
				t.Errorf("%+v", got)
			}
		})
	}
}

func TestKeys_recoverAdmin(t *testing.T) {
	t.Parallel()
	if got := clitest.Run(t, "", nil, "cluster", "recover-admin", "--data-dir", "runs"); got.Code != cli.ExitOK || !strings.Contains(got.Out, "\n  blf_new\nIt works now") {
		t.Errorf("%+v", got)
	}
	if got := clitest.Run(t, "", nil, "cluster", "recover-admin", "--data-dir", "stopped", "--wait", "1ms"); got.Code != cli.ExitFailed || !strings.Contains(got.Out, "blf_new") || strings.Contains(got.Err, "blf_new") {
		t.Errorf("%+v", got)
	}
	clitest.Run(t, "", nil, "cluster", "recover-admin", "--data-dir", "none").Expect(t, cli.ExitFailed, "is not the data directory")
	clitest.Run(t, "", nil, "cluster", "recover-admin").Expect(t, cli.ExitUsage, "--data-dir is required")
}

func TestKeysCreate(t *testing.T) {
	t.Parallel()
	path := filepath.Join(t.TempDir(), "master.keys")
	clitest.Run(t, "", nil, "keys", "create", "--out", path).Expect(t, cli.ExitOK, "")
	if _, err := seal.LoadRing(path); err != nil {
		t.Error(err)
	}
	if st, err := os.Stat(path); err != nil || st.Mode().Perm() != 0o600 {
		t.Errorf("mode %v, %v", st.Mode(), err)
	}
	before, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	clitest.Run(t, "", nil, "keys", "create", "--out", path).Expect(t, cli.ExitUsage, "already exists: choose another name")
	if after, err := os.ReadFile(path); err != nil || string(after) != string(before) {
		t.Error("the existing file was changed")
	}
	clitest.Run(t, "", nil, "keys", "create", "--out", filepath.Join(path, "x")).Expect(t, cli.ExitFailed, "--out")
}
