//go:build interop

package main

import (
	"context"
	"net"
	"strings"
	"testing"
)

// followQuickstart runs the commands of docs/start/quickstart.md: five of them end with a verified
// invoice.paid, the next with a webhook request whose signature is valid, and the last with three
// nodes. It returns what still runs at the end of the page.
func followQuickstart(t *testing.T, r reader) []running {
	t.Helper()
	blocks := pageCommands(t, "start/quickstart.md")
	run, first, receive, curl, verify := blocks[0], blocks[1], blocks[3], blocks[4], strings.TrimPrefix(blocks[6], "text")
	if n := strings.Count(strings.TrimSpace(run+first[1:]), "\n") + 1; n > 5 || strings.TrimSpace(run) != "make run" {
		t.Fatalf("%d commands lead to the first event:%s%s", n, run, first)
	}
	demo := r.terminal("bin/belfry demo --port 8600") // make run
	defer r.interrupt(demo)                           // a demo that is killed leaves its node running
	demo.waitFor(t, "Press Ctrl-C to stop.")
	listen := r.terminal(first)
	listen.waitFor(t, " BILLING invoice.paid first verified\n  {\"id\":\"in_1\",\"amount\":4200}\n")
	r.interrupt(listen)

	hook := r.terminal(receive)
	eventually(t, "the webhook listens", func(ctx context.Context) bool {
		conn, err := new(net.Dialer).DialContext(ctx, "tcp", r.ports.Replace("127.0.0.1:9000"))
		return err == nil && conn.Close() == nil
	})
	export, _, _ := strings.Cut(first[1:], "\n") // the reader's second terminal still has it
	if calls := r.terminal(export + curl); calls.exit(t) != 0 || refused.MatchString(calls.out.String()) {
		t.Fatalf("%s\n%s", curl, calls.out)
	}
	hook.waitFor(t, found(t, `(\n\n.+\n)$`, blocks[5]))
	signature := found(t, `Stripe-Signature: (\S+)`, hook.out.String())
	if check := r.terminal(verify, found(t, `t=(\d+)`, signature), found(t, `v1=(\w+)`, signature)); check.exit(t) != 0 {
		t.Errorf("%s\n%s", verify, check.out)
	}

	pageSays(t, "start/quickstart.md", "Stop the node")
	r.interrupt(demo)
	left := []running{hook}
	for line := range strings.Lines(strings.TrimPrefix(blocks[7], "text\n")) {
		node := r.terminal(line)
		node.waitFor(t, "is serving")
		left = append(left, node)
	}
	left[1].waitFor(t, "is in data/n1/admin.key")
	return left
}
