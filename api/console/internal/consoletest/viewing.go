package consoletest

import (
	"net/http"
	"strings"
	"testing"

	"golang.org/x/net/html"

	"example.com/belfry/api/console/internal/fakeapi"
	"example.com/belfry/api/console/internal/web"
	"example.com/belfry/fsm/model"
)

// testViewing checks that every screen makes all its API calls in the account that the address names,
// and that no link or form leaves that account unless it names another.
func (p Pages) testViewing(t *testing.T) {
	t.Helper()
	for _, f := range p.Fixtures {
		if f.Kind != "one" {
			continue
		}
		api := f.api()
		if !model.ScopeAdminAccounts.Allows(api.Caller.Scopes) {
			continue
		}
		api.Caller.AccountID = "operator"
		c := New(t, http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			if r.URL.Path != "/readyz" && r.Header.Get(fakeapi.AccountHeader) == "" && !strings.HasPrefix(r.URL.Path, "/accounts/1/accounts/") { // such a path names its account
				t.Errorf("%s calls %s in the caller's own account", f.Path, r.URL)
			}
			api.ServeHTTP(w, r)
		}))
		body := Get(t, c, web.InAccount("acme", f.Path)).Body.String()
		if !strings.Contains(body, "Viewing <strong><bdi>ACME") {
			t.Errorf("%s does not say whose it is", f.Path)
		}
		doc, err := html.Parse(strings.NewReader(body))
		if err != nil {
			t.Fatal(err)
		}
		for n := range doc.Descendants() {
			if why := leavesAccount(n); why != "" {
				t.Errorf("%s: <%s> %s", f.Path, n.Data, why)
			}
		}
	}
}

// leavesAccount describes how an element loses the viewed account. It returns "" if it does not.
func leavesAccount(n *html.Node) string {
	for _, a := range n.Attr {
		// A value goes through a redirect, and js/tail.js completes event.
		if a.Key != "value" && a.Key != "event" && strings.HasPrefix(a.Val, web.Prefix+"/") && !strings.HasPrefix(a.Val, web.Prefix+"/static/") && !strings.Contains(a.Val, "account=") {
			return "has " + a.Key + "=" + a.Val
		}
	}
	if n.Type != html.ElementNode || n.Data != "form" || n.Parent.Data == "blf-signature" { // which sends nothing
		return ""
	}
	var b strings.Builder
	_ = html.Render(&b, n)
	if !strings.Contains(b.String(), `method="post"`) && strings.Count(b.String(), `name="account"`) != 1 {
		return "does not have exactly one field for the account"
	}
	return ""
}
