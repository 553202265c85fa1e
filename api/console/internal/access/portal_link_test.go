package access_test

import (
	"net/url"
	"strings"
	"testing"

	"example.com/belfry/api/console/internal/consoletest"
	"example.com/belfry/api/console/internal/fakeapi"
)

func portalFixtures() []consoletest.Fixture {
	return []consoletest.Fixture{{
		Screen: "/accounts/{account}/portal-link", Path: "/accounts/acme/portal-link", Kind: "one",
		Want: []string{`value="events:read" checked`}, Not: []string{`value="admin:`, `value="accounts:manage"`},
	}}
}

func TestPortal_linkForm(t *testing.T) {
	t.Parallel()
	const route, testDoor = "POST /accounts/1/accounts/acme/portal-links", "/open?token=blfp_link1_secret"
	api := fakeapi.New().Set(route, map[string]string{"url": "http://node" + consoletest.Portal + testDoor})
	res := consoletest.Post(t, consoletest.New(t, api), "/accounts/acme/portal-link", url.Values{"expiresInSeconds": {"86400"}, "profileId": {"p"}})
	if !strings.Contains(res.Body.String(), "http://example.com"+consoletest.Portal+testDoor) {
		t.Errorf("the page lacks the link at the browser's origin\n%s", res.Body)
	}
	if got, want := strings.TrimSpace(api.Seen(route)[0].Body), `{"expiresInSeconds":86400,"scopes":[],"profileId":"p"}`; got != want {
		t.Errorf("got %s, want %s", got, want)
	}
}
