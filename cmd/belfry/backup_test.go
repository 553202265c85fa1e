package main

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"strings"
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
	n := start(t, dir, nil, serve("old", "--backup-to", "backups", "--min-free-disk", "0B")...)
	n.waitFor(t, "a scheduled backup was verified and stored")
	n.Kill()

	expect(4, 0, "-scheduled.backup is complete", "backup", "verify", "backups")
	expect(4, 0, "restored backups/belfry-", "backup", "restore", "--file", "backups", "--node-id", "n1", "--data-dir", "new", "--peer-addr", peer)
	restored := serve("new", "--master-key-file", "old/master.keys")
	expect(4, 1, "ulimit -v", restored...)
	if err := os.Remove(filepath.Join(dir, "new", "config.db")); err != nil { // so that it loads the snapshot
		t.Fatal(err)
	}
	expect(28, 1, "ulimit -v", restored...) // enough for the state file, but not for its successor from the snapshot
	start(t, dir, nil, restored...).waitFor(t, "is serving")
}
