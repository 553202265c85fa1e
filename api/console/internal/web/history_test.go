package web_test

import (
	"regexp"
	"testing"

	"example.com/belfry/api/console/internal/consoletest"
	"example.com/belfry/api/console/internal/fakeapi"
	"example.com/belfry/api/console/internal/web"
)

// A page that answers a POST names an address that takes a GET.
func TestPage_revisit(t *testing.T) {
	t.Parallel()
	const portal, own = consoletest.Portal, "http://example.com" + consoletest.Portal + "/events?status=DEAD"
	for name, tt := range map[string]struct{ method, path, referrer, want string }{
		"a GET":               {"GET", "/new-endpoint", own, ""},
		"a form with errors":  {"POST", "/new-endpoint?a=b", own, portal + "/new-endpoint?a=b"},
		"no GET of its own":   {"POST", "/sign-out", own, own},
		"no referrer":         {"POST", "/events/none/resend", "", portal + "/endpoints"},
		"another site's page": {"POST", "/events/none/resend", "https://other.example/", portal + "/endpoints"},
	} {
		c := consoletest.New(t, fakeapi.New().AsCustomer())
		if got := revisitOf(consoletest.PortalRequest(t, c, tt.method, tt.path, "Referer", tt.referrer).Body.String()); got != tt.want {
			t.Errorf("%s: %q, want %q", name, got, tt.want)
		}
	}
	res := consoletest.PortalRequest(t, consoletest.New(t, fakeapi.New().AsCustomer()), "POST", testDoor, "Cookie", web.CookieSession+"=")
	if got := revisitOf(res.Body.String()); got != portal+testDoor {
		t.Errorf("a reload would lose the unused link: %q", got)
	}
}

func revisitOf(page string) string {
	if found := regexp.MustCompile(`data-revisit-href="([^"]*)"`).FindStringSubmatch(page); found != nil {
		return found[1]
	}
	return ""
}
