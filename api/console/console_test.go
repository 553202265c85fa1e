package console_test

import (
	"net/http"
	"net/http/httptest"
	"net/netip"
	"net/url"
	"strings"
	"testing"

	"example.com/belfry/api/console"
	"example.com/belfry/api/console/internal/consoletest"
	"example.com/belfry/api/console/internal/fakeapi"
	"example.com/belfry/api/forwarded"
)

// INV console-frames-portal-only.
func TestPortal_frames(t *testing.T) {
	t.Parallel()
	c := consoletest.New(t, fakeapi.New())
	framedBy := func(res *httptest.ResponseRecorder, want string) {
		t.Helper()
		if got := res.Header().Get("Content-Security-Policy"); !strings.Contains(got, "frame-ancestors "+want+";") {
			t.Errorf("the policy is %s, want frames of %s", got, want)
		}
	}
	const testDoor = "/open?token=blfp_link1_secret"
	framedBy(consoletest.PortalRequest(t, c, "GET", testDoor), "'none'")
	c, err := console.New(console.Options{API: fakeapi.New(), Portal: console.Portal{FrameOrigins: []string{"https://a.example", "https://*.b.example"}}})
	if err != nil {
		t.Fatal(err)
	}
	framedBy(consoletest.PortalRequest(t, c, "GET", testDoor), "https://a.example https://*.b.example")
	framedBy(consoletest.Get(t, c, "/settings"), "'none'")
	for _, path := range []string{"/settings", "/sign-in", "/nowhere"} {
		if to := consoletest.PortalRequest(t, c, "GET", path).Header().Get("Location"); to != consoletest.Portal+"/open" {
			t.Errorf("%s with an operator's session leads to %q", path, to)
		}
	}
}

// Behind a proxy that speaks TLS and rewrites Host the console works as it does
// without: old browsers may sign in, the cookie is Secure, and the API sees the
// browser's address.
func TestProxy_signIn(t *testing.T) {
	t.Parallel()
	for name, tt := range map[string]struct {
		trusted, site string
		status        int
	}{
		"trusted":                    {"192.0.2.1/32", "https://belfry.example", http.StatusSeeOther},
		"trusted, from another site": {"192.0.2.1/32", "https://evil.example", http.StatusForbidden},
		"not trusted":                {"192.0.2.2/32", "https://belfry.example", http.StatusForbidden},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			api := fakeapi.New()
			api.Caller.KeyID = "k1"
			c, err := console.New(console.Options{API: api, TrustedProxies: forwarded.Proxies{netip.MustParsePrefix(tt.trusted)}})
			if err != nil {
				t.Fatal(err)
			}
			res := consoletest.Send(t, c, "POST", "/sign-in", url.Values{"way": {"key"}, "key": {fakeapi.Key}}, map[string]string{
				"Origin": tt.site, "X-Forwarded-For": "198.51.100.7", "X-Forwarded-Proto": "https", "X-Forwarded-Host": "belfry.example",
			})
			if res.Code != tt.status {
				t.Fatalf("%d, want %d: %s", res.Code, tt.status, res.Body)
			}
			if tt.status != http.StatusSeeOther {
				return
			}
			if cookies := res.Result().Cookies(); len(cookies) != 1 || !cookies[0].Secure {
				t.Errorf("cookies: %v", cookies)
			}
			if asked := api.Seen("POST /auth/1/oauth2/token"); len(asked) != 1 || !strings.HasPrefix(asked[0].Remote, "198.51.100.7:") {
				t.Errorf("the API sees %+v", asked)
			}
		})
	}
}
