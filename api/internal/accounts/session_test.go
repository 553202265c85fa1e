package accounts_test

import (
	"encoding/json"
	"maps"
	"slices"
	"strings"
	"testing"
	"time"

	"example.com/belfry/api/client"
	"example.com/belfry/api/internal/accounts"
	"example.com/belfry/api/internal/apitest"
	"example.com/belfry/api/internal/rest"
	"example.com/belfry/fsm/model"
)

// A session opens what its user may do, on every node, until its time is over.
func TestSession_useAndExpiry(t *testing.T) {
	t.Parallel()
	h := apitest.UserHarness(t)
	token := apitest.SignIn(t, h, "ana")
	for _, n := range []*apitest.Harness{h, h.Node(t)} {
		n.With(t, token, 200)
		apitest.Scenario{Method: "POST", URL: apitest.Profiles, Body: `{"profileId":"p",` + apitest.Hook + `}`, Header: map[string]string{"Authorization": token}, Status: 403}.On(t, n)
	}
	h.With(t, "Bearer "+strings.TrimPrefix(token, "IBSSO "), 401)
	h.Advance(time.Hour - time.Second)
	h.With(t, token, 200)
	h.Advance(time.Second)
	h.With(t, token, 401)
}

// DELETE ends the token it came with, on every node and for ever, and no other.
func TestSession_end(t *testing.T) {
	t.Parallel()
	h := apitest.UserHarness(t)
	other := h.Node(t)
	token, kept := apitest.SignIn(t, h, "ana"), apitest.SignIn(t, other, "ana")
	bearer := "Bearer " + h.Bearer(t, apitest.TokenForm())
	end := func(n *apitest.Harness, authorization string, status int) string {
		t.Helper()
		return apitest.Scenario{Method: "DELETE", URL: apitest.SessionPath, Header: map[string]string{"Authorization": authorization}, Status: status}.On(t, n)
	}
	for _, a := range []string{token, bearer} {
		end(other, a, 204)
		for _, n := range []*apitest.Harness{h, other} {
			n.With(t, a, 401)
			end(n, a, 401)
		}
	}
	h.With(t, kept, 200)
	h.With(t, "App "+apitest.KeyManage, 200)
	acme, err := h.Config.ListAudit(apitest.Acme, 0, 2)
	if err != nil || len(acme.Items) != 2 || acme.Items[1].Action != "token.revoke" || acme.Items[1].Actor != "user:ana" {
		t.Errorf("the audit log has %+v, %v", acme.Items, err)
	}
	for _, a := range []string{"App " + apitest.KeyManage, apitest.BasicOf("ana", apitest.Password)} {
		if p, _ := apitest.RefusalOf(t, end(h, a, 400)); !strings.HasPrefix(p.Detail, "only tokens can be revoked here") {
			t.Errorf("without a token: %+v", p)
		}
	}
	h.Config.Fail = &model.Error{Code: model.CodeUnavailable, Message: "there is no leader right now", RetryAfter: 2}
	end(h, kept, 503)
	h.With(t, kept, 401) // here it has ended
	other.With(t, kept, 200)
	end(h, kept, 503)
	h.Config.Fail = nil
	end(h, kept, 204)
	other.With(t, kept, 401)
}

// Every reason for a refusal has the same answer; what is missing is named.
func TestSession_refused(t *testing.T) {
	t.Parallel()
	h := apitest.UserHarness(t)
	h.AddUser(t, model.User{Account: apitest.Acme, Username: "off", Disabled: true})
	h.AddUser(t, model.User{Account: apitest.Other, Username: "of-other"})
	h.Must(t, "PUT", apitest.AccountsPath+"/other", apitest.KeyAdmin, `{"disabled":true}`, 200)
	answers := map[string]bool{}
	for _, in := range [][2]string{
		{"ana", "wrong-" + apitest.Canary}, {"nobody", apitest.Password}, {"off", apitest.Password}, {"of-other", apitest.Password}, {"ana", strings.Repeat("x", rest.MaxPassword+1)}, {strings.Repeat("x", rest.MaxUsername+1), apitest.Password},
	} {
		body := string(apitest.Must(json.Marshal(map[string]string{"username": in[0], "password": in[1]})))
		answers[apitest.WithoutID(t, h.Must(t, "POST", apitest.SessionPath, "", body, 401))] = true
	}
	if len(answers) != 1 {
		t.Errorf("the reasons can be told apart: %v", slices.Collect(maps.Keys(answers)))
	}
	for body, field := range map[string]string{
		`{"username":"ana"}`: "/password", `{"password":"x"}`: "/username", `{"username":"ana","password":"x","remember":true}`: "/remember",
		`{"username":7,"password":"x"}`: "/username",
	} {
		if _, at := apitest.RefusalOf(t, h.Must(t, "POST", apitest.SessionPath, "", body, 400)); len(at) != 1 || at[field] == "" {
			t.Errorf("%s names %v, want %s", body, at, field)
		}
	}
	for _, body := range []string{`{"username":"","password":"x"}`, `{"username":"ana","password":""}`} {
		h.Must(t, "POST", apitest.SessionPath, "", body, 400)
	}
	if strings.Contains(h.Log.String(), apitest.Canary) {
		t.Error("a password is in the log")
	}
}

// What becomes of a user counts for their sessions at once.
func TestSession_followsItsUser(t *testing.T) {
	t.Parallel()
	const ana = apitest.AccountsPath + "/acme/users/ana"
	for name, tt := range map[string]struct {
		method, url, body string
		status            int
		anew              bool
		then              int
	}{
		"disabled":         {"PUT", ana, `{"disabled":true}`, 200, false, 401},
		"scopes taken":     {"PUT", ana, `{"scopes":null}`, 200, false, 401},
		"new password":     {"PUT", ana, `{"password":"another-` + apitest.Password + `"}`, 200, false, 401},
		"account disabled": {"PUT", apitest.AccountsPath + "/acme", `{"disabled":true}`, 200, false, 401},
		"deleted":          {"DELETE", ana, "", 204, false, 401},
		"made anew":        {"DELETE", ana, "", 204, true, 401},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			h := apitest.UserHarness(t)
			token := apitest.SignIn(t, h, "ana")
			h.Must(t, tt.method, tt.url, apitest.KeyAdmin, tt.body, tt.status)
			if tt.anew {
				h.AddUser(t, model.User{Account: apitest.Acme, Username: "ana", Scopes: model.AllScopes()})
			}
			h.With(t, token, tt.then)
		})
	}
}

// The longest name there can be signs in both ways, whatever its bytes.
func TestSession_longestName(t *testing.T) {
	t.Parallel()
	h := apitest.New(t)
	name := strings.Repeat("𝛼", model.MaxTextLength) // four bytes each
	body := string(apitest.Must(json.Marshal(map[string]any{"username": name, "password": apitest.Password, "scopes": []string{"subscriptions:read"}})))
	h.Must(t, "POST", apitest.AccountsPath+"/acme/users", apitest.KeyAdmin, body, 201)
	h.With(t, apitest.SignIn(t, h, name), 200)
	h.With(t, apitest.BasicOf(name, apitest.Password), 200)
	h.With(t, apitest.BasicOf(name+"x", apitest.Password), 401)
}

// A token in use is renewed until the session has lasted for its limit, on any
// node; the one before goes on until its own end. INV api-session-renewal.
func TestSession_renewal(t *testing.T) {
	t.Parallel()
	h := apitest.UserHarness(t)
	other := h.Node(t)
	renew := func(n *apitest.Harness, authorization string, status int) (accounts.RenewedOut, string) {
		t.Helper()
		var out accounts.RenewedOut
		body := apitest.Scenario{Method: "POST", URL: apitest.SessionPath + "/renewal", Header: map[string]string{"Authorization": authorization}, Status: status}.On(t, n)
		if status == 200 {
			if err := json.Unmarshal([]byte(body), &out); err != nil {
				t.Fatal(err)
			}
		}
		return out, body
	}
	begun := h.Options.Now()
	for scheme, first := range map[string]string{"IBSSO": strings.TrimPrefix(apitest.SignIn(t, h, "ana"), "IBSSO "), "Bearer": h.Bearer(t, apitest.TokenForm())} {
		h.Now.Store(begun.UnixNano())
		end := begun.Add(12 * time.Hour)
		h.Advance(59 * time.Minute)
		second, _ := renew(other, scheme+" "+first, 200)
		if !second.TokenExpiresAt.Equal(begun.Add(119*time.Minute).Truncate(time.Second)) || !second.SessionEndsAt.Equal(end.Truncate(time.Second)) {
			t.Errorf("%s: %+v, begun %v", scheme, second, begun)
		}
		h.With(t, scheme+" "+first, 200)
		h.Advance(time.Minute)
		h.With(t, scheme+" "+first, 401)
		renew(h, scheme+" "+first, 401)
		third := second
		for range 21 { // until half an hour before the end
			h.Advance(30 * time.Minute)
			third, _ = renew(h, scheme+" "+third.Token, 200)
		}
		if !third.TokenExpiresAt.Equal(third.SessionEndsAt) || !third.SessionEndsAt.Equal(second.SessionEndsAt) {
			t.Errorf("%s: beyond the limit: %+v", scheme, third)
		}
		h.Advance(30*time.Minute - time.Second)
		last, _ := renew(h, scheme+" "+third.Token, 200)
		if !last.TokenExpiresAt.Equal(third.SessionEndsAt) {
			t.Errorf("%s: a second before its end: %+v", scheme, last)
		}
		h.Advance(time.Second)
		for _, token := range []string{third.Token, last.Token} {
			h.With(t, scheme+" "+token, 401)
			renew(h, scheme+" "+token, 401)
		}
	}
	for _, a := range []string{"App " + apitest.KeyManage, apitest.BasicOf("ana", apitest.Password)} {
		if _, body := renew(h, a, 400); !strings.Contains(body, "only tokens can be renewed") {
			t.Errorf("without a token: %s", body)
		}
	}
}

// The end of a session ends every token of it, those of other nodes included,
// as long as there can be any.
func TestSession_renewalAndEnd(t *testing.T) {
	t.Parallel()
	h := apitest.UserHarness(t)
	first := apitest.SignIn(t, h, "ana")
	apitest.Scenario{Method: "POST", URL: apitest.SessionPath + "/renewal", Header: map[string]string{"Authorization": first}, Body: `{"for":"ever"}`, Status: 400}.On(t, h)
	var second accounts.RenewedOut
	body := apitest.Scenario{Method: "POST", URL: apitest.SessionPath + "/renewal", Header: map[string]string{"Authorization": first}, Body: "{}", Status: 200}.On(t, h)
	if err := json.Unmarshal([]byte(body), &second); err != nil {
		t.Fatal(err)
	}
	who := withBody(t, h, "IBSSO "+second.Token)
	if who.SessionEndsAt.IsZero() || !who.SessionEndsAt.Equal(second.SessionEndsAt) || !who.TokenExpiresAt.Equal(second.TokenExpiresAt) {
		t.Errorf("the session shows %+v, the renewal %+v", who, second)
	}
	apitest.Scenario{Method: "DELETE", URL: apitest.SessionPath, Header: map[string]string{"Authorization": first}, Status: 204}.On(t, h)
	for _, a := range []string{first, "IBSSO " + second.Token} {
		h.With(t, a, 401)
		apitest.Scenario{Method: "POST", URL: apitest.SessionPath + "/renewal", Header: map[string]string{"Authorization": a}, Status: 401}.On(t, h)
	}
	cl, ok := h.Router.Tokens.Parse(second.Token)
	if until := h.Config.Revoked[cl.ID]; !ok || !until.Equal(second.SessionEndsAt) {
		t.Errorf("it is remembered until %v, the session could last until %v", until, second.SessionEndsAt)
	}
}

// withBody asks who the credentials are.
func withBody(t *testing.T, h *apitest.Harness, authorization string) (out client.Caller) {
	t.Helper()
	body := apitest.Scenario{Method: "GET", URL: apitest.SessionPath, Header: map[string]string{"Authorization": authorization}, Status: 200}.On(t, h)
	if err := json.Unmarshal([]byte(body), &out); err != nil {
		t.Fatal(err)
	}
	return out
}
