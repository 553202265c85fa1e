package console

import (
	"net/http"
	"net/http/httptest"
	"net/url"
	"strings"
	"testing"

	"golang.org/x/net/html"

	"example.com/belfry/fsm/model"
)

// On every screen, every call is made in the account of the address, and nothing
// leads out of it unless it names another.
func TestViewing_everyScreen(t *testing.T) {
	t.Parallel()
	for _, f := range fixtures() {
		if f.kind != "one" {
			continue
		}
		api := newFakeAPI()
		if f.api != nil {
			f.api(api)
		}
		if !model.ScopeAdminAccounts.Allows(api.caller.Scopes) {
			continue
		}
		api.caller.AccountID = "operator"
		c := newConsole(t, http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			if r.URL.Path != "/readyz" && r.Header.Get(headerAccount) == "" && !strings.HasPrefix(r.URL.Path, "/accounts/1/accounts/") { // which names one
				t.Errorf("%s calls %s in the caller's own account", f.path, r.URL)
			}
			api.ServeHTTP(w, r)
		}))
		body := get(t, c, inAccount("acme", f.path)).Body.String()
		if !strings.Contains(body, "Viewing <strong><bdi>ACME") {
			t.Errorf("%s does not say whose it is", f.path)
		}
		doc, err := html.Parse(strings.NewReader(body))
		if err != nil {
			t.Fatal(err)
		}
		for n := range doc.Descendants() {
			if why := leavesAccount(n); why != "" {
				t.Errorf("%s: <%s> %s", f.path, n.Data, why)
			}
		}
	}
}

// leavesAccount says how an element loses the account; empty: it does not.
func leavesAccount(n *html.Node) string {
	for _, a := range n.Attr {
		// A value goes through a redirect, and js/tail.js completes event.
		if a.Key != "value" && a.Key != "event" && strings.HasPrefix(a.Val, Prefix+"/") && !strings.HasPrefix(a.Val, Prefix+"/static/") && !strings.Contains(a.Val, "account=") {
			return "has " + a.Key + "=" + a.Val
		}
	}
	if n.Type != html.ElementNode || n.Data != "form" || n.Parent.Data == "blf-signature" { // which sends nothing
		return ""
	}
	var b strings.Builder
	if _ = html.Render(&b, n); !strings.Contains(b.String(), `method="post"`) && strings.Count(b.String(), `name="account"`) != 1 {
		return "does not have exactly one field for the account"
	}
	return ""
}

// The viewed account is named in every call that takes it, and in no other.
func TestViewing_namesOneAccount(t *testing.T) {
	t.Parallel()
	for call, want := range map[string]string{
		"DELETE /subscriptions/1/profiles/p": "acme", "POST /events/1/events": "acme", "POST /accounts/1/accounts/acme/keys": "acme",
		"PUT /accounts/1/accounts/bank": "", "GET /accounts/1/accounts/acme2/quotas": "", "POST /accounts/1/accounts": "", "PUT /accounts/1/quotas": "",
		"POST /cluster/1/nodes/n1/drain": "", "PUT /auth/1/password": "",
	} {
		method, path, _ := strings.Cut(call, " ")
		in := (&direct{account: "acme"}).incoming(httptest.NewRequestWithContext(t.Context(), method, path, nil), false)
		if got := in.Header.Get(headerAccount); got != want {
			t.Errorf("%s names %q, want %q", call, got, want)
		}
	}
	api := newFakeAPI()
	api.caller.AccountID = "operator"
	if body := get(t, newConsole(t, api), "/profiles?accountId=acme").Body.String(); !strings.Contains(body, "Viewing <strong><bdi>ACME") {
		t.Error("accountId in an address shows the caller's own account")
	}
}

// INV console-form-of-account.
func TestViewing_formOfOneAccount(t *testing.T) {
	t.Parallel()
	for _, opened := range []string{"acme", "b", "c"} {
		for _, sent := range []string{"acme", "b", "c"} {
			api := newFakeAPI().set("POST /accounts/1/accounts/"+sent+"/users", testUserOf("bo"))
			c := newConsole(t, api)
			_, token, _ := strings.Cut(get(t, c, "/new-user?account="+opened).Body.String(), `name="csrf" value="`)
			token, _, _ = strings.Cut(token, `"`)
			res := post(t, c, "/new-user?account="+sent, url.Values{csrfField: {token}, "username": {"bo"}, "password": {"a long pass phrase"}})
			if saved := len(api.seen("POST ")) > 0; saved != (opened == sent) {
				t.Errorf("a form of %s sent to %s: %d, saved: %t", opened, sent, res.Code, saved)
			}
		}
	}
}

func TestViewing_refused(t *testing.T) {
	t.Parallel()
	api := newFakeAPI()
	c := newConsole(t, api)
	if res := get(t, c, "/profiles?account=nobody"); res.Code != http.StatusNotFound || !strings.Contains(res.Body.String(), "No account found with this ID") {
		t.Errorf("an unknown account: %d\n%s", res.Code, res.Body)
	}
	api.caller.Scopes = []model.Scope{model.ScopeSubscriptionsRead}
	if res := get(t, c, "/profiles?account=other"); res.Code != http.StatusForbidden || len(api.seen("GET /subscriptions/1/profiles")) > 0 {
		t.Errorf("without the scope: %d", res.Code)
	}
}

// Support sees the troubles of all accounts and can open them, and is offered nothing
// there that only its scopes at home would allow.
func TestViewing_support(t *testing.T) {
	t.Parallel()
	api := newFakeAPI()
	inIncident(503, "database is down")(api)
	api.set(healthRoute, troubled("orders"))
	api.caller.Scopes = []model.Scope{model.ScopeEventsRead, model.ScopeAdminEvents, model.ScopeSubscriptionsManage}
	c := newConsole(t, api)
	for path, want := range map[string]string{"/": "Switch account", "/profiles/orders/health?account=shop": "not its settings"} {
		page := get(t, c, path).Body.String()
		if !strings.Contains(page, want) || !strings.Contains(page, "database is down") || strings.Contains(page, "Edit URL") || strings.Contains(page, `href="/console/accounts"`) {
			t.Errorf("%s:\n%s", path, page)
		}
	}
	if got := api.seen(healthRoute); !strings.Contains(got[0].Query+got[1].Query, "allAccounts=true") {
		t.Errorf("health was asked by %+v", got)
	}
	if res := get(t, c, "/profiles?account=shop"); res.Code != http.StatusForbidden {
		t.Errorf("the profiles of a customer: %d", res.Code)
	}
}

// callerOf is the fake's answer to who the caller is. Every account exists but "nobody".
func (f *fakeAPI) callerOf(r *http.Request) any {
	c := f.caller
	switch id := r.Header.Get(headerAccount); {
	case id == "" || id == c.AccountID:
	case !model.ScopeAdminEvents.Allows(c.Scopes):
		return model.Errorf(model.CodeForbidden, "the scope admin:accounts is required to open another account")
	case id == "nobody":
		return model.Invalid(headerAccount, "is not the id of an existing account")
	default:
		c.OwnAccountID, c.AccountID, c.AccountName = c.AccountID, id, strings.ToUpper(id)
		c.Scopes = model.ScopesElsewhere(c.Scopes)
	}
	return c
}
