package objects_test

import (
	"strings"
	"testing"

	"example.com/belfry/cmd/internal/cli"
	"example.com/belfry/cmd/internal/cli/clitest"
	"example.com/belfry/cmd/internal/cli/cmdutil"
)

// A link is alone on standard output, so that a script can take it.
func TestPortal(t *testing.T) {
	t.Parallel()
	n := clitest.NewSequenceNode(t, map[string][]string{
		"POST /accounts/1/accounts/acme/portal-links":      {`{"url":"https://a.example/portal/l1/open?token=t","linkId":"l1","expiresAt":"2026-01-02T04:04:05Z"}`},
		"DELETE /accounts/1/accounts/acme/portal-links/l1": {""},
	})
	portal := func(args string) clitest.Result {
		return clitest.Run(t, "", []string{cmdutil.EnvAPIKey + "=a-key-of-sixteen", cmdutil.EnvURL + "=" + n.URL}, strings.Fields("portal "+args)...)
	}
	if got := portal("link acme --scope events:read"); got.Code != cli.ExitOK || got.Out != "https://a.example/portal/l1/open?token=t\n" || !strings.Contains(got.Err, "revoke acme l1") {
		t.Errorf("link: %+v", got)
	}
	if got := portal("revoke acme l1"); got.Code != cli.ExitOK || got.Out != "portal link l1 was revoked\n" {
		t.Errorf("revoke: %+v", got)
	}
	portal("link").Expect(t, cli.ExitUsage, "one account ID")
	portal("link acme --expires-in 0s").Expect(t, cli.ExitUsage, "at least 1s")
	portal("link acme --scope=").Expect(t, cli.ExitUsage, "--scope is empty")
}
