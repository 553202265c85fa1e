//go:build interop

package main

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"example.com/belfry/api/client"
)

// TestInterop_goClientPage runs the program of docs/guides/events.md in a module of its own, twice: the second
// event is a duplicate.
func TestInterop_goClientPage(t *testing.T) {
	t.Parallel()
	page, err := os.ReadFile("../../docs/guides/events.md")
	if err != nil {
		t.Fatal(err)
	}
	_, code, _ := strings.Cut(string(page), "```go\n")
	code, _, _ = strings.Cut(code, "```")
	if lines := strings.Count(code, "\n"); lines == 0 || lines > 15 {
		t.Errorf("the page's program has %d lines", lines)
	}
	const key = "readme-test-key-0123"
	dir := t.TempDir()
	node, hook := startOne(t, key)
	c, err := client.New(client.Options{BaseURLs: []string{node}, Key: client.Secret(key)})
	if err != nil {
		t.Fatal(err)
	}
	if _, err := c.CreateSubscription(t.Context(), "SMS", client.Subscription{SubscriptionID: "s", Events: []client.EventName{}, Profile: client.Profile{ProfileID: "p", Webhook: &client.Webhook{NotifyURL: hook.URL}}}); err != nil {
		t.Fatal(err)
	}

	program := "package main\n\nimport (\n\"context\"\n\"fmt\"\n\"log\"\n\"os\"\n\n\"example.com/belfry/api/client\"\n)\n\nfunc main() {\n" + strings.ReplaceAll(code, "http://127.0.0.1:8600", node) + "}\n"
	root, err := filepath.Abs("../..")
	if err != nil {
		t.Fatal(err)
	}
	writeFile(t, filepath.Join(dir, "main.go"), program)
	setUp := exec.CommandContext(t.Context(), "bash", "-euc", "go mod init service\n"+strings.Replace(found(t, "(?s)```sh\n(go mod .*?)```", string(page)), "/path/to/belfry", `"$0"`, 1), root)
	setUp.Dir = dir
	command(t, setUp)
	for _, want := range []string{"ACCEPTED <nil>\n", "DUPLICATE <nil>\n"} {
		cmd := exec.CommandContext(t.Context(), "go", "run", ".")
		cmd.Dir, cmd.Env = dir, append(os.Environ(), "BELFRY_API_KEY="+key)
		if out, err := cmd.CombinedOutput(); err != nil || string(out) != want {
			t.Errorf("%v: %s, want %s", err, out, want)
		}
	}
}
