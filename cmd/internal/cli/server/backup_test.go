package server_test

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"example.com/belfry/cmd/internal/backup"
	"example.com/belfry/cmd/internal/cli"
	"example.com/belfry/cmd/internal/cli/clitest"
	"example.com/belfry/cmd/internal/cli/cmdutil"
)

// A backup has its name when it is whole, and leaves nothing behind otherwise.
func TestBackup_save(t *testing.T) {
	t.Parallel()
	n := clitest.NewSequenceNode(t, map[string][]string{"GET /cluster/1/backup?events=false": {"whole"}, "GET /cluster/1/backup?consistency=stale&events=true": {"whole"}, "GET /cluster/1/backup?events=true": {"with events"}})
	env := []string{cmdutil.EnvAPIKey + "=a-key-of-sixteen", cmdutil.EnvURL + "=" + n.URL}
	dir := t.TempDir()
	out := filepath.Join(dir, "one")
	got := clitest.Run(t, "", env, "backup", "save", "--out", out, "--events=false")
	got.Expect(t, cli.ExitOK, "")
	if b, err := os.ReadFile(out); err != nil || string(b) != "whole" || got.Out != "wrote "+out+": the configuration after entry 7; keep it separate from the master key file\n" {
		t.Errorf("wrote %q, %v, printed %q", b, err, got.Out)
	}
	if st, err := os.Stat(out); err != nil || st.Mode().Perm() != 0o600 {
		t.Errorf("mode %v, %v", st.Mode(), err)
	}
	clitest.Run(t, "", env, "backup", "save", "--out", out).Expect(t, cli.ExitUsage, "already exists: choose another name")
	clitest.Run(t, "", env, "backup", "save", "--out", out+"2", "--stale").Expect(t, cli.ExitOK, "")
	if got := clitest.Run(t, "", env, "backup", "save", "--out", out+"e"); got.Code != cli.ExitOK ||
		got.Out != "wrote "+out+"e: the configuration after entry 7 and the events after entry 50 (12 deliveries pending, 3 dead letters); keep it separate from the master key file\n" {
		t.Errorf("%+v", got)
	}
	n.Mu.Lock()
	n.Answers["GET /cluster/1/backup?events=false"] = []string{"who"}
	n.Mu.Unlock()
	clitest.Run(t, "", env, "backup", "save", "--out", out+"3", "--events=false").Expect(t, cli.ExitFailed, "the backup is incomplete: it is truncated")
	n.Mu.Lock()
	delete(n.Answers, "GET /cluster/1/backup?events=false")
	n.Mu.Unlock()
	clitest.Run(t, "", env, "backup", "save", "--out", out+"4", "--events=false").Expect(t, cli.ExitFailed, "node n1 is the only live node that delivers")
	clitest.Run(t, "", env, "backup", "save", "--out", filepath.Join(out, "x")).Expect(t, cli.ExitFailed, "--out: ")
	clitest.Run(t, "", env, "backup", "save").Expect(t, cli.ExitUsage, "--out is required")
	clitest.Run(t, "", nil, "backup", "save", "--out", out+"5").Expect(t, cli.ExitUsage, "set BELFRY_API_KEY")
	if files, err := os.ReadDir(dir); err != nil || len(files) != 3 {
		t.Errorf("%d files are there, want 2, %v", len(files), err)
	}
}

func TestBackup_verify(t *testing.T) {
	t.Parallel()
	whole, half := clitest.WriteFile(t, "whole", "whole"), clitest.WriteFile(t, "half", "who")
	if got := clitest.Run(t, "", nil, "backup", "verify", whole); got.Code != cli.ExitOK || !strings.HasPrefix(got.Out, whole+" is complete: the configuration after entry 7\nthe backup does not say when it was taken; its file is from 2") {
		t.Errorf("%+v", got)
	}
	clitest.Run(t, "", nil, "backup", "verify", half).Expect(t, cli.ExitFailed, half+": it is truncated")
	clitest.Run(t, "", nil, "backup", "verify", half+"x").Expect(t, cli.ExitFailed, "no such file")
	clitest.Run(t, "", nil, "backup", "verify").Expect(t, cli.ExitUsage, "takes one file name")
}

func TestBackup_restore(t *testing.T) {
	t.Parallel()
	args := func(dir string) []string {
		return []string{"backup", "restore", "--file", "b", "--node-id", "n1", "--peer-addr", "h:1", "--data-dir", dir}
	}
	if got := clitest.Run(t, "", nil, args("d")...); got.Code != cli.ExitOK || got.Out != "the backup does not say when it was taken\nd has the configuration after entry 7; start n1 with --bootstrap and the master key file of the old cluster\n" {
		t.Errorf("%+v", got)
	}
	if got := clitest.Run(t, "", nil, args("tls")...); !strings.Contains(got.Out, "start n1 with --bootstrap --auto-tls and") {
		t.Errorf("%+v", got)
	}
	clitest.Run(t, "", nil, args("full")...).Expect(t, cli.ExitFailed, "--data-dir full is not empty")
	all := args("d")
	for i := 2; i < len(all); i += 2 {
		some := append(append([]string{}, all[:i]...), all[i+2:]...)
		clitest.Run(t, "", nil, some...).Expect(t, cli.ExitUsage, all[i]+" is required")
	}
}

func TestBackup_restoreAsks(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		flag, typed    string
		asks, restores bool
	}{
		{"", "yes\n", true, true},
		{"", "no\n", true, false},
		{"", "\n", true, false},
		{"", "", true, false},
		{"--drill", "", false, true},
		{"--yes", "", false, true},
	} {
		restored := false
		o := cli.Options{Terminal: true, Stdin: strings.NewReader(c.typed), Restore: func(backup.RestoreOptions) (backup.Contents, error) {
			restored = true
			return backup.Contents{}, nil
		}}
		got := clitest.RunIn(t, "", o, strings.Fields("backup restore --file b --node-id n1 --peer-addr h:1 --data-dir d "+c.flag)...)
		if restored != c.restores || (got.Code == cli.ExitOK) != c.restores || strings.Contains(got.Err, "stopped for good?") != c.asks {
			t.Errorf("%+v: restored %t, %+v", c, restored, got)
		}
	}
}
