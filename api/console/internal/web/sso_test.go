package web_test

import (
	"net/http"
	"net/http/httptest"
	"net/url"
	"strings"
	"testing"

	"example.com/belfry/api/client"
	"example.com/belfry/api/console/internal/consoletest"
	"example.com/belfry/api/console/internal/fakeapi"
	"example.com/belfry/api/console/internal/web"
	"example.com/belfry/fsm/model"
)

const (
	beginRoute   = "POST /auth/1/oidc/attempt"
	finishRoute  = "POST /auth/1/oidc/session"
	providerPage = "https://id.example.com/auth?state=S"
	callback     = "/sign-in/oidc/callback?state=S&code=CANARY"
)

func ssoFixtures() []consoletest.Fixture {
	busy := func(f *fakeapi.API) {
		f.Set(beginRoute, model.Errorf(model.CodeLimit, "too many sign-ins from this address: try again later"))
	}
	return []consoletest.Fixture{
		{Screen: "/sign-in/oidc", Path: "/sign-in/oidc", Kind: "one", API: busy, Status: http.StatusTooManyRequests},
		{Screen: "/sign-in/oidc/callback", Path: callback, Kind: "one", Status: http.StatusUnauthorized},
	}
}

func ssoConsole(t *testing.T) (*fakeapi.API, func(path, cookies string) *httptest.ResponseRecorder) {
	t.Helper()
	api := fakeapi.New().Set(beginRoute, map[string]string{"url": providerPage, "state": "S", "attempt": "the-attempt"})
	api.Set(finishRoute, map[string]string{"token": fakeapi.Token, "next": "/console/events?q=1"})
	c := consoletest.NewWithSignOn(t, api)
	return api, func(path, cookies string) *httptest.ResponseRecorder {
		return consoletest.Send(t, c, http.MethodGet, path, nil, map[string]string{"Cookie": cookies, "Sec-Fetch-Site": "cross-site"})
	}
}

func setCookies(res *httptest.ResponseRecorder) string {
	return strings.Join(res.Header().Values("Set-Cookie"), "\n")
}

func TestSSO_flow(t *testing.T) {
	t.Parallel()
	api, get := ssoConsole(t)
	const begin = "/sign-in/oidc?next=%2Fconsole%2Fevents"
	consoletest.HasTexts(t, get("/sign-in?next=/console/events", "").Body.String(), `href="`+consoletest.SignOnOrigin+web.Prefix+begin+`"`, "Staff must use single sign-on")
	if page := consoletest.Send(t, consoletest.New(t, api), http.MethodGet, "/sign-in", nil, nil).Body.String(); strings.Contains(page, "single sign-on") {
		t.Error("single sign-on is offered without a provider")
	}
	res := get(begin, "")
	consoletest.WantRedirect(t, res, providerPage)
	consoletest.HasTexts(t, setCookies(res), "blf_oidc_S=the-attempt; Path=/console/sign-in/oidc; Max-Age=600; HttpOnly; SameSite=Lax")
	res = get(callback, "blf_oidc_T=of-another-tab; blf_oidc_S=the-attempt")
	consoletest.WantRedirect(t, res, "/console/events?q=1")
	consoletest.HasTexts(t, setCookies(res), "blf_oidc_S=; Path=/console/sign-in/oidc; Max-Age=0", "blf_console=IBSSO:"+fakeapi.Token)
	if got := api.Seen(finishRoute)[0].Body; got != `{"attempt":"the-attempt","code":"CANARY","state":"S"}` {
		t.Errorf("the API is sent %s", got)
	}
	consoletest.WantRedirect(t, get(callback, consoletest.SessionCookie), "/console/") // the back button
}

// INV console-no-redirect-out.
func TestSSO_staysInTheConsole(t *testing.T) {
	t.Parallel()
	api, get := ssoConsole(t)
	longest := "/console/" + strings.Repeat("x", client.MaxSignInNext-len("%2Fconsole%2F"))
	for i, c := range [][2]string{{"https://other.example.com/", "/console/"}, {longest, longest}, {longest + "x", "/console/"}} {
		get("/sign-in/oidc?next="+url.QueryEscape(c[0]), "")
		if got := api.Seen(beginRoute)[i].Body; got != `{"next":"`+c[1]+`"}` {
			t.Errorf("%s: the API is sent %s", c[0], got)
		}
	}
	api.Set(finishRoute, map[string]string{"token": fakeapi.Token, "next": "//other.example.com"})
	consoletest.WantRedirect(t, get(callback, "blf_oidc_S=a"), "/console/")
}

func TestSSO_refusals(t *testing.T) {
	t.Parallel()
	api, get := ssoConsole(t)
	api.Set(finishRoute, model.Errorf(model.CodeForbidden, "no rule gives you access"))
	const denied = "/sign-in/oidc/callback?state=S&error=access_denied&error_description=%3Cb%3Ecall+us"
	for _, c := range []struct {
		path, cookies, want string
		status, calls       int
	}{
		{callback, "", "was begun in another browser", http.StatusUnauthorized, 0},
		{callback, "blf_oidc_T=a", "was begun in another browser", http.StatusUnauthorized, 0},
		{denied, "", "was begun in another browser", http.StatusUnauthorized, 0},
		{denied, "blf_oidc_S=a", "(access_denied: &lt;b&gt;call us)", http.StatusForbidden, 0},
		{callback, "blf_oidc_S=a", "No rule gives you access", http.StatusForbidden, 1},
	} {
		res := get(c.path, c.cookies)
		consoletest.HasTexts(t, res.Body.String(), c.want, "Continue with single sign-on")
		if res.Code != c.status || len(api.Seen(finishRoute)) != c.calls || strings.Contains(setCookies(res), "blf_console") || strings.Contains(res.Body.String(), "CANARY") {
			t.Errorf("%s with %q: %d, cookies %s\n%s", c.path, c.cookies, res.Code, setCookies(res), res.Body)
		}
	}
}

func TestSSO_dropsOldAttempts(t *testing.T) {
	t.Parallel()
	_, get := ssoConsole(t)
	const three = "blf_oidc_A=a; blf_theme=dark; blf_oidc_B=b; blf_oidc_C=c"
	for cookies, dropped := range map[string]int{three: 0, three + "; blf_oidc_D=d": 1} {
		if got := setCookies(get("/sign-in/oidc", cookies)); strings.Count(got, "Max-Age=0") != dropped || strings.Count(got, "blf_oidc_A=;") != dropped {
			t.Errorf("with %s:\n%s", cookies, got)
		}
	}
}
