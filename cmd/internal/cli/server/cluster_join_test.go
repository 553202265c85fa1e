package server_test

import (
	"strings"
	"testing"

	"example.com/belfry/cmd/internal/cli"
	"example.com/belfry/cmd/internal/cli/clitest"
)

// A token is alone on standard output, so that a command line or a file can take it.
func TestCluster_token(t *testing.T) {
	t.Parallel()
	const made = `{"tokenId":"j1","token":"belfry-join-1-x","createdAt":"2026-01-02T03:04:05Z","createdBy":"key:k","expiresAt":"2026-01-02T04:04:05Z"}`
	n := clitest.NewSequenceNode(t, map[string][]string{
		"POST /cluster/1/join-tokens":      {made},
		"GET /cluster/1/join-tokens":       {`{"joinTokens":[{"tokenId":"j1","createdAt":"2026-01-02T03:04:05Z","createdBy":"key:k","expiresAt":"2026-01-02T04:04:05Z","usedBy":"n2"}]}`},
		"DELETE /cluster/1/join-tokens/j1": {""},
		"GET /cluster/1/authority":         {`{"certificate":"-----BEGIN\n"}`},
	})
	for _, c := range []struct{ args, out, err string }{
		{"token", "belfry-join-1-x\n", "The token admits one node and expires at 2026-01-02T04:04:05Z. On that node, run: belfry serve --join-token TOKEN …\n"},
		{"token revoke j1", "join token j1 was revoked\n", ""},
		{"ca", "-----BEGIN\n", ""},
	} {
		if got := n.RunCluster(t, append(strings.Fields(c.args), "--utc")...); got.Code != cli.ExitOK || got.Out != c.out || got.Err != c.err {
			t.Errorf("%s: %+v", c.args, got)
		}
	}
	got := n.RunCluster(t, "token", "list", "--utc")
	if want := "j1 2026-01-02T03:04:05Z key:k 2026-01-02T04:04:05Z n2"; !strings.Contains(strings.Join(strings.Fields(got.Out), " "), want) {
		t.Errorf("the list is %q", got.Out)
	}
	if got = n.RunCluster(t, "token", "--output", "json"); !strings.Contains(got.Out, `"token": "belfry-join-1-x"`) {
		t.Errorf("JSON: %q", got.Out)
	}
	n.RunCluster(t, "token", "revoke").Expect(t, cli.ExitUsage, "takes one token ID")
}
