package consoletest

import (
	"net/http"
	"net/http/httptest"
	"net/url"
	"slices"
	"strings"
	"sync"
	"testing"

	"golang.org/x/net/html"
	"golang.org/x/net/html/atom"

	"example.com/belfry/api/console/internal/web"
)

// CheckPage checks the rules for every page: one <h1>, unique IDs, labelled fields, nothing inline, a
// token in each POST form, and links that lead somewhere. c serves the static files.
func CheckPage(tb testing.TB, c http.Handler, body string) {
	tb.Helper()
	doc, err := html.Parse(strings.NewReader(body))
	if err != nil {
		tb.Fatal(err)
	}
	ids, labels, described := map[string]int{}, map[string]bool{}, []string{}
	headings := 0
	for n := range doc.Descendants() {
		if n.Type != html.ElementNode {
			continue
		}
		if id := attr(n, "id"); id != "" {
			ids[id]++
		}
		if n.DataAtom == atom.Label {
			labels[attr(n, "for")] = true
		}
		if n.DataAtom == atom.H1 {
			headings++
		}
		described = append(described, strings.Fields(attr(n, "aria-describedby"))...)
		checkElement(tb, n)
		checkLatestWins(tb, n)
		for _, a := range n.Attr {
			if slices.Contains([]string{"href", "action", "src", "data-hx-get"}, a.Key) {
				checkLink(tb, c, n, a.Val)
			}
		}
	}
	if headings != 1 {
		tb.Errorf("the page has %d h1, it needs one", headings)
	}
	for id, n := range ids {
		if n > 1 {
			tb.Errorf("id %s is there %d times", id, n)
		}
	}
	for _, id := range described {
		if ids[id] == 0 {
			tb.Errorf("aria-describedby names %s, which is not there", id)
		}
	}
	for n := range doc.Descendants() {
		if isField(n) && !labels[attr(n, "id")] && attr(n, "aria-label") == "" && !inLabel(n) {
			tb.Errorf("field %s has no label", attr(n, "name"))
		}
	}
}

// checkLatestWins checks that a request that a user triggers replaces the one before it.
func checkLatestWins(tb testing.TB, n *html.Node) {
	tb.Helper()
	to := attr(n, "data-hx-get") + attr(n, "data-hx-post")
	if to != "" && !strings.Contains(attr(n, "data-hx-trigger"), "blf-poll") && attr(n, "data-hx-sync") != "replace" {
		tb.Errorf(`<%s> asks %s without data-hx-sync="replace"`, n.Data, to)
	}
}

// checkElement checks that an element has no inline script or style (INV console-nothing-inline), and
// that a POST form has its token.
func checkElement(tb testing.TB, n *html.Node) {
	tb.Helper()
	for _, a := range n.Attr {
		if a.Key == "style" || strings.HasPrefix(a.Key, "on") || strings.HasPrefix(a.Key, "hx-on") || strings.HasPrefix(a.Key, "data-hx-on") {
			tb.Errorf("<%s> has the inline attribute %s", n.Data, a.Key)
		}
	}
	switch n.DataAtom { //nolint:exhaustive // the others are free
	case atom.Style:
		tb.Error("there is an inline <style>")
	case atom.Script:
		if attr(n, "src") == "" {
			tb.Error("there is an inline <script>")
		}
	case atom.Form:
		if attr(n, "method") != "post" || strings.HasPrefix(attr(n, "action"), web.Prefix+"/sign-in") {
			return
		}
		// INV console-own-forms: every form that changes something has the token.
		for f := range n.Descendants() {
			if f.DataAtom == atom.Input && attr(f, "name") == "csrf" && attr(f, "value") != "" {
				return
			}
		}
		tb.Errorf("the form to %s has no token", attr(n, "action"))
	}
}

// checkLink checks that an address leads to a screen, a static file, an anchor or the API's
// documentation.
func checkLink(tb testing.TB, c http.Handler, n *html.Node, raw string) {
	tb.Helper()
	u, err := url.Parse(raw)
	if err != nil || u.Host != "" || u.Scheme != "" {
		tb.Errorf("<%s> goes to %q: not of this console", n.Data, raw)
		return
	}
	if u.Path == "" || u.Path == "/docs" || u.Path == "/openapi.yaml" {
		return
	}
	method := http.MethodGet
	if n.DataAtom == atom.Form && attr(n, "method") == "post" {
		method = http.MethodPost
	}
	r := httptest.NewRequestWithContext(tb.Context(), method, u.EscapedPath(), nil)
	if strings.HasPrefix(u.Path, web.Prefix+"/static/") {
		// Only a file of the current version may be cached.
		w := httptest.NewRecorder()
		c.ServeHTTP(w, r)
		if w.Code != http.StatusOK || !strings.Contains(w.Header().Get("Cache-Control"), "immutable") {
			tb.Errorf("there is no file %s", u.Path)
		}
		return
	}
	if _, pattern := routes().Handler(r); pattern == "" {
		tb.Errorf("<%s> goes to %s %s, which is no screen", n.Data, method, u.Path)
	}
}

func attr(n *html.Node, name string) string {
	for _, a := range n.Attr {
		if a.Key == name {
			return a.Val
		}
	}
	return ""
}

func isField(n *html.Node) bool {
	switch n.DataAtom { //nolint:exhaustive // the others are no fields
	case atom.Input:
		return attr(n, "type") != "hidden"
	case atom.Select, atom.Textarea:
		return true
	}
	return false
}

func inLabel(n *html.Node) bool {
	for p := range n.Ancestors() {
		if p.DataAtom == atom.Label {
			return true
		}
	}
	return false
}

// routes has the patterns of all screens, without handlers.
var routes = sync.OnceValue(func() *http.ServeMux {
	mux := http.NewServeMux()
	for _, s := range Screens() {
		for _, pattern := range s.Patterns() {
			if s.Get != nil {
				mux.Handle("GET "+pattern, http.NotFoundHandler())
			}
			if s.Post != nil {
				mux.Handle("POST "+pattern, http.NotFoundHandler())
			}
		}
	}
	return mux
})
