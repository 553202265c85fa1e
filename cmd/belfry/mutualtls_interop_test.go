//go:build interop

package main

import (
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"testing"
)

// TestInterop_mutualTLSPage follows docs/guides/mutual-tls.md as a new user does, with OpenSSL and nginx: the
// node of its first block, then all other commands, in one shell.
func TestInterop_mutualTLSPage(t *testing.T) {
	t.Parallel()
	for _, tool := range []string{"bash", "openssl"} {
		if _, err := exec.LookPath(tool); err != nil {
			t.Skipf("the page needs %s: install it", tool)
		}
	}
	nginx, err := exec.CommandContext(t.Context(), "../../.ci/interop", "nginx").Output()
	if err != nil {
		t.Skipf("the page needs nginx: %v", err)
	}
	port := freeBase(t, 2)
	api, hook := "127.0.0.1:"+strconv.Itoa(port), "127.0.0.1:"+strconv.Itoa(port+1)
	blocks, dir := pageCommands(t, "guides/mutual-tls.md"), t.TempDir()
	key := regexp.MustCompile(`export (BELFRY_ADMIN_KEY=\S+)`).FindStringSubmatch(blocks[0])
	line := regexp.MustCompile(`(?m)^belfry (serve .*)$`).FindStringSubmatch(blocks[0])
	if key == nil || line == nil {
		t.Fatalf("the page does not start a node:\n%s", blocks[0])
	}
	node := start(t, dir, []string{key[1], "BELFRY_API_ADDR=" + api, "BELFRY_PEER_ADDR=127.0.0.1:" + strconv.Itoa(port+100)}, strings.Fields(line[1])...)
	node.waitFor(t, "node n1 is serving") // the key works
	pageSays(t, "guides/mutual-tls.md", "[installed]")
	for name, program := range map[string]string{"belfry": binary, "nginx": strings.TrimSpace(string(nginx))} {
		if err := os.Symlink(program, filepath.Join(dir, name)); err != nil {
			t.Fatal(err)
		}
	}

	pageSays(t, "guides/mutual-tls.md", "shows `POST 204 CN=belfry-1`")
	pageSays(t, "guides/mutual-tls.md", "shows `POST 204 CN=belfry-2`")
	// A reader sees an event arrive before going on. The last block of the page stops nginx, and so does the trap.
	script := "set -euo pipefail\ntrap '[ ! -f nginx.pid ] || kill $(cat nginx.pid) || true' EXIT\n" +
		"arrives() { for i in $(seq 300); do grep -q \"POST 204 CN=belfry-$1\" access.log && return; sleep 0.1; done; cat access.log error.log; return 1; }\n" +
		regexp.MustCompile(`(?m)^belfry send .*--event-id m-(\d).*$`).ReplaceAllString(strings.Join(blocks[1:], "\n"), "$0\narrives $1")
	cmd := exec.CommandContext(t.Context(), "bash", "-c", strings.NewReplacer("127.0.0.1:8600", api, "127.0.0.1:9443", hook).Replace(script))
	cmd.Dir, cmd.Env = dir, append(os.Environ(), "PATH="+dir+":"+os.Getenv("PATH"), "HOME="+dir, "XDG_CONFIG_HOME=")
	out, err := cmd.CombinedOutput()
	fingerprint := regexp.MustCompile(`Fingerprint=(\S+)`).FindSubmatch(out)
	if err != nil || fingerprint == nil || strings.Count(script, "\narrives ") != 2 {
		t.Fatalf("%v\n%s", err, out)
	}
	for _, want := range []string{"sha256Fingerprint: " + string(fingerprint[1]), "SUCCESS  https://" + hook + "/in  shop", "Profiles moved from shop-1 to shop-2: 1", "certificate shop-1 was deleted"} {
		if !strings.Contains(string(out), want) {
			t.Errorf("the answers lack %q:\n%s", want, out)
		}
	}
	if strings.Contains(string(out), "warning") {
		t.Errorf("the page gives a warning:\n%s", out)
	}
}
