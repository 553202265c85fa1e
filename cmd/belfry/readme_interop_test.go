//go:build interop

package main

import (
	"strings"
	"testing"
)

// followReadme runs the commands of the README's first screen: they create a subscription and
// post an event, and the customer's server prints the verified webhook.
func followReadme(t *testing.T, r reader) {
	t.Helper()
	const page, maxLines = "../README.md", 30
	screen, rest, _ := strings.Cut(readFile(t, "../../README.md"), "prints `verified ")
	if n := strings.Count(screen, "\n") + 1; n > maxLines {
		t.Errorf("the README shows the webhook in line %d, at most %d", n, maxLines)
	}
	body, _, _ := strings.Cut(rest, "`")
	blocks := pageCommands(t, page)
	run, receive, post := blocks[0], strings.TrimPrefix(blocks[1], "sh\n"), strings.TrimPrefix(blocks[2], "sh\n")
	if !strings.HasSuffix(run, "\nmake run\n") {
		t.Fatalf("the README does not start with make run:\n%s", run)
	}
	demo := r.terminal("bin/belfry demo --port 8600") // make run
	defer r.interrupt(demo)                           // a demo that is killed leaves its node running
	demo.waitFor(t, "Press Ctrl-C to stop.")
	server := r.terminal(receive)
	server.waitFor(t, "Listening on")
	if calls := r.terminal(post); calls.exit(t) != 0 || strings.Contains(calls.out.String(), "warning") {
		t.Fatalf("%s\n%s", post, calls.out)
	}
	server.waitFor(t, "verified "+body+"\n")
	pageSays(t, "start/quickstart.md", "stop its node and its server")
	r.interrupt(server)
}
