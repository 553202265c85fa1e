package accounts_test

import (
	"encoding/json"
	"maps"
	"net/url"
	"strings"
	"testing"
	"time"

	"example.com/belfry/api/internal/accounts"
	"example.com/belfry/api/internal/apitest"
	"example.com/belfry/api/internal/credential"
	"example.com/belfry/fsm/model"
)

// A user from making to end: the password is never shown and a new one ends
// the old one at once, even one that is still remembered as right.
func TestUser_life(t *testing.T) {
	t.Parallel()
	h := apitest.New(t)
	const name = "ana/müller@acme.example"
	escaped := apitest.AcmeUsers + "/" + url.PathEscape(name)
	body := apitest.Scenario{
		Method: "POST", URL: apitest.AcmeUsers, Key: apitest.KeyFull, Body: `{"username":"` + name + `","password":"` + apitest.Password + `","scopes":["subscriptions:read"]}`, Status: 201,
		Headers: map[string]string{"Location": escaped},
	}.On(t, h)
	want := `{"username":"` + name + `","accountId":"acme","scopes":["subscriptions:read"],"disabled":false,"createdAt":"2026-11-23T10:00:00Z","updatedAt":"2026-11-23T10:00:00Z"}`
	if body != want {
		t.Errorf("made: %s", body)
	}
	if got := h.Must(t, "GET", escaped, apitest.KeyFull, "", 200); got != want {
		t.Errorf("shown: %s", got)
	}
	h.With(t, apitest.BasicOf(name, apitest.Password), 200)
	h.Must(t, "PUT", escaped, apitest.KeyFull, `{"password":"another-`+apitest.Password+`"}`, 200)
	h.With(t, apitest.BasicOf(name, apitest.Password), 401)
	h.With(t, apitest.BasicOf(name, "another-"+apitest.Password), 200)
	h.Must(t, "PUT", escaped, apitest.KeyFull, `{"scopes":["events:read"]}`, 200)
	h.With(t, apitest.BasicOf(name, "another-"+apitest.Password), 403)
	h.Must(t, "PUT", escaped, apitest.KeyFull, `{"scopes":["subscriptions:manage"]}`, 200)
	h.Advance(credential.PasswordCacheTTL + time.Second)
	h.With(t, apitest.BasicOf(name, "another-"+apitest.Password), 200)
	h.Must(t, "PUT", escaped, apitest.KeyFull, `{"disabled":true}`, 200)
	h.With(t, apitest.BasicOf(name, "another-"+apitest.Password), 401)
	h.Must(t, "PUT", escaped, apitest.KeyFull, `{"disabled":false}`, 200)
	h.Must(t, "PUT", escaped, apitest.KeyFull, `{}`, 200)
	h.With(t, apitest.BasicOf(name, "another-"+apitest.Password), 200)
	for what, text := range map[string]string{
		"list": h.Must(t, "GET", apitest.AcmeUsers, apitest.KeyFull, "", 200), "audit": h.Must(t, "GET", apitest.AccountsPath+"/acme/audit", apitest.KeyFull, "", 200), "log": h.Log.String(),
	} {
		if strings.Contains(text, apitest.Canary) || strings.Contains(text, "argon2id") {
			t.Errorf("%s shows the password or its hash: %s", what, text)
		}
	}
	h.Must(t, "DELETE", escaped, apitest.KeyFull, "", 204)
	h.With(t, apitest.BasicOf(name, "another-"+apitest.Password), 401)
	for _, method := range []string{"GET", "PUT", "DELETE"} {
		h.Must(t, method, escaped, apitest.KeyFull, `{}`, 404)
	}
}

// Names and passwords, at their limits and one beyond.
func TestUser_limits(t *testing.T) {
	t.Parallel()
	h := apitest.New(t)
	text := func(n int) string { return strings.Repeat("ü", n-1) + "é" }
	h.Must(t, "POST", apitest.AcmeUsers, apitest.KeyFull, `{"username":"`+text(model.MaxTextLength)+`","password":"`+text(accounts.MaxPasswordLength)+`","scopes":[]}`, 201)
	h.Must(t, "POST", apitest.AcmeUsers, apitest.KeyFull, `{"username":"u","password":"`+text(accounts.MinPasswordLength)+`","scopes":[]}`, 201)
	h.With(t, apitest.BasicOf("u", text(accounts.MinPasswordLength)), 403)
	h.With(t, apitest.BasicOf(text(model.MaxTextLength), text(accounts.MaxPasswordLength)), 403)
	good := map[string]any{"username": "v", "password": apitest.Password, "scopes": []string{}}
	for name, tt := range map[string]struct {
		member string
		value  any
	}{
		"empty name":     {"username", ""},
		"long name":      {"username", text(model.MaxTextLength + 1)},
		"colon":          {"username", "a:b"},
		"dot":            {"username", "."},
		"dots":           {"username", ".."},
		"control":        {"username", "a\nb"},
		"name of null":   {"username", nil},
		"empty password": {"password", ""},
		"short":          {"password", text(accounts.MinPasswordLength - 1)},
		"long":           {"password", text(accounts.MaxPasswordLength + 1)},
		"line end":       {"password", apitest.Password + "\n"},
		"pass of null":   {"password", nil},
		"no scopes":      {"scopes", nil},
		"unknown":        {"role", "root"},
	} {
		in := maps.Clone(good)
		in[tt.member] = tt.value
		body := h.Must(t, "POST", apitest.AcmeUsers, apitest.KeyFull, string(apitest.Must(json.Marshal(in))), 400)
		if _, at := apitest.RefusalOf(t, body); len(at) != 1 || at["/"+tt.member] == "" || strings.Contains(body, apitest.Canary) {
			t.Errorf("%s names %v", name, at)
		}
	}
	for body, field := range map[string]string{
		`{"password":null}`: "/password", `{"password":"short"}`: "/password", `{"username":"w"}`: "/username", `{"scopes":["root"]}`: "/scopes/0", `{"scopes":["events:read","events:read"]}`: "/scopes/1",
	} {
		if _, at := apitest.RefusalOf(t, h.Must(t, "PUT", apitest.AcmeUsers+"/u", apitest.KeyFull, body, 400)); len(at) != 1 || at[field] == "" {
			t.Errorf("PUT %s names %v, want %s", body, at, field)
		}
	}
}

// A name is taken over all accounts, because Basic names none; the answer
// tells nothing of whose it is.
func TestUser_accounts(t *testing.T) {
	t.Parallel()
	h := apitest.UserHarness(t)
	h.AddUser(t, model.User{Account: apitest.Other, Username: "ben"})
	p, _ := apitest.RefusalOf(t, h.Must(t, "POST", apitest.AcmeUsers, apitest.KeyFull, `{"username":"ben","password":"`+apitest.Password+`","scopes":[]}`, 409))
	if p.Code != model.CodeConflict || strings.Contains(p.Detail, apitest.Other) {
		t.Errorf("a name that is taken: %+v", p)
	}
	for _, method := range []string{"GET", "PUT", "DELETE"} {
		for _, u := range []string{apitest.AcmeUsers + "/ben", apitest.AcmeUsers + "/none", apitest.AccountsPath + "/other/users/ben", apitest.AccountsPath + "/other/users/ana"} {
			if p, _ := apitest.RefusalOf(t, h.Must(t, method, u, apitest.KeyFull, `{}`, 404)); strings.Contains(p.Detail, "ben") {
				t.Errorf("%s %s: %s", method, u, p.Detail)
			}
		}
	}
	if body := h.Must(t, "GET", apitest.AcmeUsers, apitest.KeyFull, "", 200); strings.Contains(body, "ben") {
		t.Errorf("acme sees %s", body)
	}
	h.Must(t, "GET", apitest.AccountsPath+"/other/users/ben", apitest.KeyAdmin, "", 200)
	h.Must(t, "DELETE", apitest.AccountsPath+"/other/users/ben", apitest.KeyAdmin, "", 204)
}

// A user whose name another account has cannot be made, and the answer does not say
// that the name exists. The own users and the operator's answers are told as they are.
func TestUser_nameOfAnotherAccount(t *testing.T) {
	t.Parallel()
	h := apitest.New(t)
	h.AddUser(t, model.User{Account: apitest.Other, Username: "theirs"})
	h.AddUser(t, model.User{Account: apitest.Acme, Username: "ours"})
	body := func(name string) string {
		return `{"username":"` + name + `","password":"` + apitest.Canary + `-password","scopes":[]}`
	}
	const users = apitest.AccountsPath + "/acme/users"
	apitest.Scenario{Method: "POST", URL: users, Key: apitest.KeyFull, Body: body("theirs"), Status: 409, Has: []string{`"/username"`, "is not available"}, HasNot: []string{"exist"}}.On(t, h)
	h.Must(t, "POST", users, apitest.KeyFull, body("ours"), 409)
	h.Must(t, "POST", users, apitest.KeyAdmin, body("theirs"), 409)
}
