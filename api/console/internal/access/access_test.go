package access_test

import (
	"fmt"
	"maps"
	"net/http"
	"net/url"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"example.com/belfry/api/client"
	"example.com/belfry/api/console/internal/consoletest"
	"example.com/belfry/api/console/internal/fakeapi"
	"example.com/belfry/api/console/internal/web"
	"example.com/belfry/fsm/model"
)

// accessFixturesOf are the fixtures of a list of the menu.
func accessFixturesOf(path, empty string, one ...string) []consoletest.Fixture {
	out := []consoletest.Fixture{
		{Screen: path, Path: path, Kind: "empty", API: fakeapi.AccessOf("", 0), Want: []string{empty, "curl"}},
		{Screen: path, Path: path, Kind: "one", API: fakeapi.AccessOf("billing", 4), Want: one},
		{Screen: path, Path: path + "?page=3", Kind: "many", API: fakeapi.AccessOf("p", 10_000), Want: []string{"p-149", "page 3 of 200"}},
		{Screen: path, Path: path + "?page=9", Kind: "beyond", API: fakeapi.AccessOf("p", 4), Want: []string{"page is empty"}},
	}
	for kind, name := range map[string]string{"unicode": fakeapi.TextUnicode, "rtl": fakeapi.TextRTL, "long": fakeapi.LongText} {
		out = append(out, consoletest.Fixture{Screen: path, Path: path, Kind: kind, API: fakeapi.AccessOf(name, 2)})
	}
	return out
}

func accountFixtures() []consoletest.Fixture {
	one := fakeapi.AccessOf("Acme Ltd", 2)
	return append(accessFixturesOf("/accounts", "No accounts yet", "acc-1", "billing-1", "disabled"),
		consoletest.Fixture{Screen: "/new-account", Path: "/new-account", Kind: "one", Want: []string{"Create account"}},
		consoletest.Fixture{Screen: "/accounts/{account}", Path: "/accounts/acme", Kind: "one", API: one, Want: []string{"Acme Ltd", "2 keys", "2 users", "your account"}},
		consoletest.Fixture{Screen: "/accounts/{account}", Path: "/accounts/acme", Kind: "unicode", API: fakeapi.AccessOf(fakeapi.TextUnicode, 1)},
		consoletest.Fixture{Screen: "/accounts/{account}/edit", Path: "/accounts/acme/edit", Kind: "one", API: one, Want: []string{"Acme Ltd", "your own account"}},
		consoletest.Fixture{Screen: "/accounts/{account}/delete", Path: "/accounts/acme/delete", Kind: "one", API: one, Want: []string{"2 keys and 2 users will also be deleted", "signed in with this account"}},
	)
}

func keyFixtures() []consoletest.Fixture {
	one := fakeapi.AccessOf("billing", 4)
	return append(accessFixturesOf("/keys", "No API keys yet", "billing-0", "expires in 5 d 0 h", "disabled", "expired", "192.0.2.0/24"),
		consoletest.Fixture{Screen: "/new-key", Path: "/new-key", Kind: "one", Want: []string{"events:write: Post events", "Expires at (UTC)"}},
		consoletest.Fixture{Screen: "/keys/{key}", Path: "/keys/k1", Kind: "one", API: one, Want: []string{"billing", "events:write", "Any address."}},
		consoletest.Fixture{Screen: "/keys/{key}", Path: "/keys/k1", Kind: "unicode", API: fakeapi.AccessOf(fakeapi.TextUnicode, 1)},
		consoletest.Fixture{Screen: "/keys/{key}/edit", Path: "/keys/k1/edit", Kind: "one", API: one, Want: []string{`value="billing"`, "Save"}},
		consoletest.Fixture{Screen: "/keys/{key}/delete", Path: "/keys/k1/delete", Kind: "one", API: one, Want: []string{"Delete key billing?"}},
	)
}

func userFixtures() []consoletest.Fixture {
	one := fakeapi.AccessOf("ana", 3)
	return append(accessFixturesOf("/users", "No users yet", "billing-0", "disabled", "subscriptions:manage"),
		consoletest.Fixture{Screen: "/new-user", Path: "/new-user", Kind: "one", Want: []string{"15 to 128 characters"}},
		consoletest.Fixture{Screen: "/users/{user}", Path: "/users/ana", Kind: "one", API: one, Want: []string{"ana", ">you<", "events:read"}},
		consoletest.Fixture{Screen: "/users/{user}/edit", Path: "/users/ana/edit", Kind: "one", API: one, Want: []string{"This is your own user"}},
		consoletest.Fixture{Screen: "/users/{user}/password", Path: "/users/ana/password", Kind: "one", API: one, Want: []string{"Confirm new password"}},
		consoletest.Fixture{Screen: "/users/{user}/delete", Path: "/users/ana/delete", Kind: "one", API: one, Want: []string{"Delete user ana?", "You are signed in as this user"}},
	)
}

func auditFixtures() []consoletest.Fixture {
	return accessFixturesOf("/audit", "No changes yet", "profile update", "billing-1", "req-2", "192.0.2.7", "Wednesday, 25 November 2026", "4 fields changed", "3 fields changed, and more", "<del><bdi>10</bdi></del>", "<ins><bdi>50</bdi></ins>", "security billing")
}

// INV console-no-secret-back: a new key is on one page, and in no address, cookie or other
// page.
func TestKeys_shownOnce(t *testing.T) {
	t.Parallel()
	const secret = "blf_CANARY-of-a-new-key"
	api := fakeapi.New()
	fakeapi.AccessOf("billing", 1)(api)
	api.Set("POST /accounts/1/accounts/acme/keys", map[string]any{"keyId": "k1", "accountId": "acme", "name": "billing", "scopes": []string{"events:write"}, "cidrs": []string{}, "key": secret})
	c := consoletest.New(t, api)
	res := consoletest.Post(t, c, "/new-key", url.Values{"name": {" billing "}, "scopes": {"events:write"}, "expiresAt": {"2027-01-31T12:30"}, "cidrs": {"192.0.2.0/24\r\n\r\n 2001:db8::1 \r\n"}})
	if res.Code != http.StatusCreated || !strings.Contains(res.Body.String(), `value="`+secret+`"`) {
		t.Fatalf("%d, or the key is not there to copy\n%s", res.Code, res.Body)
	}
	consoletest.CheckPage(t, c, res.Body.String())
	if h := fmt.Sprint(res.Header()); strings.Contains(h, secret) || res.Header().Get("Cache-Control") != "no-store" {
		t.Errorf("headers: %s", h)
	}
	want := map[string]any{"name": "billing", "scopes": []any{"events:write"}, "expiresAt": "2027-01-31T12:30:00Z", "cidrs": []any{"192.0.2.0/24", "2001:db8::1"}}
	if diff := cmp.Diff(want, fakeapi.BodyOf(t, api, "POST /accounts/1/accounts/acme/keys")); diff != "" {
		t.Errorf("what was asked for:\n%s", diff)
	}
	for _, path := range []string{"/keys", "/keys/k1", "/keys/k1/edit"} {
		if strings.Contains(consoletest.Get(t, c, path).Body.String(), secret) {
			t.Errorf("%s shows the key", path)
		}
	}
}

func TestKeys_errorsAtTheirFields(t *testing.T) {
	t.Parallel()
	api := fakeapi.New()
	var vs model.Violations
	vs.Add("/scopes/0", "cannot be granted")
	vs.Add("/cidrs/1", "is not an address range")
	api.Set("POST /accounts/1/accounts/acme/keys", vs.Err())
	c := consoletest.New(t, api)
	res := consoletest.Post(t, c, "/new-key", url.Values{"name": {"kept"}, "scopes": {"events:write"}, "cidrs": {"1\n2"}})
	body := res.Body.String()
	for _, want := range []string{`id="f-scopes-error"`, `id="f-cidrs-error"`, "Is not an address range", `value="kept"`, `value="events:write" checked`} {
		if res.Code != http.StatusUnprocessableEntity || !strings.Contains(body, want) {
			t.Errorf("%d without %q", res.Code, want)
		}
	}
	consoletest.CheckPage(t, c, body)
	if res = consoletest.Post(t, c, "/new-key", url.Values{"expiresAt": {"tomorrow"}}); !strings.Contains(res.Body.String(), `id="f-expiresAt-error"`) {
		t.Errorf("a time that is none is not said at its field")
	}
}

// An edit sends what it changes and nothing else; credentials that can do more
// than the caller can only be disabled.
func TestKeys_edit(t *testing.T) {
	t.Parallel()
	end := fakeapi.Now.Add(50*24*time.Hour + 17*time.Second)
	old := fakeapi.KeyOf("k1", "billing", model.ScopeEventsWrite)
	old.ExpiresAt, old.CIDRs, old.RequestRate = end, []string{"192.0.2.0/24"}, 500
	same := url.Values{"name": {"billing"}, "scopes": {"events:write"}, "expiresAt": {end.Format(web.TimeLayout)}, "cidrs": {"192.0.2.0/24"}, "requestRate": {"500"}}
	with := func(name string, values ...string) url.Values {
		out := url.Values{}
		maps.Copy(out, same)
		out[name] = values
		return out
	}
	tests := map[string]struct {
		form url.Values
		want map[string]any
		key  client.Key
	}{
		"nothing":   {same, nil, old},
		"name":      {with("name", ""), map[string]any{"name": nil}, old},
		"scopes":    {with("scopes", "events:read"), map[string]any{"scopes": []any{"events:read"}}, old},
		"no end":    {with("expiresAt", ""), map[string]any{"expiresAt": nil}, old},
		"other end": {with("expiresAt", "2028-01-01T00:00"), map[string]any{"expiresAt": "2028-01-01T00:00:00Z"}, old},
		"rate":      {with("requestRate", "20"), map[string]any{"requestRate": 20.0}, old},
		"no rate":   {with("requestRate", ""), map[string]any{"requestRate": nil}, old},
		"anywhere":  {with("cidrs", ""), map[string]any{"cidrs": []any{}}, old},
		"stronger":  {with("disabled", "true"), map[string]any{"disabled": true}, fakeapi.KeyOf("k1", "root", model.ScopeAdminCluster)},
	}
	for name, tt := range tests {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			api := fakeapi.New().Set("PUT /accounts/1/accounts/acme/keys/k1", old).Set(fakeapi.AccountsRoute+"/acme/keys/k1", tt.key)
			api.Caller.Scopes = []model.Scope{model.ScopeAccountsManage, model.ScopeEventsWrite, model.ScopeEventsRead}
			c := consoletest.New(t, api)
			if strings.Contains(consoletest.Get(t, c, "/keys/k1/edit").Body.String(), "You can only disable or delete it") != (name == "stronger") {
				t.Error("the form is the wrong one")
			}
			consoletest.WantRedirect(t, consoletest.Post(t, c, "/keys/k1/edit", tt.form), web.Prefix+"/keys/k1")
			if tt.want == nil && len(api.Seen("PUT ")) == 0 {
				return
			}
			if diff := cmp.Diff(tt.want, fakeapi.BodyOf(t, api, "PUT /accounts")); diff != "" {
				t.Error(diff)
			}
		})
	}
}

// Keys, users and accounts are deleted by their names only.
func TestAccess_delete(t *testing.T) {
	t.Parallel()
	tests := []struct{ page, name, route, to string }{
		{"/keys/k1/delete", "ana", "DELETE /accounts/1/accounts/acme/keys/k1", "/keys"},
		{"/users/ana/delete", "ana", "DELETE /accounts/1/accounts/acme/users/ana", "/users"},
		{"/users/ana/delete?account=other", "ana", "DELETE /accounts/1/accounts/other/users/ana", "/users?account=other"},
		{"/accounts/other/delete", "other", "DELETE /accounts/1/accounts/other", "/accounts"},
	}
	for _, tt := range tests {
		api := fakeapi.New().Set(tt.route, nil)
		fakeapi.AccessOf("ana", 1)(api)
		api.Set(fakeapi.AccountsRoute+"/other", client.Account{AccountID: "other"}).Set(fakeapi.AccountsRoute+"/other/quotas", fakeapi.QuotasOf(0))
		api.Set(fakeapi.AccountsRoute+"/other/users/ana", fakeapi.UserOf("ana")).Set(fakeapi.AccountsRoute+"/other/users/ana/keys", fakeapi.Paged([]client.Key{}))
		c := consoletest.New(t, api)
		if res := consoletest.Post(t, c, tt.page, url.Values{"confirm": {"anna"}}); res.Code != http.StatusUnprocessableEntity || len(api.Seen("DELETE ")) > 0 {
			t.Errorf("%s: a wrong name is answered %d", tt.page, res.Code)
		}
		consoletest.WantRedirect(t, consoletest.Post(t, c, tt.page, url.Values{"confirm": {tt.name}}), web.Prefix+tt.to)
		api.Set(tt.route, model.Errorf(model.CodeInUse, "it is in use"))
		if res := consoletest.Post(t, c, tt.page, url.Values{"confirm": {tt.name}}); res.Code != http.StatusConflict || !strings.Contains(res.Body.String(), "It is in use") {
			t.Errorf("%s: a refusal is answered %d", tt.page, res.Code)
		}
	}
}

// INV console-no-secret-back: no password comes back.
func TestUsers_passwords(t *testing.T) {
	t.Parallel()
	const password = "CANARY correct horse"
	api := fakeapi.New()
	fakeapi.AccessOf("ana", 1)(api)
	refuse := &model.Error{Code: model.CodeInvalid, Field: "/password", Message: "is too common"}
	api.Set("POST /accounts/1/accounts/acme/users", refuse).Set("PUT /accounts/1/accounts/acme/users/ana", refuse)
	c := consoletest.New(t, api)
	for path, form := range map[string]url.Values{
		"/new-user":           {"username": {"bo"}, "password": {password}, "scopes": {"events:read"}},
		"/users/ana/password": {"password": {password}, "again": {password}},
	} {
		res := consoletest.Post(t, c, path, form)
		if body := res.Body.String(); res.Code != http.StatusUnprocessableEntity || strings.Contains(body, "CANARY") || !strings.Contains(body, `id="f-password-error"`) {
			t.Errorf("%s: %d\n%s", path, res.Code, body)
		}
	}
	if res := consoletest.Post(t, c, "/users/ana/password", url.Values{"password": {password}, "again": {"other"}}); !strings.Contains(res.Body.String(), `id="f-again-error"`) {
		t.Errorf("two passwords that differ are taken: %d", res.Code)
	}
	api.Set("PUT /accounts/1/accounts/acme/users/ana", fakeapi.UserOf("ana"))
	consoletest.WantRedirect(t, consoletest.Post(t, c, "/users/ana/password", url.Values{"password": {password}, "again": {password}}), web.Prefix+"/users/ana")
	consoletest.WantRedirect(t, consoletest.Post(t, c, "/users/ana/edit", url.Values{"scopes": {"events:read", "audit:read"}, "disabled": {"true"}}), web.Prefix+"/users/ana")
	calls := api.Seen("PUT /accounts/1/accounts/acme/users/ana")
	if got, want := calls[len(calls)-1].Body, `{"scopes":["events:read","audit:read"],"disabled":true}`; got != want {
		t.Errorf("the edit sends %s, want %s", got, want)
	}
}

func TestAccounts_createAndEdit(t *testing.T) {
	t.Parallel()
	api := fakeapi.New().Set("POST /accounts/1/accounts", client.Account{AccountID: "new"}).Set("PUT /accounts/1/accounts/acme", client.Account{AccountID: "acme"})
	fakeapi.AccessOf("Acme", 1)(api)
	c := consoletest.New(t, api)
	consoletest.WantRedirect(t, consoletest.Post(t, c, "/new-account", url.Values{"accountId": {"new"}, "name": {"New"}}), web.Prefix+"/accounts/new")
	consoletest.WantRedirect(t, consoletest.Post(t, c, "/accounts/acme/edit", url.Values{"name": {""}, "disabled": {"true"}}), web.Prefix+"/accounts/acme")
	if diff := cmp.Diff(map[string]any{"name": nil, "disabled": true}, fakeapi.BodyOf(t, api, "PUT /accounts")); diff != "" {
		t.Error(diff)
	}
	api.Set("POST /accounts/1/accounts", &model.Error{Code: model.CodeExists, Field: "/accountId", Message: "is taken"})
	if res := consoletest.Post(t, c, "/new-account", url.Values{"accountId": {"new"}}); res.Code != http.StatusConflict || !strings.Contains(res.Body.String(), `id="f-accountId-error"`) {
		t.Errorf("an id that is taken is answered %d", res.Code)
	}
}

// The lists of another account stay with it.
func TestAccess_otherAccount(t *testing.T) {
	t.Parallel()
	api := fakeapi.New().Set(fakeapi.AccountsRoute+"/other/keys", fakeapi.Paged([]client.Key{fakeapi.KeyOf("k7", "theirs")})).Set(fakeapi.AccountsRoute+"/other/users", fakeapi.Paged([]client.User{fakeapi.UserOf("bo")})).Set(fakeapi.AccountsRoute+"/other/audit", fakeapi.Paged([]client.AuditRecord{{Action: "key.create", Actor: "system"}}))
	c := consoletest.New(t, api)
	for path, want := range map[string]string{
		"/keys?account=other": `href="/console/keys/k7?account=other"`, "/users?account=other": `href="/console/users/bo?account=other"`, "/audit?account=other": `href="/console/accounts/other?account=other"`,
	} {
		if body := consoletest.Get(t, c, path).Body.String(); !strings.Contains(body, want) {
			t.Errorf("%s lacks %s", path, want)
		}
	}
}
