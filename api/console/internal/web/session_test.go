package web_test

import (
	"maps"
	"net/http"
	"net/http/httptest"
	"net/url"
	"strings"
	"testing"
	"time"

	"example.com/belfry/api/client"
	"example.com/belfry/api/console/internal/consoletest"
	"example.com/belfry/api/console/internal/fakeapi"
	"example.com/belfry/api/console/internal/web"
	"example.com/belfry/fsm/model"
)

// INV console-no-secret-back: a key becomes a token; the key is in no cookie and no page.
func TestSignIn_key(t *testing.T) {
	t.Parallel()
	api := fakeapi.New()
	api.Caller.KeyID = "k1"
	c := consoletest.New(t, api)
	res := consoletest.Send(t, c, "POST", "/sign-in", url.Values{"way": {"key"}, "key": {" " + fakeapi.Key + "\n"}, "next": {"/console/settings?back=x"}}, nil)
	if res.Code != http.StatusSeeOther || res.Header().Get("Location") != "/console/settings?back=x" {
		t.Fatalf("%d to %s\n%s", res.Code, res.Header().Get("Location"), res.Body)
	}
	cookies := cookiesOf(res)
	if len(cookies) != 1 || cookies[0].Value != "Bearer:"+fakeapi.Token || !cookies[0].HttpOnly || cookies[0].SameSite != http.SameSiteLaxMode || cookies[0].Path != web.Prefix || cookies[0].MaxAge != 3600 || cookies[0].Secure {
		t.Errorf("cookies: %v", cookies)
	}
	form := api.Seen("POST /auth/1/oauth2/token")
	if len(form) != 1 || !strings.Contains(form[0].Body, "client_id=k1") {
		t.Errorf("the token was asked for with %+v", form)
	}
	if form[0].Remote != "192.0.2.1:1234" {
		t.Errorf("the API sees the address %s, not the browser's", form[0].Remote)
	}
}

func TestSignIn_password(t *testing.T) {
	t.Parallel()
	c := consoletest.New(t, fakeapi.New())
	res := consoletest.Send(t, c, "POST", "/sign-in", url.Values{"way": {"password"}, "username": {"ana"}, "password": {"right-password"}}, nil)
	if got := cookiesOf(res); res.Code != http.StatusSeeOther || len(got) != 1 || got[0].Value != "IBSSO:"+fakeapi.Token {
		t.Errorf("%d, cookies %v\n%s", res.Code, got, res.Body)
	}
}

func TestSignIn_wrong(t *testing.T) {
	t.Parallel()
	c := consoletest.New(t, fakeapi.New())
	for _, form := range []url.Values{
		{"way": {"key"}, "key": {"wrong-key-canary"}},
		{"way": {"key"}},
		{"way": {"key"}, "key": {"ключ-canary"}},
		{"way": {"password"}, "username": {"ana"}, "password": {"wrong-canary"}},
	} {
		res := consoletest.Send(t, c, "POST", "/sign-in", form, nil)
		if res.Code != http.StatusUnprocessableEntity || !strings.Contains(res.Body.String(), "Invalid or expired credentials") || len(cookiesOf(res)) > 0 {
			t.Errorf("%v: %d\n%s", form, res.Code, res.Body)
		}
		if strings.Contains(res.Body.String(), "canary") {
			t.Error("a secret comes back")
		}
		consoletest.CheckPage(t, c, res.Body.String())
	}
}

func TestSignOut(t *testing.T) {
	t.Parallel()
	for name, answer := range map[string]any{"ended": nil, "no quorum": model.Errorf(model.CodeUnavailable, "no leader")} {
		api := fakeapi.New().Set("DELETE /auth/1/session", answer)
		api.NoQuorum = answer != nil
		res := consoletest.Post(t, consoletest.New(t, api), "/sign-out", nil)
		got := cookiesOf(res)
		if res.Code != http.StatusSeeOther || len(got) != 1 || got[0].MaxAge != -1 || len(api.Seen("DELETE /auth/1/session")) != 1 {
			t.Errorf("%s: %d, cookies %v", name, res.Code, got)
		}
		page := consoletest.Send(t, consoletest.New(t, api), "GET", strings.TrimPrefix(res.Header().Get("Location"), web.Prefix), nil, nil)
		if says := strings.Contains(page.Body.String(), "until quorum is restored"); page.Code != http.StatusOK || says != (answer != nil) {
			t.Errorf("%s: %d, the page says that other nodes do not know: %v", name, page.Code, says)
		}
	}
}

// Without a session every page leads to the sign-in page and back.
func TestVisit_notSignedIn(t *testing.T) {
	t.Parallel()
	api := fakeapi.New()
	c := consoletest.New(t, api)
	for _, s := range consoletest.Screens() {
		if s.Public || s.Get == nil {
			continue
		}
		path := strings.NewReplacer("{", "", "}", "").Replace(s.Path)
		res := consoletest.Send(t, c, "GET", path+"?a=b", nil, nil)
		want := "/console/sign-in?next=" + url.QueryEscape("/console"+path+"?a=b")
		if res.Code != http.StatusSeeOther || res.Header().Get("Location") != want {
			t.Errorf("%s: %d to %s, want %s", path, res.Code, res.Header().Get("Location"), want)
		}
	}
	if n := len(api.Seen("GET /accounts")) + len(api.Seen("GET /subscriptions")) + len(api.Seen("GET /events")); n > 0 {
		t.Errorf("%d calls were made for nobody", n)
	}
	res := consoletest.Send(t, c, "GET", "/sign-in", nil, nil)
	consoletest.CheckPage(t, c, res.Body.String())
}

// INV console-own-forms: a form of another site, or without the token, changes nothing.
func TestPost_guards(t *testing.T) {
	t.Parallel()
	good := consoletest.FormToken(t, "")
	for _, row := range []struct {
		name, site, origin, token string
		status                    int
	}{
		{"cross-site", "cross-site", "", good, 403},
		{"same-site", "same-site", "", good, 403},
		{"foreign origin", "", "https://evil.example", good, 403},
		{"no token", "same-origin", "", "", 403},
		{"wrong token", "same-origin", "", good + "x", 403},
		{"token of another session", "same-origin", "", web.FormTokenOf("other"), 403},
		{"good", "same-origin", "", good, 303},
		{"good, old browser", "", "http://example.com", good, 303},
	} {
		api := fakeapi.New().Set("DELETE /auth/1/session", nil)
		header := map[string]string{"Cookie": consoletest.SessionCookie}
		if row.site != "" {
			header["Sec-Fetch-Site"] = row.site
		}
		if row.origin != "" {
			header["Origin"] = row.origin
		}
		res := consoletest.Send(t, consoletest.New(t, api), "POST", "/sign-out", url.Values{"csrf": {row.token}}, header)
		ended := len(api.Seen("DELETE /auth/1/session")) == 1
		if res.Code != row.status || ended != (row.status == 303) {
			t.Errorf("%s: %d, want %d; ended: %v", row.name, res.Code, row.status, ended)
		}
	}
}

func TestHeaders(t *testing.T) {
	t.Parallel()
	c := consoletest.New(t, fakeapi.New())
	res := consoletest.Get(t, c, "/settings")
	for name, want := range map[string]string{
		"Content-Security-Policy": "default-src 'self'; base-uri 'none'; form-action 'self'; frame-ancestors 'none'; object-src 'none'",
		"Cache-Control":           "no-store", "X-Content-Type-Options": "nosniff",
	} {
		if got := res.Header().Get(name); got != want {
			t.Errorf("%s = %q, want %q", name, got, want)
		}
	}
	res = consoletest.Get(t, c, strings.TrimPrefix(consoletest.AssetPath(t, "app.css"), web.Prefix))
	if res.Code != 200 || !strings.Contains(res.Header().Get("Cache-Control"), "immutable") {
		t.Errorf("a static file: %d, %v", res.Code, res.Header())
	}
	if res := consoletest.Get(t, c, strings.TrimPrefix(consoletest.AssetPath(t, "vendor/README.md"), web.Prefix)); res.Code != 404 {
		t.Errorf("a file that is not for browsers: %d", res.Code)
	}
}

// INV console-outage-read-only: a node that is cut off shows what it has, says so, and sends
// no change.
func TestOutage(t *testing.T) {
	t.Parallel()
	api := fakeapi.New()
	fakeapi.BusyOverview("orders", 1)(api)
	api.NoQuorum = true
	c := consoletest.New(t, api)
	res := consoletest.Get(t, c, "/")
	body := res.Body.String()
	for _, want := range []string{"Read-only.", "group config has no leader", `This page shows data from <span data-age="42000">42 s ago`, "234 attempts"} {
		if !strings.Contains(body, want) {
			t.Errorf("the page lacks %q", want)
		}
	}
	for _, k := range api.Seen("GET /subscriptions/1/") {
		if !strings.Contains(k.Query, "consistency=stale") {
			t.Errorf("%s asks the leader: %s", k.Path, k.Query)
		}
	}
	consoletest.CheckPage(t, c, body)
}

// An outage that has ended since the last page does not reject a change.
func TestOutage_over(t *testing.T) {
	t.Parallel()
	api, _ := fakeapi.WithShop()
	api.NoQuorum = true
	c := consoletest.New(t, api)
	consoletest.Get(t, c, "/")
	api.NoQuorum = false
	api.Set("PUT /subscriptions/1/profiles/orders-hook", map[string]any{})
	if res := consoletest.Post(t, c, "/profiles/orders-hook/disable", url.Values{"enabled": {"false"}}); res.Code != http.StatusSeeOther {
		t.Errorf("%d\n%s", res.Code, res.Body)
	}
}

// A page that is open asks whether changes can work, and takes no message from
// the page that it is for.
func TestOutage_openPage(t *testing.T) {
	t.Parallel()
	for name, cut := range map[string]bool{"quorum": false, "none": true} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			api := fakeapi.New()
			api.NoQuorum = cut
			c := consoletest.New(t, api)
			cookies := consoletest.SessionCookie + "; " + web.CookieFlash + "=" + web.SealedFlash(fakeapi.Token, "It was saved.")
			res := consoletest.Send(t, c, http.MethodGet, "/state", nil, map[string]string{"Cookie": cookies})
			body := res.Body.String()
			if got := strings.Contains(body, "data-outage") && strings.Contains(body, "group config has no leader"); res.Code != http.StatusOK || got != cut {
				t.Errorf("%d %s", res.Code, body)
			}
			if h := res.Header(); len(h.Values("Set-Cookie")) > 0 || strings.Contains(body, "<html") || strings.Contains(body, "It was saved.") {
				t.Errorf("it is no part of a page: %v %s", h, body)
			}
		})
	}
}

// A form's preview, or a region in another tab, can load a whole page between a save and the page
// that follows it. The message waits for that page.
func TestMessage_waitsForPage(t *testing.T) {
	t.Parallel()
	c := consoletest.New(t, fakeapi.New())
	cookies := consoletest.SessionCookie + "; " + web.CookieFlash + "=" + web.SealedFlash(fakeapi.Token, "It was saved.")
	for byScript, want := range map[string]bool{"true": false, "": true} {
		res := consoletest.Send(t, c, http.MethodGet, "/settings", nil, map[string]string{"Cookie": cookies, "HX-Request": byScript})
		shown := strings.Contains(res.Body.String(), "It was saved.")
		deleted := strings.Contains(strings.Join(res.Header().Values("Set-Cookie"), " "), web.CookieFlash+"=;")
		if res.Code != http.StatusOK || shown != want || deleted != want {
			t.Errorf("HX-Request %q: status %d, message shown: %v, deleted: %v, want both %v", byScript, res.Code, shown, deleted, want)
		}
	}
}

// The leader goes away between the probe and a read.
func TestOutage_between(t *testing.T) {
	t.Parallel()
	api := fakeapi.New()
	api.Set("GET /subscriptions/1/profiles", func(r *http.Request) any {
		if r.URL.Query().Get("consistency") != "stale" {
			return model.Errorf(model.CodeUnavailable, "no leader")
		}
		return fakeapi.Paged([]client.Profile{{ProfileID: "p"}})(r)
	})
	body := consoletest.Get(t, consoletest.New(t, api), "/").Body.String()
	if !strings.Contains(body, `The leader did not respond. This page shows data from <span data-age="42000">42 s ago`) {
		t.Errorf("the page does not say that it is old\n%s", body)
	}
}

// A page says in time that the session ends.
func TestSession_ends(t *testing.T) {
	t.Parallel()
	for left, want := range map[time.Duration]bool{time.Hour: false, 5 * time.Minute: false, 299 * time.Second: true} {
		api := fakeapi.New()
		api.Caller.TokenExpiresAt = fakeapi.Now.Add(left)
		if got := strings.Contains(consoletest.Get(t, consoletest.New(t, api), "/settings").Body.String(), "Your session expires in 4 min 59 s."); got != want {
			t.Errorf("with %s left: said %v", left, got)
		}
	}
}

// A session that ends while somebody types leads back to the form.
func TestSession_endsInForm(t *testing.T) {
	t.Parallel()
	api := fakeapi.New().Set("GET /auth/1/session", model.Errorf(model.CodeUnauthorized, "over"))
	res := consoletest.Post(t, consoletest.New(t, api), "/settings", url.Values{"theme": {"dark"}})
	if got := res.Header().Get("Location"); res.Code != http.StatusSeeOther || got != "/console/sign-in?next=%2Fconsole%2Fsettings" {
		t.Errorf("%d to %s", res.Code, got)
	}
}

// Who opens a page in the last half hour of the token gets another one; the
// forms that were open before work on. What a page does by itself, and a session
// that cannot last longer, is not renewed.
func TestSession_renewed(t *testing.T) {
	t.Parallel()
	const route, later = "POST /auth/1/session/renewal", "a-later-token"
	for _, tt := range []struct {
		name      string
		path      string
		left, end time.Duration // of the token, of the session
		header    map[string]string
		fail      bool
		want      bool
	}{
		{"soon over", "/settings", web.RenewBefore, 8 * time.Hour, nil, false, true},
		{"not soon", "/settings", web.RenewBefore + time.Second, 8 * time.Hour, nil, false, false},
		{"last hour of the session", "/settings", 10 * time.Minute, 10 * time.Minute, nil, false, false},
		{"end not known", "/settings", 10 * time.Minute, 0, nil, false, false},
		{"by itself", "/settings", time.Minute, 8 * time.Hour, map[string]string{"HX-Request": "true"}, false, false},
		{"a stream", "/tail/stream", time.Minute, 8 * time.Hour, nil, false, false},
		{"not possible", "/settings", time.Minute, 8 * time.Hour, nil, true, false},
	} {
		api := fakeapi.New().Set(route, map[string]any{"token": later, "tokenExpiresAt": fakeapi.Now.Add(time.Hour), "sessionEndsAt": fakeapi.Now.Add(tt.end)}).Set("GET /events/1/tail", fakeapi.Streamed{})
		if tt.fail {
			api.Set(route, model.Errorf(model.CodeUnavailable, "not now"))
		}
		api.Caller.TokenExpiresAt, api.Caller.SessionEndsAt = fakeapi.Now.Add(tt.left), fakeapi.Now.Add(tt.end)
		if tt.end == 0 {
			api.Caller.SessionEndsAt = time.Time{}
		}
		c := consoletest.New(t, api)
		header := map[string]string{"Cookie": consoletest.SessionCookie}
		maps.Copy(header, tt.header)
		res := consoletest.Send(t, c, "GET", tt.path, nil, header)
		if res.Code != http.StatusOK {
			t.Errorf("%s: %d", tt.name, res.Code)
		}
		cookies := cookiesOf(res)
		if got := len(cookies) > 0; got != tt.want {
			t.Errorf("%s: cookies %v", tt.name, cookies)
		}
		if !tt.want || len(cookies) == 0 {
			continue
		}
		ck := cookies[0]
		seed, token := web.SeedOf(fakeapi.Token), web.FormTokenOf(fakeapi.Token)
		if ck.Value != "IBSSO:"+later+":"+seed || ck.MaxAge != 3600 || !ck.HttpOnly || ck.Path != web.Prefix || ck.SameSite != http.SameSiteLaxMode {
			t.Errorf("%s: the cookie is %+v", tt.name, ck)
		}
		if strings.Contains(seed, fakeapi.Token) || !strings.Contains(res.Body.String(), token) {
			t.Errorf("%s: the forms of the page are not of the session", tt.name)
		}
		// A form that was open before, sent with the new cookie.
		api.Caller.TokenExpiresAt = fakeapi.Now.Add(time.Hour)
		api.Set("GET /auth/1/session", api.Caller)
		form := url.Values{"csrf": {token}, "theme": {"dark"}}
		again := consoletest.Send(t, c, "POST", "/settings", form, map[string]string{"Cookie": web.CookieSession + "=" + ck.Value, "Sec-Fetch-Site": "same-origin"})
		if again.Code != http.StatusSeeOther {
			t.Errorf("%s: a form that was open gets %d\n%s", tt.name, again.Code, again.Body)
		}
		if calls := api.Seen("GET /auth/1/session"); calls[len(calls)-1].Auth != "IBSSO "+later {
			t.Errorf("%s: the API was asked with %s", tt.name, calls[len(calls)-1].Auth)
		}
	}
}

// A form that comes during an outage is shown again with what was typed and why
// nothing was changed. What only asks still works.
func TestOutage_formKept(t *testing.T) {
	t.Parallel()
	for _, tt := range []struct {
		path   string
		values url.Values
		want   []string
		asked  string // the only thing that is posted to the API
		status int
	}{
		{"/new-profile", url.Values{"profileId": {"fresh"}, "webhook.notifyUrl": {"https://example.com/fresh"}, "profile.securityMode": {"none"}}, []string{`value="fresh"`, `value="https://example.com/fresh"`, "Nothing was changed: this node has no quorum: group config has no leader"}, "", http.StatusServiceUnavailable},
		{"/subscriptions/SMS/orders-sms/edit", url.Values{"name": {"Another"}, "useProfile": {"orders-hook"}}, []string{`value="Another"`, "Nothing was changed: this node has no quorum"}, "", http.StatusServiceUnavailable},
		{"/subscriptions/SMS/orders-sms/delete", url.Values{"confirm": {"orders-sms"}}, []string{`value="orders-sms"`, "Nothing was changed: this node has no quorum"}, "", http.StatusServiceUnavailable},
		{"/profiles/orders-hook/disable", url.Values{"enabled": {"false"}}, []string{"Service unavailable", "This node has no quorum: group config has no leader"}, "", http.StatusServiceUnavailable},
		{"/new-subscription", url.Values{"channel": {"SMS"}, "events": {"CLICK"}, "step": {"preview"}, "useProfile": {"orders-hook"}}, []string{"Read-only."}, "/events/1/match", http.StatusOK},
	} {
		api, _ := fakeapi.WithShop()
		api.NoQuorum = true
		api.Set("POST /events/1/match", client.MatchReport{})
		c := consoletest.New(t, api)
		res := consoletest.Post(t, c, tt.path, tt.values)
		body := res.Body.String()
		if res.Code != tt.status {
			t.Errorf("%s: %d, want %d", tt.path, res.Code, tt.status)
		}
		for _, s := range tt.want {
			if !strings.Contains(body, s) {
				t.Errorf("%s lacks %q\n%s", tt.path, s, body)
			}
		}
		for _, k := range api.Seen("") {
			if k.Method != http.MethodGet && k.Path != tt.asked {
				t.Errorf("%s sent %s %s to the API", tt.path, k.Method, k.Path)
			}
		}
		consoletest.CheckPage(t, c, body)
	}
}

// A link from another site opens a page as the one who is signed in, and gets
// nothing that is not a page: no download begins, no stream is opened.
func TestVisit_fromAnotherSite(t *testing.T) {
	t.Parallel()
	for _, s := range consoletest.Screens() {
		if s.Get == nil || s.Public {
			continue
		}
		path := strings.NewReplacer("{", "", "}", "").Replace(s.Path)
		api := fakeapi.New()
		res := consoletest.Send(t, consoletest.New(t, api), "GET", path, nil, map[string]string{"Cookie": consoletest.SessionCookie, "Sec-Fetch-Site": "cross-site"})
		if refused := strings.Contains(res.Body.String(), "The request came from another site"); refused == s.IsPage() || strings.Contains(res.Header().Get("Location"), "/sign-in") {
			t.Errorf("%s: %d to %q, refused: %v", path, res.Code, res.Header().Get("Location"), refused)
		}
	}
}

func cookiesOf(res *httptest.ResponseRecorder) []*http.Cookie {
	return (&http.Response{Header: res.Header()}).Cookies()
}
