package cli

import (
	"strings"
	"testing"
)

// A link is alone on standard output, so that a script can take it.
func TestPortal(t *testing.T) {
	t.Parallel()
	n := newClusterNode(t, map[string][]string{
		"POST /accounts/1/accounts/acme/portal-links":      {`{"url":"https://a.example/portal/l1/open?token=t","linkId":"l1","expiresAt":"2026-01-02T04:04:05Z"}`},
		"DELETE /accounts/1/accounts/acme/portal-links/l1": {""},
	})
	portal := func(args string) outcome {
		return run(t, "", []string{EnvAPIKey + "=a-key-of-sixteen", EnvURL + "=" + n.URL}, strings.Fields("portal "+args)...)
	}
	if got := portal("link acme --scope events:read"); got.code != ExitOK || got.out != "https://a.example/portal/l1/open?token=t\n" || !strings.Contains(got.err, "revoke acme l1") {
		t.Errorf("link: %+v", got)
	}
	if got := portal("revoke acme l1"); got.code != ExitOK || got.out != "portal link l1 was revoked\n" {
		t.Errorf("revoke: %+v", got)
	}
	portal("link").expect(t, ExitUsage, "one account ID")
	portal("link acme --expires-in 0s").expect(t, ExitUsage, "at least 1s")
	portal("link acme --scope=").expect(t, ExitUsage, "--scope is empty")
}
