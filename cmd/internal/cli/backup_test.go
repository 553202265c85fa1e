package cli

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"example.com/belfry/cmd/internal/backup"
)

// A backup has its name when it is whole, and leaves nothing behind otherwise.
func TestBackup_save(t *testing.T) {
	t.Parallel()
	n := newClusterNode(t, map[string][]string{"GET /cluster/1/backup": {"whole"}, "GET /cluster/1/backup?consistency=stale": {"whole"}, "GET /cluster/1/backup?events=true": {"with events"}})
	env := []string{EnvAPIKey + "=a-key-of-sixteen", EnvURL + "=" + n.URL}
	dir := t.TempDir()
	out := filepath.Join(dir, "one")
	got := run(t, "", env, "backup", "save", "--out", out)
	got.expect(t, ExitOK, "")
	if b, err := os.ReadFile(out); err != nil || string(b) != "whole" || got.out != "wrote "+out+": the configuration after entry 7; keep it separate from the master key file\n" {
		t.Errorf("wrote %q, %v, printed %q", b, err, got.out)
	}
	if st, err := os.Stat(out); err != nil || st.Mode().Perm() != 0o600 {
		t.Errorf("mode %v, %v", st.Mode(), err)
	}
	run(t, "", env, "backup", "save", "--out", out).expect(t, ExitUsage, "already exists: choose another name")
	run(t, "", env, "backup", "save", "--out", out+"2", "--stale").expect(t, ExitOK, "")
	if got := run(t, "", env, "backup", "save", "--out", out+"e", "--events"); got.code != ExitOK ||
		got.out != "wrote "+out+"e: the configuration after entry 7 and the events after entry 50 (12 deliveries pending, 3 dead letters); keep it separate from the master key file\n" {
		t.Errorf("%+v", got)
	}
	n.mu.Lock()
	n.answers["GET /cluster/1/backup"] = []string{"who"}
	n.mu.Unlock()
	run(t, "", env, "backup", "save", "--out", out+"3").expect(t, ExitFailed, "the backup is incomplete: it is truncated")
	n.mu.Lock()
	delete(n.answers, "GET /cluster/1/backup")
	n.mu.Unlock()
	run(t, "", env, "backup", "save", "--out", out+"4").expect(t, ExitFailed, "node n1 is the only live node that delivers")
	run(t, "", env, "backup", "save", "--out", filepath.Join(out, "x")).expect(t, ExitFailed, "--out: ")
	run(t, "", env, "backup", "save").expect(t, ExitUsage, "--out is required")
	run(t, "", nil, "backup", "save", "--out", out+"5").expect(t, ExitUsage, "set BELFRY_API_KEY")
	if files, err := os.ReadDir(dir); err != nil || len(files) != 3 {
		t.Errorf("%d files are there, want 2, %v", len(files), err)
	}
}

func TestBackup_verify(t *testing.T) {
	t.Parallel()
	whole, half := write(t, "whole", "whole"), write(t, "half", "who")
	if got := run(t, "", nil, "backup", "verify", whole); got.code != ExitOK || !strings.HasPrefix(got.out, whole+" is complete: the configuration after entry 7\nthe backup does not say when it was taken; its file is from 2") {
		t.Errorf("%+v", got)
	}
	run(t, "", nil, "backup", "verify", half).expect(t, ExitFailed, half+": it is truncated")
	run(t, "", nil, "backup", "verify", half+"x").expect(t, ExitFailed, "no such file")
	run(t, "", nil, "backup", "verify").expect(t, ExitUsage, "takes one file name")
}

func TestBackup_restore(t *testing.T) {
	t.Parallel()
	args := func(dir string) []string {
		return []string{"backup", "restore", "--file", "b", "--node-id", "n1", "--peer-addr", "h:1", "--data-dir", dir}
	}
	if got := run(t, "", nil, args("d")...); got.code != ExitOK || got.out != "the backup does not say when it was taken\nd has the configuration after entry 7; start n1 with --bootstrap and the master key file of the old cluster\n" {
		t.Errorf("%+v", got)
	}
	if got := run(t, "", nil, args("tls")...); !strings.Contains(got.out, "start n1 with --bootstrap --auto-tls and") {
		t.Errorf("%+v", got)
	}
	run(t, "", nil, args("full")...).expect(t, ExitFailed, "--data-dir full is not empty")
	all := args("d")
	for i := 2; i < len(all); i += 2 {
		some := append(append([]string{}, all[:i]...), all[i+2:]...)
		run(t, "", nil, some...).expect(t, ExitUsage, all[i]+" is required")
	}
}

// A copy of a backup is as old as the backup.
func TestBackup_age(t *testing.T) {
	t.Parallel()
	taken := time.Date(2026, 1, 31, 2, 0, 0, 0, time.UTC)
	for age, want := range map[time.Duration]string{
		47 * time.Hour: "47h0m0s ago", 48 * time.Hour: "2 days ago", -time.Minute: "1m0s in the future",
	} {
		now := taken.Add(age)
		if got := aboutBackup(backup.Found{Stored: now}, Contents{Taken: taken}, now); got != "the backup was taken at 2026-01-31T02:00:00Z ("+want+")" {
			t.Errorf("after %s: %s", age, got)
		}
	}
}
