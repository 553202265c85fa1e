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

	"example.com/belfry/dispatch/dispatchtest"
)

// TestInterop_cliPage follows docs/reference/cli.md as a new user does: the node of its first block,
// then all other commands, in one shell with an empty home.
func TestInterop_cliPage(t *testing.T) {
	t.Parallel()
	if _, err := exec.LookPath("bash"); err != nil {
		t.Skip("the page needs bash: install it")
	}
	pageSays(t, "reference/cli.md", "quickstart.md#start-a-webhook")
	hook := dispatchtest.New(t, dispatchtest.Options{})
	port := freeBase(t, 1)
	api := "127.0.0.1:" + strconv.Itoa(port)
	blocks, dir := pageCommands(t, "reference/cli.md"), t.TempDir()
	key := regexp.MustCompile(`export (BELFRY_ADMIN_KEY=\S+)`).FindStringSubmatch(blocks[0])
	line := regexp.MustCompile(`(?m)^belfry (serve .*)$`).FindStringSubmatch(blocks[0])
	if key == nil || line == nil {
		t.Fatalf("the page does not start a node:\n%s", blocks[0])
	}
	node := start(t, dir, []string{key[1], "BELFRY_API_ADDR=" + api, "BELFRY_PEER_ADDR=127.0.0.1:" + strconv.Itoa(port+100)}, strings.Fields(line[1])...)
	node.waitFor(t, "node n1 is serving") // the key works

	pageSays(t, "reference/cli.md", "[install]")
	if err := os.Symlink(binary, filepath.Join(dir, "belfry")); err != nil {
		t.Fatal(err)
	}
	script := strings.NewReplacer("http://127.0.0.1:8600", "http://"+api, "http://127.0.0.1:9000", hook.URL).Replace("set -xeuo pipefail\n" + strings.Join(blocks[1:], "\n"))
	cmd := exec.CommandContext(t.Context(), "bash", "-c", script)
	cmd.Dir, cmd.Env = dir, append(os.Environ(), "PATH="+dir+":"+os.Getenv("PATH"), "HOME="+dir, "XDG_CONFIG_HOME=")
	out, err := cmd.CombinedOutput()
	if err != nil {
		t.Fatalf("%v\n%s", err, out)
	}
	for _, want := range []string{
		"local  *", "reports       SMS      DELIVERY  shop", "rateLimit: 50", "m-1 ACCEPTED deliveries=1", "Delivery ", "no dead letters", "is DONE: 0 of 0",
		`"limit": 200000`, "SUCCESS: " + hook.URL + "/in", "profile shop was deleted",
	} {
		if !strings.Contains(string(out), want) {
			t.Errorf("the answers lack %q:\n%s", want, out)
		}
	}
	if a := hook.Arrivals(); len(a) != 2 || a[0].Path != "/in" || a[1].Path != "/in" { // the event and the test
		t.Errorf("the webhook got %d requests", len(a))
	}
}
