package console

import (
	"cmp"
	"net/http"
	"net/http/httptest"
	"net/url"
	"regexp"
	"slices"
	"strings"
	"testing"

	"golang.org/x/net/html"

	"example.com/belfry/api/client"
	"example.com/belfry/fsm/model"
)

const (
	testLink   = "link1"
	testPortal = PortalPrefix + "/" + testLink
	testDoor   = "/open?token=blfp_link1_secret"
	openRoute  = "POST /auth/1/portal-session"
)

func portalFixtures() []fixture {
	return []fixture{{
		screen: "/accounts/{account}/portal-link", path: "/accounts/acme/portal-link", kind: "one",
		want: []string{`value="events:read" checked`}, not: []string{`value="admin:`, `value="accounts:manage"`},
	}}
}

// asCustomer makes the caller the strongest portal session there is.
func (f *fakeAPI) asCustomer() *fakeAPI {
	f.caller.Username, f.caller.Scopes, f.caller.Portal = "", model.PortalScopes(), client.PortalSession{LinkID: testLink, AccountName: "Acme"}
	return f
}

// askPortal makes a request below the test's link; headers are name, value pairs.
func askPortal(t *testing.T, c *Console, method, path string, headers ...string) *httptest.ResponseRecorder {
	t.Helper()
	form := url.Values{csrfField: {session{token: model.NewSecret(testToken)}.csrf()}}
	r := httptest.NewRequestWithContext(t.Context(), method, testPortal+path, strings.NewReader(form.Encode()))
	r.Header.Set("Content-Type", "application/x-www-form-urlencoded")
	r.Header.Set("Cookie", cookieSession+"=IBSSO:"+testToken)
	for pair := range slices.Chunk(headers, 2) {
		r.Header.Set(pair[0], pair[1])
	}
	w := httptest.NewRecorder()
	c.ServeHTTP(w, r)
	return w
}

// operatorWords are what customers are not told of. n1 to n3 are the fixtures' nodes.
var operatorWords = regexp.MustCompile(`\b(?i:nodes?|rafts?|quorum|clusters?|leaders?|voters?|partitions?|outbox|n[123])\b|\bbelfry [a-z]|· belfry`)

// strayings are the texts of an answer that are for operators, and its addresses that leave the portal.
func strayings(t *testing.T, res *httptest.ResponseRecorder) (found []string) {
	t.Helper()
	if to := res.Header().Get("Location"); to != "" && !strings.HasPrefix(to, testPortal+"/") {
		found = append(found, "redirect to "+to)
	}
	doc, err := html.Parse(res.Body)
	if err != nil {
		t.Fatal(err)
	}
	read := func(text string) {
		text = strings.NewReplacer("Node.js", "", `"node:`, "").Replace(text) // of snippets
		if at := operatorWords.FindStringIndex(text); at != nil {
			found = append(found, text[max(0, at[0]-50):min(len(text), at[1]+50)])
		}
	}
	for n := range doc.Descendants() {
		if n.Type == html.TextNode {
			read(n.Data)
			if strings.Contains(n.Data, `"`+Prefix+"/") {
				found = append(found, "JSON with an address of the console")
			}
		}
		for _, a := range n.Attr {
			if a.Key != "class" && !strings.Contains(a.Val, "/static/") {
				read(a.Val)
			}
			if a.Key != "value" && strings.HasPrefix(a.Val, Prefix) || a.Key == "href" && strings.HasPrefix(a.Val, "/") && !strings.HasPrefix(a.Val, PortalPrefix) {
				found = append(found, a.Key+"="+a.Val)
			}
		}
	}
	return found
}

// withoutNode has every answer of the API say that n3 could not be asked.
func withoutNode(api http.Handler) http.HandlerFunc {
	return func(w http.ResponseWriter, r *http.Request) {
		got := &buffer{header: w.Header()}
		api.ServeHTTP(got, r)
		body := got.body.String()
		if members, object := strings.CutSuffix(body, "}"); object && members != "{" && got.status == http.StatusOK {
			body = members + `,"unreachableNodes":["n3"]}`
		}
		w.WriteHeader(got.status)
		_, _ = w.Write([]byte(body))
	}
}

// INV console-portal-words: on every screen with every fixture, with a node away, when it is sent as a form, without a quorum,
// and with an API that fails. No address leads out of the portal.
func TestPortal_words(t *testing.T) {
	t.Parallel()
	failing := func(code model.Code, text string) func(*fakeAPI) {
		return func(f *fakeAPI) { clear(f.answers); f.down = model.Errorf(code, "%s", text) }
	}
	troubles := []func(*fakeAPI){
		func(*fakeAPI) {},
		func(f *fakeAPI) { f.noQuorum = true },
		failing(model.CodeUnavailable, "group config has no leader"),
		failing(model.CodeUnknownOutcome, "raft lost its quorum"),
		failing(model.CodeInternal, "see the node's log"),
		failing(model.CodeLimit, "the account already has 16 live tails on this node, which is the limit: close one, use another node, or try again later"),
	}
	all := slices.DeleteFunc(fixtures(), func(f fixture) bool { return f.kind == "many" })
	open := map[string]bool{}
	for _, s := range screens() {
		open[s.path] = s.allows(model.PortalScopes())
		if s.file == "" || s.public { // they have no fixtures
			all = append(all, fixture{screen: s.path, path: strings.NewReplacer("{", "", "}", "").Replace(s.path)})
		}
	}
	tried, told := map[string]bool{}, map[string]bool{}
	for _, f := range all {
		cases, methods := troubles, []string{http.MethodGet, http.MethodPost}
		if tried[f.screen] || !open[f.screen] {
			cases, methods = cases[:1], methods[:1]
		}
		tried[f.screen] = true
		for _, trouble := range cases {
			api := newFakeAPI()
			if f.api != nil {
				f.api(api)
			}
			trouble(api.asCustomer())
			c := newConsole(t, withoutNode(api))
			for _, method := range methods {
				for _, s := range strayings(t, askPortal(t, c, method, f.path)) {
					if !told[s] {
						t.Errorf("%s %s (%s): a customer sees %q", method, f.path, f.kind, s)
					}
					told[s] = true
				}
			}
		}
	}
}

// INV console-link-needs-click: only the form uses a link, and only where its session would be kept.
func TestPortal_door(t *testing.T) {
	t.Parallel()
	const window, frame = cookieDoor + "=" + inWindow, cookieDoor + "=" + inFrame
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
		"click":           {method: "POST", cookie: window, status: 303, uses: 1, has: testToken + "; Path=/portal/link1/; Max-Age=3600; HttpOnly; SameSite=Lax"},
		"click in iframe": {method: "POST", cookie: frame, status: 303, uses: 1, has: testToken + "; Path=/portal/link1/; Max-Age=3600; HttpOnly; Secure; SameSite=None; Partitioned"},
		"reload":          {method: "GET", cookie: cookieSession + "=IBSSO:" + testToken, status: 303, has: testPortal + "/endpoints/orders"},
		"used":            {method: "POST", cookie: window, refusal: model.CodeUnauthorized, status: 410, uses: 1, has: "no longer works"},
		"no quorum":       {method: "POST", cookie: window, refusal: model.CodeUnavailable, status: 503, uses: 1, has: "blfp_link1_secret"},
	} {
		api := newFakeAPI().asCustomer().set(openRoute, map[string]string{"token": testToken})
		api.caller.Portal.ProfileID = "orders"
		if tt.refusal != "" {
			api.set(openRoute, model.Errorf(tt.refusal, "the leader refuses"))
		}
		res := askPortal(t, newConsole(t, api), tt.method, testDoor, "Cookie", tt.cookie, "Sec-Fetch-Site", cmp.Or(tt.site, "same-origin"))
		got := res.Body.String() + strings.Join(res.Header().Values("Set-Cookie"), "\n")
		if uses := len(api.seen(openRoute)); res.Code != tt.status || uses != tt.uses || !strings.Contains(got, tt.has) || strayings(t, res) != nil {
			t.Errorf("%s: %d after %d uses, want %d after %d with %q\n%s", name, res.Code, uses, tt.status, tt.uses, tt.has, got)
		}
	}
}

// INV console-frames-portal-only.
func TestPortal_frames(t *testing.T) {
	t.Parallel()
	c := newConsole(t, newFakeAPI())
	framedBy := func(res *httptest.ResponseRecorder, want string) {
		t.Helper()
		if got := res.Header().Get("Content-Security-Policy"); !strings.Contains(got, "frame-ancestors "+want+";") {
			t.Errorf("the policy is %s, want frames of %s", got, want)
		}
	}
	framedBy(askPortal(t, c, "GET", testDoor), "'none'")
	c.portal.FrameOrigins = []string{"https://a.example", "https://*.b.example"}
	framedBy(askPortal(t, c, "GET", testDoor), "https://a.example https://*.b.example")
	framedBy(get(t, c, "/settings"), "'none'")
	for _, path := range []string{"/settings", "/sign-in", "/nowhere"} {
		if to := askPortal(t, c, "GET", path).Header().Get("Location"); to != testPortal+"/open" {
			t.Errorf("%s with an operator's session leads to %q", path, to)
		}
	}
}

// What a customer types is never taken for an address of the console.
func TestPortal_textStaysText(t *testing.T) {
	t.Parallel()
	const typed = `/console/a href="/console/b" "href":"/console/c"`
	api := newFakeAPI().asCustomer()
	api.caller.Portal.AccountName = typed
	body := askPortal(t, newConsole(t, api), "GET", "/settings?back="+url.QueryEscape(typed)).Body.String()
	for _, want := range []string{"<bdi>" + typed, `value="` + typed} {
		if !strings.Contains(html.UnescapeString(body), want) {
			t.Errorf("the page lacks %s", want)
		}
	}
}

func TestPortal_linkForm(t *testing.T) {
	t.Parallel()
	const route = "POST /accounts/1/accounts/acme/portal-links"
	api := newFakeAPI().set(route, map[string]string{"url": nodeURL + testPortal + testDoor})
	res := post(t, newConsole(t, api), "/accounts/acme/portal-link", url.Values{"expiresInSeconds": {"86400"}, "profileId": {"p"}})
	if !strings.Contains(res.Body.String(), "http://example.com"+testPortal+testDoor) {
		t.Errorf("the page lacks the link at the browser's origin\n%s", res.Body)
	}
	if got, want := strings.TrimSpace(api.seen(route)[0].Body), `{"expiresInSeconds":86400,"scopes":[],"profileId":"p"}`; got != want {
		t.Errorf("got %s, want %s", got, want)
	}
}

func TestPortal_brand(t *testing.T) {
	t.Parallel()
	if got := (rgb{0x76, 0x76, 0x76}).contrast(rgb{255, 255, 255}); got < 4.54 || got > 4.55 {
		t.Errorf("#767676 on white has %.3f, want 4.54", got)
	}
	for _, brand := range []rgb{{}, {255, 255, 255}, {255, 255, 0}, {0, 0, 255}} {
		for _, s := range []shades{lightShades, darkShades} {
			if text, wash := s.accent(brand); min(text.contrast(wash), text.contrast(s.sheet)) < minContrast {
				t.Errorf("%s becomes %s, which cannot be read on %s or %s", brand, text, wash, s.sheet)
			}
		}
	}
	if text, _ := lightShades.accent(rgb{0, 0, 255}); text != (rgb{0, 0, 255}) {
		t.Errorf("a readable blue became %s", text)
	}
	largest := "<svg" + strings.Repeat(" ", MaxLogo-len("<svg"))
	for file, want := range map[string]string{largest: "image/svg+xml", largest + " ": "", "\x89PNG\r\n\x1a\n": "image/png", "<html>": "", "": ""} {
		if logo, err := ReadLogo(strings.NewReader(file)); logo.contentType != want || (err == nil) != (want != "") {
			t.Errorf("%.8q of %d bytes: %q, %v; want %q", file, len(file), logo.contentType, err, want)
		}
	}
}
