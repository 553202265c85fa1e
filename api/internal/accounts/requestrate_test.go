package accounts_test

import (
	"encoding/json"
	"strings"
	"testing"
	"time"

	"example.com/belfry/api"
	"example.com/belfry/api/internal/accounts"
	"example.com/belfry/api/internal/apitest"
	"example.com/belfry/fsm/model"
)

// rateHarness has the default rate 10, and keys of acme that manage it: "held" to 5, "usual", "fast"
// with 500, and "lowered" from 5 to 3.
func rateHarness(t *testing.T) (h *apitest.Harness, key, path func(name string) string) {
	t.Helper()
	h = apitest.New(t, apitest.WithPortal, func(o *api.Options) { o.Limits.KeyRequests = 10 })
	key = func(name string) string { return name + "-key-of-the-rate-tests" }
	for name, k := range map[string]model.Key{"held": {RequestRate: 5}, "usual": {}, "fast": {RequestRate: 500}, "lowered": {RequestRate: 3, GrantedRate: new(5)}} {
		k.Account, k.Scopes = apitest.Acme, append(model.DefaultPortalScopes(), model.ScopeAccountsManage)
		h.AddKey(t, key(name), k)
	}
	return h, key, func(name string) string {
		id, _ := api.HashKey(key(name))
		return apitest.AccountsPath + "/acme/keys/" + id
	}
}

// INV api-rate-granted.
func TestRequestRate_granted(t *testing.T) {
	t.Parallel()
	for _, tt := range []struct {
		by, of, rate string // of "": a new key
		status       int
		has          string
	}{
		{"held", "held", "6", 403, "between 1 and 5"},
		{"held", "held", "0", 403, "admin:accounts"},
		{"held", "held", "null", 403, "/requestRate"},
		{"held", "held", "5", 200, ""},
		{"held", "held", "4", 200, ""},
		{"usual", "held", "6", 403, ""},
		{"fast", "held", "6", 403, ""},
		{"lowered", "lowered", "5", 200, ""},
		{"lowered", "lowered", "6", 403, ""},
		{"usual", "usual", "10", 200, ""},
		{"usual", "usual", "11", 403, "between 1 and 10"},
		{"usual", "fast", "500", 200, ""},
		{"usual", "fast", "499", 200, ""},
		{"usual", "fast", "null", 200, ""},
		{"fast", "fast", "501", 403, ""},
		{"held", "", "0", 201, `"requestRate":5`},
		{"held", "", "5", 201, ""},
		{"held", "", "6", 403, ""},
		{"usual", "", "10", 201, ""},
		{"usual", "", "11", 403, ""},
		{"fast", "", "11", 403, ""},
	} {
		h, key, path := rateHarness(t)
		sc := apitest.Scenario{Method: "PUT", URL: path(tt.of), Key: key(tt.by), Body: `{"scopes":[],"requestRate":` + tt.rate + `}`, Status: tt.status, Has: []string{tt.has}}
		if tt.of == "" {
			sc.Method, sc.URL = "POST", apitest.AccountsPath+"/acme/keys"
		}
		t.Logf("%s gives %q the rate %s", tt.by, tt.of, tt.rate)
		sc.On(t, h)
	}
}

// passed counts how many requests with an Authorization header are let through at one instant.
func passed(t *testing.T, h *apitest.Harness, authorization string) (n int) {
	t.Helper()
	for n < 1000 && h.Do(t, apitest.Scenario{Method: "GET", URL: apitest.SessionPath, Header: map[string]string{"Authorization": authorization}}).Code == 200 {
		n++
	}
	return n
}

// The operator's rate holds whatever is stored beside it, and however often that changes.
func TestRequestRate_inForce(t *testing.T) {
	t.Parallel()
	h, key, path := rateHarness(t)
	h.AddKey(t, key("earlier"), model.Key{Account: apitest.Acme, RequestRate: 900, GrantedRate: new(0)}) // when the default was higher
	h.AddUser(t, model.User{Account: apitest.Acme, Username: "ana", GrantedRate: 5})
	for authorization, want := range map[string]int{"App " + key("earlier"): 10, "App " + key("lowered"): 3, apitest.SignIn(t, h, "ana"): 5} {
		if got := passed(t, h, authorization); got != want {
			t.Errorf("%s: %d requests passed, want %d", authorization, got, want)
		}
	}
	h.Advance(time.Second)
	n := 0
	for _, rate := range []string{"4", "5", "3", "5"} {
		h.Must(t, "PUT", path("lowered"), key("usual"), `{"requestRate":`+rate+`}`, 200)
		n += passed(t, h, "App "+key("lowered"))
	}
	if n != 5 {
		t.Errorf("%d requests passed at one instant while the rate was changed, want 5", n)
	}
}

// Portal sessions share the rate of a customer's key, but not that of the operator's.
func TestRequestRate_portal(t *testing.T) {
	t.Parallel()
	h, key, _ := rateHarness(t)
	h.AddKey(t, key("operator"), model.Key{Account: model.DefaultAccount, Scopes: []model.Scope{model.ScopeAdminAccounts}, RequestRate: 5})
	links, _ := h.Options.PortalLinks.(apitest.FakePortal)
	for name, want := range map[string]int{"held": 5, "usual": 20, "operator": 20} {
		var sessions []string
		for range 2 {
			var out accounts.PortalLinkOut
			if err := json.Unmarshal([]byte(h.Must(t, "POST", apitest.AcmeLinks, key(name), `{}`, 201)), &out); err != nil {
				t.Fatal(err)
			}
			l := links[out.LinkID]
			id, _ := api.HashKey(key(name))
			l.CreatedBy = "key:" + id
			links[out.LinkID] = l
			_, token, _ := strings.Cut(out.URL, "token=")
			sessions = append(sessions, h.OpenPortal(t, token))
		}
		h.Advance(time.Second)
		if got := passed(t, h, sessions[0]) + passed(t, h, sessions[1]); got != want {
			t.Errorf("two sessions of %s: %d requests passed, want %d", name, got, want)
		}
	}
}
