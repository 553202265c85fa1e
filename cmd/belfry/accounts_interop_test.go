//go:build interop

package main

import (
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"

	"example.com/belfry/dispatch/dispatchtest"
)

// TestInterop_accountsPage follows docs/guides/accounts.md as a new user does: the node of its
// first block, then all other commands, in one shell. Each is answered as the page
// says, and each customer's webhook gets its own events.
func TestInterop_accountsPage(t *testing.T) {
	t.Parallel()
	for _, tool := range []string{"bash", "curl", "jq"} {
		if _, err := exec.LookPath(tool); err != nil {
			t.Skipf("the page needs %s: install it", tool)
		}
	}
	pageSays(t, "guides/accounts.md", "quickstart.md#start-a-webhook")
	hook := dispatchtest.New(t, dispatchtest.Options{})
	port := freeBase(t, 1)
	api := "127.0.0.1:" + strconv.Itoa(port)
	blocks, dir := pageCommands(t, "guides/accounts.md"), t.TempDir()
	if err := os.Mkdir(filepath.Join(dir, "bin"), 0o700); err != nil {
		t.Fatal(err)
	}
	if err := os.Symlink(binary, filepath.Join(dir, "bin/belfry")); err != nil {
		t.Fatal(err)
	}
	key := regexp.MustCompile(`export (BELFRY_ADMIN_KEY=\S+)`).FindStringSubmatch(blocks[0])
	line := regexp.MustCompile(`(?m)^bin/belfry (serve .*)$`).FindStringSubmatch(blocks[0])
	if key == nil || line == nil {
		t.Fatalf("the page does not start a node:\n%s", blocks[0])
	}
	node := start(t, dir, []string{key[1], "BELFRY_API_ADDR=" + api, "BELFRY_PEER_ADDR=127.0.0.1:" + strconv.Itoa(port+100)}, strings.Fields(line[1])...)
	node.waitFor(t, "node n1 is serving") // the key works

	script := strings.NewReplacer("http://127.0.0.1:8600", "http://"+api, "http://127.0.0.1:9000", hook.URL).Replace("set -euo pipefail\n" + strings.Join(blocks[1:], "\n"))
	cmd := exec.CommandContext(t.Context(), "bash", "-c", script)
	cmd.Dir = dir
	out, err := cmd.CombinedOutput()
	if err != nil {
		t.Fatalf("%v\n%s", err, out)
	}
	if wrong := refused.FindAllString(string(out), -1); wrong != nil {
		t.Errorf("refused:\n%s", strings.Join(wrong, "\n"))
	}
	for _, want := range []string{`{"events":[{"eventId":"m-1","status":"ACCEPTED","deliveries":1},{"eventId":"m-1","status":"ACCEPTED","deliveries":1}]}`, `"action":"replay.start"`, `/open?token=`} {
		if !strings.Contains(string(out), want) {
			t.Errorf("the answers lack %s:\n%s", want, out)
		}
	}
	var got []string
	for _, a := range hook.Arrivals() {
		got = append(got, a.Path+" "+regexp.MustCompile(`m-\d`).FindString(string(a.Body)))
	}
	for _, want := range []string{"/acme m-1", "/bank m-1", "/acme m-2"} {
		if !slices.Contains(got, want) {
			t.Errorf("the webhooks got %q, which lacks %s", got, want)
		}
	}
}
