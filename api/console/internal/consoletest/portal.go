package consoletest

import (
	"maps"
	"net/http"
	"net/http/httptest"
	"net/url"
	"regexp"
	"slices"
	"strings"
	"testing"

	"golang.org/x/net/html"

	"example.com/belfry/api/console/internal/fakeapi"
	"example.com/belfry/api/console/internal/web"
	"example.com/belfry/fsm/model"
)

// Portal is the prefix of the portal's pages for the link [fakeapi.Link].
const Portal = web.PortalPrefix + "/" + fakeapi.Link

// PortalRequest makes a signed-in request to a path below [Portal]. headers alternates between names and
// values. It follows the redirect from a profile's address to the endpoint's.
func PortalRequest(t *testing.T, c http.Handler, method, path string, headers ...string) *httptest.ResponseRecorder {
	t.Helper()
	form := url.Values{"csrf": {FormToken(t, "")}}
	r := httptest.NewRequestWithContext(t.Context(), method, Portal+path, strings.NewReader(form.Encode()))
	r.Header.Set("Content-Type", "application/x-www-form-urlencoded")
	r.Header.Set("Cookie", SessionCookie)
	for pair := range slices.Chunk(headers, 2) {
		r.Header.Set(pair[0], pair[1])
	}
	w := httptest.NewRecorder()
	c.ServeHTTP(w, r)
	if w.Code == http.StatusTemporaryRedirect && strings.HasPrefix(path, "/profiles/") {
		return PortalRequest(t, c, method, strings.TrimPrefix(w.Header().Get("Location"), Portal), headers...)
	}
	return w
}

// operatorWords matches the words that customers must not see. n1 to n3 are the fixtures' nodes.
var operatorWords = regexp.MustCompile(`\b(?i:nodes?|rafts?|quorum|clusters?|leaders?|voters?|partitions?|outbox|n[123])\b|\bbelfry [a-z]|· belfry`)

// snippetWords removes what only looks like those words in code snippets.
var snippetWords = strings.NewReplacer("Node.js", "", `"node:`, "")

// PortalLeaks returns the texts in a response that are meant for operators, and its addresses that leave
// the portal.
func PortalLeaks(t *testing.T, res *httptest.ResponseRecorder) []string {
	t.Helper()
	return newLeaks(t, res, map[string]bool{})
}

// newLeaks is [PortalLeaks] without the texts in seen, to which it adds the others. Pages share most
// of their texts, and searching them is slow.
func newLeaks(t *testing.T, res *httptest.ResponseRecorder, seen map[string]bool) (found []string) {
	t.Helper()
	if to := res.Header().Get("Location"); to != "" && !strings.HasPrefix(to, Portal+"/") {
		found = append(found, "redirect to "+to)
	}
	doc, err := html.Parse(res.Body)
	if err != nil {
		t.Fatal(err)
	}
	read := func(text string) {
		if seen[text] {
			return
		}
		seen[text] = true
		text = snippetWords.Replace(text)
		if at := operatorWords.FindStringIndex(text); at != nil {
			found = append(found, text[max(0, at[0]-50):min(len(text), at[1]+50)])
		}
	}
	for n := range doc.Descendants() {
		if n.Type == html.TextNode {
			read(n.Data)
			if strings.Contains(n.Data, `"`+web.Prefix+"/") {
				found = append(found, "JSON with an address of the console")
			}
		}
		for _, a := range n.Attr {
			if a.Key != "class" && !strings.Contains(a.Val, "/static/") {
				read(a.Val)
			}
			if a.Key != "value" && strings.HasPrefix(a.Val, web.Prefix) || a.Key == "href" && strings.HasPrefix(a.Val, "/") && !strings.HasPrefix(a.Val, web.PortalPrefix) {
				found = append(found, a.Key+"="+a.Val)
			}
		}
	}
	return found
}

// withoutNode wraps api so that every successful JSON object reports the node n3 as unreachable.
func withoutNode(api http.Handler) http.HandlerFunc {
	return func(w http.ResponseWriter, r *http.Request) {
		got := httptest.NewRecorder()
		api.ServeHTTP(got, r)
		maps.Copy(w.Header(), got.Header())
		body := got.Body.String()
		if members, object := strings.CutSuffix(body, "}"); object && members != "{" && got.Code == http.StatusOK {
			body = members + `,"unreachableNodes":["n3"]}`
		}
		w.WriteHeader(got.Code)
		_, _ = w.Write([]byte(body))
	}
}

// testPortalWords checks INV console-portal-words on every screen with every fixture: with an
// unreachable node, for a POST, without a quorum, and with a failing API. It also checks that no
// address leaves the portal.
func (p Pages) testPortalWords(t *testing.T) {
	t.Helper()
	failing := func(code model.Code, text string) func(*fakeapi.API) {
		return func(f *fakeapi.API) { clear(f.Answers); f.Down = model.Errorf(code, "%s", text) }
	}
	troubles := []func(*fakeapi.API){
		func(*fakeapi.API) {},
		func(f *fakeapi.API) { f.NoQuorum = true },
		failing(model.CodeUnavailable, "group config has no leader"),
		failing(model.CodeUnknownOutcome, "raft lost its quorum"),
		failing(model.CodeInternal, "see the node's log"),
		failing(model.CodeLimit, "the account already has 16 live tails on this server, which is the limit: close one, or try again later"),
	}
	all := p.short()
	open := map[string]bool{}
	for _, s := range Screens() {
		open[s.Path] = s.Allows(model.PortalScopes())
	}
	for _, s := range p.Area.Screens {
		if s.File == "" || s.Public { // they have no fixtures
			all = append(all, Fixture{Screen: s.Path, Path: strings.NewReplacer("{", "", "}", "").Replace(s.Path)})
		}
	}
	tried, told, seen := map[string]bool{}, map[string]bool{}, map[string]bool{}
	for _, f := range all {
		cases, methods := troubles, []string{http.MethodGet, http.MethodPost}
		if tried[f.Screen] || !open[f.Screen] {
			cases, methods = cases[:1], methods[:1]
		}
		tried[f.Screen] = true
		for _, trouble := range cases {
			api := f.api()
			trouble(api.AsCustomer())
			c := New(t, withoutNode(api))
			for _, method := range methods {
				for _, s := range newLeaks(t, PortalRequest(t, c, method, f.Path), seen) {
					if !told[s] {
						t.Errorf("%s %s (%s): a customer sees %q", method, f.Path, f.Kind, s)
					}
					told[s] = true
				}
			}
		}
	}
}
