package web_test

import (
	"net/http"
	"strings"
	"testing"

	"example.com/belfry/api/console/internal/consoletest"
	"example.com/belfry/api/console/internal/fakeapi"
	"example.com/belfry/api/console/internal/web"
)

// After its session, a customer is shown the way back, and the page around a frame is told.
func TestPortal_wayBack(t *testing.T) {
	t.Parallel()
	const back, script = `href="https://app.example/hooks?a=1" target="_top"`, "js/door.js"
	api := fakeapi.New().AsCustomer().Set(openRoute, map[string]string{"token": fakeapi.Token})
	api.Caller.Portal.ReturnURL = "https://app.example/hooks?a=1"
	c := consoletest.New(t, api)
	cookies := map[string]*http.Cookie{}
	for _, cookie := range consoletest.PortalRequest(t, c, "POST", testDoor, "Cookie", web.CookieDoor+"="+web.InFrame).Result().Cookies() {
		cookies[cookie.Name] = cookie
	}
	if cookies["blf_return"] == nil || cookies["blf_return"].MaxAge <= cookies[web.CookieSession].MaxAge {
		t.Fatalf("the return address does not outlive the session: %v", cookies)
	}
	kept := "blf_return=" + cookies["blf_return"].Value
	for name, tt := range map[string]struct {
		method, path, cookie, dest string
		has, lacks                 []string
	}{
		"a link in a frame":  {"GET", "/events", kept, "iframe", []string{"has ended", back, script}, []string{"not saved"}},
		"a link in a window": {"GET", "/events", kept, "document", []string{"request a new link", back}, []string{script}},
		"no return address":  {"GET", "/open?returnUrl=https://other.example", "", "iframe", []string{"Reload the page", script}, []string{"_top"}},
		"a form in a frame":  {"POST", "/new-endpoint", kept, "iframe", []string{"not saved", `/open">Continue`}, []string{script}},
		"a form in a window": {"POST", "/new-endpoint", kept, "document", []string{"not saved", back}, nil},
		"a spent link":       {"POST", "/open?token=none", kept, "iframe", []string{"no longer works", "Reload the page", back}, []string{script}},
		"signing out":        {"POST", "/sign-out", consoletest.SessionCookie, "iframe", []string{"has ended", back}, []string{script, "not saved"}},
	} {
		res := consoletest.PortalRequest(t, c, tt.method, tt.path, "Cookie", tt.cookie, "Sec-Fetch-Dest", tt.dest)
		if to, moved := strings.CutPrefix(res.Header().Get("Location"), consoletest.Portal); moved {
			res = consoletest.PortalRequest(t, c, "GET", to, "Cookie", tt.cookie, "Sec-Fetch-Dest", tt.dest)
		}
		consoletest.HasTexts(t, res.Body.String(), tt.has...)
		for _, text := range tt.lacks {
			if strings.Contains(res.Body.String(), text) {
				t.Errorf("%s: the page has %s", name, text)
			}
		}
	}
}
