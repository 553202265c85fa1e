package web_test

import (
	"cmp"
	"net/url"
	"strings"
	"testing"

	"golang.org/x/net/html"

	"example.com/belfry/api/console/internal/consoletest"
	"example.com/belfry/api/console/internal/fakeapi"
	"example.com/belfry/api/console/internal/web"
	"example.com/belfry/fsm/model"
)

const (
	testDoor  = "/open?token=blfp_link1_secret"
	openRoute = "POST /auth/1/portal-session"
)

// INV console-link-needs-click: only the form uses a link, and only where its session would be kept.
func TestPortal_door(t *testing.T) {
	t.Parallel()
	const window, frame = web.CookieDoor + "=" + web.InWindow, web.CookieDoor + "=" + web.InFrame
	for name, tt := range map[string]struct {
		method, cookie, site string
		refusal              model.Code
		status, uses         int
		has                  string // in the body or the cookies
	}{
		"preview":         {method: "GET", status: 200, has: "Continue"},
		"HEAD":            {method: "HEAD", cookie: window, status: 200},
		"no cookies":      {method: "POST", status: 200, has: "Open in new tab"},
		"another site":    {method: "POST", cookie: window, site: "cross-site", status: 403},
		"click":           {method: "POST", cookie: window, status: 303, uses: 1, has: fakeapi.Token + "; Path=/portal/link1/; Max-Age=3600; HttpOnly; SameSite=Lax"},
		"click in iframe": {method: "POST", cookie: frame, status: 303, uses: 1, has: fakeapi.Token + "; Path=/portal/link1/; Max-Age=3600; HttpOnly; Secure; SameSite=None; Partitioned"},
		"reload":          {method: "GET", cookie: consoletest.SessionCookie, status: 303, has: consoletest.Portal + "/endpoints/orders"},
		"used":            {method: "POST", cookie: window, refusal: model.CodeUnauthorized, status: 410, uses: 1, has: "no longer works"},
		"no quorum":       {method: "POST", cookie: window, refusal: model.CodeUnavailable, status: 503, uses: 1, has: "blfp_link1_secret"},
	} {
		api := fakeapi.New().AsCustomer().Set(openRoute, map[string]string{"token": fakeapi.Token})
		api.Caller.Portal.ProfileID = "orders"
		if tt.refusal != "" {
			api.Set(openRoute, model.Errorf(tt.refusal, "the leader refuses"))
		}
		res := consoletest.PortalRequest(t, consoletest.New(t, api), tt.method, testDoor, "Cookie", tt.cookie, "Sec-Fetch-Site", cmp.Or(tt.site, "same-origin"))
		got := res.Body.String() + strings.Join(res.Header().Values("Set-Cookie"), "\n")
		if uses := len(api.Seen(openRoute)); res.Code != tt.status || uses != tt.uses || !strings.Contains(got, tt.has) || consoletest.PortalLeaks(t, res) != nil {
			t.Errorf("%s: %d after %d uses, want %d after %d with %q\n%s", name, res.Code, uses, tt.status, tt.uses, tt.has, got)
		}
	}
}

// What a customer types is never taken for an address of the console.
func TestPortal_textStaysText(t *testing.T) {
	t.Parallel()
	const typed = `/console/a href="/console/b" "href":"/console/c"`
	api := fakeapi.New().AsCustomer()
	api.Caller.Portal.AccountName = typed
	body := consoletest.PortalRequest(t, consoletest.New(t, api), "GET", "/settings?back="+url.QueryEscape(typed)).Body.String()
	for _, want := range []string{"<bdi>" + typed, `value="` + typed} {
		if !strings.Contains(html.UnescapeString(body), want) {
			t.Errorf("the page lacks %s", want)
		}
	}
}
