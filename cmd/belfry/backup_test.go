package main

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"runtime"
	"strings"
	"syscall"
	"testing"
)

// A node takes a backup by itself. Little address space is enough to verify it. A node that
// lacks it says so, and its data directory is fine afterwards.
//
//test:long
func TestBackup_littleMemory(t *testing.T) {
	t.Parallel()
	if runtime.GOOS != "linux" {
		t.Skip("only Linux enforces ulimit -v")
	}
	dir, base := t.TempDir(), freeBase(t, 1)
	peer := fmt.Sprintf("127.0.0.1:%d", base+100)
	serve := func(data string, more ...string) []string {
		return append([]string{"serve", "--dev", "--bootstrap", "--node-id", "n1", "--data-dir", data, "--api-addr", fmt.Sprintf("127.0.0.1:%d", base), "--peer-addr", peer}, more...)
	}
	expect := func(gib, code int, want string, args ...string) {
		t.Helper()
		cmd := exec.Command("sh", append([]string{"-c", fmt.Sprintf(`ulimit -v %d && exec "$0" "$@"`, gib<<20), binary}, args...)...)
		cmd.Dir = dir
		p := begin(t, cmd)
		got := p.exit(t)
		p.waitFor(t, want)
		if text := p.out.String(); got != code || strings.Contains(text, "damaged") || strings.Contains(text, "empty") {
			t.Errorf("%v with %d GiB: exit code %d\n%s", args, gib, got, text)
		}
	}
	keys := masterKeys(t)
	n := start(t, dir, nil, serve("old", "--backup-to", "backups", "--backup-events=false", "--master-key-file", keys, "--min-free-disk", "0B")...)
	n.waitFor(t, "a scheduled backup was verified and stored")
	n.Kill()

	expect(4, 0, "-scheduled.backup is complete", "backup", "verify", "backups")
	expect(4, 0, "restored backups/belfry-", "backup", "restore", "--file", "backups", "--node-id", "n1", "--data-dir", "new", "--peer-addr", peer)
	restored := serve("new", "--master-key-file", keys)
	expect(4, 1, "ulimit -v", restored...)
	if err := os.Remove(filepath.Join(dir, "new", "config.db")); err != nil { // so that it loads the snapshot
		t.Fatal(err)
	}
	expect(28, 1, "ulimit -v", restored...) // enough for the state file, but not for its successor from the snapshot
	start(t, dir, nil, restored...).waitFor(t, "is serving")
}

// A node with its master key in the data directory refuses --backup-to, and takes backups once its advice is followed.
//
//test:long
func TestServe_backupNeedsKeyElsewhere(t *testing.T) {
	t.Parallel()
	c := &tokenCluster{dir: t.TempDir(), base: freeBase(t, 1)}
	n := c.first(t)
	n.Signal(syscall.SIGTERM)
	n.exit(t)
	n = c.serve(t, 1, "--backup-to", "backups", "--log-format", "text")
	code := n.exit(t)
	n.waitFor(t, "--master-key-file FILE")
	command := regexp.MustCompile(`run "([^"]+)"`).FindStringSubmatch(n.out.String())
	if code != 2 || command == nil {
		t.Fatalf("exit %d\n%s", code, n.out)
	}
	mend := exec.Command("sh", "-c", command[1])
	mend.Dir = c.dir
	if out, err := mend.CombinedOutput(); err != nil {
		t.Fatalf("%s: %v: %s", command[1], err, out)
	}
	c.serve(t, 1, "--backup-to", "backups", "--master-key-file", "FILE").waitFor(t, "a scheduled backup was verified and stored")
	if got := c.command(t, "backup", "verify", "backups"); !strings.Contains(got, "deliveries pending") {
		t.Errorf("the backup has no events: %s", got)
	}
}
