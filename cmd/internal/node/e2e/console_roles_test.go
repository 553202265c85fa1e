package e2e

import (
	"cmp"
	"crypto/x509"
	"encoding/base64"
	"encoding/json"
	"encoding/pem"
	"fmt"
	"io"
	"maps"
	"net/http"
	"net/http/httptest"
	"net/url"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"

	"golang.org/x/net/html"

	"example.com/belfry/cmd/internal/node/nodetest"
	"example.com/belfry/dispatch/dispatchtest"
	"example.com/belfry/fsm/model"
)

// troubledPlatform starts a node with a channel of the platform. Each of the accounts has endpoints that
// work, fail, have given up, were disabled by a 410, are paused and poll, and a certificate and a replay.
func troubledPlatform(t *testing.T, accounts ...string) *nodetest.Cluster {
	t.Helper()
	c := nodetest.NewCluster(t, 1)
	addPortalAccount(c)
	declareTypes(c, "BILLING", []model.EventType{{Name: "invoice.paid", Description: "An invoice was **paid**."}, {Name: "invoice.void"}})
	hook := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		w.WriteHeader(cmp.Or(map[string]int{"/gone": http.StatusGone, "/down": http.StatusBadGateway, "/lost": http.StatusNotFound}[r.URL.Path], http.StatusOK))
	}))
	t.Cleanup(hook.Close)
	cert := dispatchtest.NewCA(t).Client(t, "client")
	key, err := x509.MarshalPKCS8PrivateKey(cert.PrivateKey)
	if err != nil {
		t.Fatal(err)
	}
	both := append(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: cert.Certificate[0]}), pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: key})...)
	subscriptions := `{"channel":"BELFRY","subscriptionId":"notices","events":[],"profile":{"profileId":"ok"}}`
	for _, id := range []string{"ok", "down", "lost", "gone", "paused", "pull"} {
		subscriptions += fmt.Sprintf(`,{"channel":"BILLING","subscriptionId":%q,"events":["invoice.paid"],"filter":"true","profile":{"profileId":%[1]q}}`, id)
	}
	for _, account := range accounts {
		call := func(method, path string, body any) string {
			t.Helper()
			a := c.Do(c.Nodes[0], method, path, body, "Belfry-Account", account)
			if a.Status >= http.StatusMultipleChoices {
				t.Fatalf("%s %s in %s: %s", method, path, account, a)
			}
			return string(a.Body)
		}
		call(http.MethodPost, "/subscriptions/1/certificates", map[string]any{"certificateId": "client", "certificateContent": base64.StdEncoding.EncodeToString(both)})
		call(http.MethodPut, "/accounts/1/configuration", strings.ReplaceAll(`{"securitySettings":[{"authId":"s","type":"HMAC","credentials":{"secretKey":"a-secret-key","algorithm":"HMAC_SHA_256"}}],
			"profiles":[{"profileId":"ok","webhook":{"notifyUrl":"http://HOOK/ok"},"security":{"authId":"s"},"retry":{"policy":"infobip"}},
				{"profileId":"down","webhook":{"notifyUrl":"http://HOOK/down"},"retry":{"policy":"custom","schedule":[3600]}},
				{"profileId":"lost","webhook":{"notifyUrl":"http://HOOK/lost"},"retry":{"policy":"standard","maxAttempts":1}},
				{"profileId":"gone","webhook":{"notifyUrl":"http://HOOK/gone"}},{"profileId":"paused","webhook":{"notifyUrl":"http://HOOK/paused"}},
				{"profileId":"tls","webhook":{"notifyUrl":"https://HOOK/tls"},"clientCertificateId":"client"},{"profileId":"pull","delivery":"PULL"}],
			"subscriptions":[`+subscriptions+`]}`, "HOOK", hook.Listener.Addr().String()))
		call(http.MethodPut, "/subscriptions/1/profiles/paused", `{"maxBucketSize":5,"paused":true}`)
		call(http.MethodPost, "/events/1/events", `[{"event":"invoice.paid","payload":{}},{"event":"invoice.void","payload":{}}]`)
		for _, query := range []string{"channel=BELFRY&event=profile.disabled&status=DELIVERED", "profileId=lost&status=DEAD", "profileId=down&status=RETRYING"} {
			c.Eventually("there is an event with "+query, func() bool {
				return strings.Contains(call(http.MethodGet, "/events/1/events?"+query, nil), "deliveryId")
			})
		}
		call(http.MethodPost, "/events/1/replays", `{"filter":{"profileId":"ok","status":"DELIVERED","from":"2000-01-01T00:00:00Z"}}`)
		call(http.MethodPost, "/events/1/events", `{"event":"invoice.paid","payload":{}}`) // the disabled endpoint keeps it
	}
	return c
}

// role is a row of the table of roles in the manual.
type role struct {
	name, account string
	scopes        []string
}

// documentedRoles reads that table. Scopes after a semicolon are optional, so such a row gives two roles.
func documentedRoles(t *testing.T) (roles []role) {
	t.Helper()
	doc, err := os.ReadFile("../../../../docs/reference/accounts.md")
	if err != nil {
		t.Fatal(err)
	}
	_, table, _ := strings.Cut(string(doc), "| role | account | scopes |\n| --- | --- | --- |\n")
	table, _, _ = strings.Cut(table, "\n\n")
	var scopes []string
	for line := range strings.Lines(table) {
		cells := strings.Split(line, " | ")
		if !strings.HasPrefix(cells[2], "the same") {
			scopes = nil
		}
		for part := range strings.SplitSeq(cells[2], ";") {
			scopes = slices.Concat(scopes, regexp.MustCompile(`[a-z]+:[a-z]+`).FindAllString(part, -1))
			roles = append(roles, role{strings.TrimPrefix(cells[0], "| "), map[bool]string{true: "acme", false: "default"}[cells[1] == "theirs"], scopes})
		}
	}
	if len(roles) < 2 {
		t.Fatal("the manual has no table of roles")
	}
	return roles
}

// walker follows the links and the GET forms of the console or the portal, and checks each page.
type walker struct {
	*portalUser
	// base is the path below which it stays, with its last slash.
	base string
	// thorough makes it open every page of the catalogue.
	thorough bool
	// seen has the addresses that it has come to, below base. kinds counts them by their shape.
	seen  map[string]bool
	kinds map[string]int
	told  map[string]bool
	queue []lead
}

// lead is an address and the page that has it.
type lead struct{ to, from string }

// alikeMost is how many addresses are opened of those that differ only in generated IDs, channels,
// event types and the values of their query.
const alikeMost = 3

var (
	variablePart = regexp.MustCompile(`[^/]*[A-Z0-9.][^/]*`)
	// troubleTexts are those of a page that lacks a part.
	troubleTexts = regexp.MustCompile(`(?i).{0,60}(could not (load|be loaded)|access denied|status is unknown|the scope \S+ is required|do not have permission to do).{0,100}`)
	// operatorAddresses are the operator's screens, below the portal's base.
	operatorAddresses = regexp.MustCompile(`^(|hierarchy|new-(profile|subscription|replay)|(selected/|export/)?(profiles|subscriptions|dead-letters|replays)(/.*)?)$`)
	// brandWords are the product's, and those of the API that it follows.
	brandWords = regexp.MustCompile(`(?i).{0,40}(belfry|infobip|bucket).{0,40}`)
	// profileWords matches the word, but not the API's names that have it: profile.disabled, profileId, /profiles/, test-profile-….
	profileWords = regexp.MustCompile(`(?i).{0,60}(^|[^/-])\bprofiles?\b($|[^.]|\.$|\.\s).{0,60}`)
)

func newWalker(u *portalUser, base string) *walker {
	return &walker{portalUser: u, base: base, seen: map[string]bool{}, kinds: map[string]int{}, told: map[string]bool{}}
}

func (w *walker) inPortal() bool { return strings.HasPrefix(w.base, "/portal/") }

// fault reports what is wrong with the open page, once for each text.
func (w *walker) fault(format string, args ...any) {
	w.t.Helper()
	if text := fmt.Sprintf(format, args...); !w.told[text] {
		w.told[text] = true
		w.t.Errorf("%s: %s", strings.TrimPrefix(w.at.RequestURI(), w.base), text)
	}
}

// walk opens all that the open page and the palette lead to, and expects to come to the given addresses.
func (w *walker) walk(expected ...string) {
	w.t.Helper()
	w.check()
	for _, q := range []string{"", "o", "notices", "invoice"} {
		w.queue = append(w.queue, lead{w.base + "palette.json?q=" + q, "the palette"})
	}
	for ; len(w.queue) > 0; w.queue = w.queue[1:] {
		if status := w.get(w.queue[0].to); status != http.StatusOK || strings.HasSuffix(w.at.Path, "/sign-in") {
			w.fault("status %d after a link of %s", status, w.queue[0].from)
		} else {
			w.check()
		}
	}
	for _, address := range expected {
		if !w.seen[address] {
			w.t.Errorf("no link led to %s", address)
		}
	}
}

// get opens an address. The palette's results become a page of links, and a download an empty page.
func (w *walker) get(address string) (status int) {
	w.t.Helper()
	to, err := w.at.Parse(address)
	if err != nil {
		w.t.Fatal(err)
	}
	res, err := w.client.Get(to.String())
	if err != nil {
		w.t.Fatal(err)
	}
	defer res.Body.Close()
	b, _ := io.ReadAll(res.Body) // what is missing is noticed
	var palette struct {
		Results []struct{ Kind, Label, Detail, Href string }
	}
	w.at, w.body = res.Request.URL, string(b)
	if res.Header.Get("Content-Disposition") != "" {
		w.body = res.Header.Get("Content-Disposition") // its data is the API's
	} else if json.Unmarshal(b, &palette) == nil {
		w.body = ""
		for _, r := range palette.Results {
			w.body += `<a href="` + html.EscapeString(r.Href) + `">` + html.EscapeString(r.Kind+" "+r.Label+" "+r.Detail) + "</a>"
		}
	}
	if w.page, err = html.Parse(strings.NewReader(w.body)); err != nil {
		w.t.Fatal(err)
	}
	return res.StatusCode
}

// check reads the open page, and queues its links and GET forms.
func (w *walker) check() {
	w.t.Helper()
	w.checkTexts(troubleTexts)
	w.checkAddress(w.at)
	for n := range w.page.Descendants() {
		for _, name := range []string{"href", "action", "formaction"} {
			raw, has := htmlAttr(n, name)
			to, err := w.at.Parse(raw)
			if err != nil {
				w.t.Fatal(err)
			}
			if !has && (n.Data != "form" || name != "action") || n.Type != html.ElementNode || !strings.HasPrefix(to.Path, w.base) || strings.Contains(to.Path, "/static/") {
				continue
			}
			w.checkAddress(to)
			if method, _ := htmlAttr(n, "method"); n.Data == "a" || n.Data == "form" && method != "post" && fillIn(n, to) {
				w.follow(to)
			}
		}
	}
}

// checkTexts reports the texts of the open page that match, and in the portal the words that customers
// must not read. Requests, payloads and recorded values are shown as they are.
func (w *walker) checkTexts(unwanted ...*regexp.Regexp) {
	w.t.Helper()
	if w.inPortal() {
		unwanted = append(unwanted, brandWords, profileWords)
	}
	for n := range w.page.Descendants() {
		for _, text := range readable(n) {
			for _, words := range unwanted {
				if found := words.FindString(text); found != "" && !asSent(n) {
					w.fault("it says %q", found)
				}
			}
		}
	}
}

func (w *walker) checkAddress(to *url.URL) {
	w.t.Helper()
	if path := strings.TrimPrefix(to.Path, w.base); w.inPortal() && operatorAddresses.MatchString(path) {
		w.fault("it leads to the operator's screen /%s", path)
	}
}

// follow queues an address, unless enough like it were queued.
func (w *walker) follow(to *url.URL) {
	address, q := strings.TrimPrefix(to.RequestURI(), w.base), to.Query()
	path := strings.TrimPrefix(to.Path, w.base)
	kind, most := variablePart.ReplaceAllString(path, "*")+fmt.Sprint(q["account"], q["tab"], slices.Sorted(maps.Keys(q))), alikeMost
	delete(q, "account")
	delete(q, "tab")
	if len(q) > 0 {
		most = 1
	}
	if w.seen[address] || w.kinds[kind] >= most && (!w.thorough || !strings.HasPrefix(path, "event-catalogue") && !strings.Contains(path, "BELFRY")) {
		return
	}
	w.seen[address] = true
	w.kinds[kind]++
	w.queue = append(w.queue, lead{to.RequestURI(), w.at.RequestURI()})
}

// fillIn gives to the query that a GET form sends. It reports false if a required field is empty. The
// account switcher is given the customer's account.
func fillIn(form *html.Node, to *url.URL) bool {
	q := url.Values{}
	for n := range form.Descendants() {
		name, named := htmlAttr(n, "name")
		value, sent := submitted(n)
		if id, _ := htmlAttr(n, "id"); id == "switch-to" {
			value = "acme"
		}
		if _, required := htmlAttr(n, "required"); required && value == "" {
			return false
		}
		if named && sent {
			q.Add(name, value)
		}
	}
	to.RawQuery = q.Encode()
	return len(q) > 0
}

// readable returns what a person can read of a node itself.
func readable(n *html.Node) (texts []string) {
	if n.Type == html.TextNode {
		return []string{n.Data}
	}
	kind, _ := htmlAttr(n, "type")
	typed := n.Data == "input" && !slices.Contains([]string{"hidden", "checkbox", "radio"}, kind) || n.Parent != nil && n.Parent.Data == "datalist"
	for _, a := range n.Attr {
		if slices.Contains([]string{"title", "alt", "label", "placeholder", "aria-label", "data-label"}, a.Key) || a.Key == "value" && typed {
			texts = append(texts, a.Val)
		}
	}
	return texts
}

func asSent(n *html.Node) bool {
	_, sent := htmlAttr(n, "data-as-sent")
	return sent || n.Parent != nil && asSent(n.Parent)
}

// walkPortal returns a walker on the first page of a new portal link.
func walkPortal(t *testing.T, c *nodetest.Cluster, link any) *walker {
	t.Helper()
	u := enterPortal(t, c, link)
	return newWalker(u, regexp.MustCompile(`^/portal/\w+/`).FindString(u.at.Path))
}

// INV console-links-open: every link and GET form that a role of the manual or a portal link is shown
// opens, and its page lacks no part. INV console-portal-endpoints: in the portal, none leads to the
// operator's screens or to the word "profile".
//
//test:long
func TestConsole_everyRole(t *testing.T) { //nolint:tparallel // the roles share the accounts' limits of concurrent requests
	t.Parallel()
	c := troubledPlatform(t, "default", "acme")
	c.Must(c.Nodes[0], http.MethodPatch, "/catalogue/1/channels", `{"hideBuiltInChannels":true}`)
	for _, r := range documentedRoles(t) {
		t.Run(r.name, func(t *testing.T) {
			var created struct{ Key string }
			if err := json.Unmarshal(c.Must(c.Nodes[0], http.MethodPost, "/accounts/1/accounts/"+r.account+"/keys", map[string]any{"scopes": r.scopes}).Body, &created); err != nil {
				t.Fatal(err)
			}
			u := &portalUser{t: t, client: newFormUser(t).http, at: &url.URL{}}
			t.Cleanup(u.client.CloseIdleConnections)
			u.open("http://"+c.Nodes[0].APIAddr()+"/console/sign-in", url.Values{"way": {"key"}, "key": {created.Key}})
			expected := []string{"settings"}
			if slices.Contains(r.scopes, "events:read") {
				expected = append(expected, "dead-letters", "profiles/down", "profiles/down?tab=statistics")
			}
			if slices.Contains(r.scopes, "admin:accounts") || slices.Contains(r.scopes, "admin:events") && slices.Contains(r.scopes, "events:read") {
				expected = append(expected, "channels?account=acme")
			}
			newWalker(u, "/console/").walk(expected...)
		})
	}
	// All walks together would exceed the requests for certificates that one account may make in a minute.
	c = troubledPlatform(t, "acme")
	c.Must(c.Nodes[0], http.MethodPatch, "/catalogue/1/channels", `{"hideBuiltInChannels":true}`)
	settings := []string{"endpoints/ok/settings", "endpoints/ok/conditions/BILLING/ok", "authentication/s", "certificates/client"}
	for name, tc := range map[string]struct {
		link     string
		expected []string
	}{
		"portal":               {`{}`, append([]string{"endpoints/lost/recover", "endpoints/ok/new-conditions", "tail", "signature"}, settings...)},
		"portal, embedded":     {`{"embedded":true}`, settings},
		"portal, read-only":    {`{"scopes":["subscriptions:read","events:read"]}`, settings},
		"portal, events alone": {`{"scopes":["events:read","events:resend"]}`, []string{"events"}},
	} {
		t.Run(name, func(t *testing.T) { walkPortal(t, c, tc.link).walk(tc.expected...) })
	}
}

// INV console-portal-unbranded: on every page that a link leads to, with all scopes, after rejected forms and after signing out.
//
//test:long
func TestPortal_unbranded(t *testing.T) {
	t.Parallel()
	w := walkPortal(t, troubledPlatform(t, "acme"), map[string]any{"scopes": model.PortalScopes()})
	w.thorough = true
	w.walk("audit", "endpoints/ok/settings", "endpoints/ok/conditions/BELFRY/notices", "event-catalogue/BELFRY?event=delivery.dead")
	for _, tc := range []struct {
		page, action string
		changes      url.Values
	}{
		{"endpoints/ok/settings", "/settings", url.Values{"headers": {"Webhook-Id: 1"}, "maxBucketSize": {"0"}, "retry.policy": {"other"}}},
		{"endpoints/ok/conditions/BELFRY/notices", "/notices", url.Values{"events": {"other"}, "filter": {"?"}}},
		{"endpoints/ok/conditions/BILLING/ok", "/BILLING/ok", url.Values{"step": {"preview"}}},
		{"new-polling-endpoint", "/new-polling-endpoint", url.Values{"profileId": {"ok"}}},
		{"test-event/BELFRY/delivery.dead", "/test-event/", url.Values{"payload": {"{}"}}},
		{"endpoints/ok?tab=secret", "/ok/test", url.Values{"event": {"BELFRY delivery.dead"}}},
		{"endpoints/lost/test", "/lost/test", nil},
		{"endpoints/deleted", "", nil},
		{"nowhere", "", nil},
	} {
		w.open(w.base+tc.page, nil)
		if tc.action != "" {
			w.submit(tc.action, tc.changes)
		}
		w.checkTexts()
	}
	w.submit("/sign-out", nil)
	w.sees("Your session has ended")
	w.checkTexts()
}
