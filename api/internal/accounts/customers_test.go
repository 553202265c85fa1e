package accounts_test

import (
	"context"
	"encoding/json"
	"net/http"
	"slices"
	"strings"
	"testing"
	"time"

	"example.com/belfry/api"
	"example.com/belfry/api/internal/accounts"
	"example.com/belfry/api/internal/apitest"
	"example.com/belfry/api/internal/rest"
	"example.com/belfry/fsm/model"
)

const (
	keyCustomers = "customers-key-of-the-platform" // account default, only admin:customers
	keyBackend   = "backend-key-of-the-platform"   // the same, and posts events for all accounts

	fullDefault = `"scopes":["subscriptions:manage","events:read","events:test","signing:reveal","events:resend"]`
)

// linksOfAccounts refuses links into missing and disabled accounts, as the state machine does.
type linksOfAccounts struct {
	apitest.FakePortal
	reader rest.ConfigReader
}

func (f linksOfAccounts) CreatePortalLink(ctx context.Context, by model.Actor, l model.PortalLink) error {
	switch a, err := f.reader.Account(l.Account); {
	case err != nil:
		return err
	case a.Disabled:
		return model.Errorf(model.CodeConflict, "the account is disabled")
	}
	l.CreatedBy = by.Name
	return f.FakePortal.CreatePortalLink(ctx, by, l)
}

func customersHarness(t *testing.T) *apitest.Harness {
	t.Helper()
	h := apitest.New(t, func(o *api.Options) {
		o.PortalLinks = linksOfAccounts{apitest.SamplePortal(), o.Reader}
		new(apitest.AuditTrail).Use(o)
	})
	h.AddKey(t, keyCustomers, model.Key{Account: model.DefaultAccount, Scopes: []model.Scope{model.ScopeAdminCustomers}})
	h.AddKey(t, keyBackend, model.Key{Account: model.DefaultAccount, Scopes: []model.Scope{model.ScopeAdminCustomers, model.ScopeEventsWrite, model.ScopeAdminEvents}})
	return h
}

func linksOf(account string) string { return apitest.AccountsPath + "/" + account + "/portal-links" }

// INV api-customers-confined: however the key or its token names acme, every route but those of
// links and the catalogue refuses it. Without a name, it can only create accounts.
func TestCustomers_confined(t *testing.T) {
	t.Parallel()
	h, all := apitest.SampleHarness(t), apitest.Samples()
	h.AddKey(t, keyCustomers, model.Key{Account: model.DefaultAccount, Scopes: []model.Scope{model.ScopeAdminCustomers}})
	before := h.Config.OwnedByAcme()
	for _, r := range h.Router.Routes() {
		name := r.Method + " " + r.Path
		if r.Scope == rest.ScopePublic || r.EndsSession || strings.HasPrefix(r.Path, apitest.PortalLinksPath) || r.Method == http.MethodGet && strings.HasPrefix(r.Path, "/catalogue/1/") {
			continue
		}
		for _, auth := range []string{"App " + keyCustomers, h.Authorization(t, apitest.Sample{Token: true}, keyCustomers)} {
			switched := map[string]string{"Authorization": auth, apitest.HeaderAccount: apitest.Acme}
			apitest.WantRefusal(t, name+" with the header", h.Do(t, apitest.Scenario{Method: r.Method, URL: all[name].URL, Body: all[name].Body, Header: switched}), 403)
			res := h.Send(t, &r, all[name], auth, "")
			switch {
			case r.Scope == rest.ScopeCaller && r.Account == apitest.ByPath:
				apitest.WantRefusal(t, name, res, 404)
			case r.Scope != rest.ScopeCaller && name != "POST "+apitest.AccountsPath:
				apitest.WantRefusal(t, name, res, 403)
			}
		}
	}
	if after := h.Config.OwnedByAcme(); after != before {
		t.Errorf("acme was %s and is %s", before, after)
	}
	apitest.Scenario{Method: http.MethodGet, URL: apitest.SearchPath + "?q=acme", Key: keyCustomers, Status: 200, Has: []string{`"objects":[]`}}.On(t, h)
}

func TestCustomers_createAccount(t *testing.T) {
	t.Parallel()
	h := customersHarness(t)
	for _, field := range []string{`"disabled":true`, `"payloadRetentionSeconds":0`, `"routing":"ALL"`} {
		pointer := "/" + strings.Split(field, `"`)[1]
		apitest.Scenario{Method: http.MethodPost, URL: apitest.AccountsPath, Key: keyCustomers, Body: `{"accountId":"new",` + field + `}`, Status: 403, Has: []string{pointer}}.On(t, h)
	}
	h.Must(t, http.MethodPost, apitest.AccountsPath, keyCustomers, `{"accountId":"new","name":"New Ltd","disabled":false}`, 201)
	h.Must(t, http.MethodPost, apitest.AccountsPath, keyCustomers, `{"accountId":"default"}`, 409)
}

// INV api-customers-confined.
func TestCustomers_links(t *testing.T) {
	t.Parallel()
	const staff, bound, manager = "customers-key-of-another-account", "customers-key-with-limits", "customers-key-that-manages"
	h := customersHarness(t)
	only := []model.Scope{model.ScopeAdminCustomers}
	h.AddKey(t, staff, model.Key{Account: apitest.Other, Scopes: only})
	h.AddKey(t, bound, model.Key{Account: model.DefaultAccount, Scopes: only, CIDRs: apitest.MustPrefixes("192.0.2.0/24"), ExpiresAt: h.Options.Now().Add(time.Minute)})
	h.AddKey(t, manager, model.Key{Account: apitest.Other, Scopes: append(only, model.ScopeAccountsManage, model.ScopeAuditRead)})
	for _, tt := range []struct {
		key, account, body string
		status             int
		has                string
	}{
		{keyCustomers, apitest.Acme, `{}`, 201, fullDefault},
		{keyBackend, apitest.Acme, `{}`, 201, fullDefault},
		{bound, apitest.Acme, `{}`, 201, fullDefault},
		{staff, apitest.Acme, `{}`, 201, fullDefault},
		{keyCustomers, "nobody", `{}`, 404, "no such account"},
		{keyCustomers, "default", `{}`, 403, "a customer's account"},
		{keyBackend, "default", `{"scopes":["events:write"],"createAccount":true}`, 403, "a customer's account"},
		{staff, "default", `{}`, 403, "a customer's account"},
		{staff, apitest.Other, `{}`, 403, "a customer's account"},
		{manager, "default", `{}`, 403, "a customer's account"},
		// In its own account, only what a key holds counts.
		{manager, apitest.Other, `{}`, 403, "/scopes"},
		{manager, apitest.Other, `{"scopes":["audit:read"]}`, 201, "linkId"},
		{manager, apitest.Acme, `{"scopes":["audit:read"]}`, 403, "default scopes"},
		{apitest.KeyAdmin, "default", `{}`, 201, fullDefault},
	} {
		apitest.Scenario{Method: http.MethodPost, URL: linksOf(tt.account), Key: tt.key, Body: tt.body, Status: tt.status, Has: []string{tt.has}}.On(t, h)
	}
	beyond := []model.Scope{model.ScopeSecurityReveal, model.ScopeEventsWrite, model.ScopeAuditRead}
	for _, s := range model.AllScopes() {
		want := 201
		if slices.Contains(beyond, s) {
			want = 403
		} else if !slices.Contains(model.PortalScopes(), s) {
			want = 400
		}
		h.Must(t, http.MethodPost, apitest.AcmeLinks, keyBackend, `{"scopes":["`+string(s)+`"]}`, want)
	}
	h.Must(t, http.MethodDelete, linksOf("default")+"/"+apitest.SampleLinkID, keyCustomers, "", 403)
	h.Must(t, http.MethodDelete, linksOf("nobody")+"/"+apitest.SampleLinkID, keyCustomers, "", 404)
	h.Must(t, http.MethodDelete, apitest.AcmeLinks+"/"+apitest.SampleLinkID, keyCustomers, "", 204)
}

func TestCustomers_linkCreatesAccount(t *testing.T) {
	t.Parallel()
	const create = `{"createAccount":true}`
	h := customersHarness(t)
	h.Must(t, http.MethodPut, apitest.AccountsPath+"/other", apitest.KeyAdmin, `{"disabled":true}`, 200)
	for _, tt := range []struct {
		key, account, body string
		status             int
		has                string
		exists             bool
	}{
		{keyCustomers, "new", `{"createAccount":false}`, 404, "no such account", false},
		{apitest.KeyFull, "new", create, 404, "no such account", false},
		{keyCustomers, "new", `{"createAccount":true,"scopes":["audit:read"]}`, 403, "/scopes/0", false},
		{keyCustomers, "new", `{"createAccount":true,"returnUrl":"/"}`, 400, "/returnUrl", false},
		{keyCustomers, "new", `{"createAccount":true,"profileId":"p"}`, 400, "/profileId", false},
		{keyCustomers, "a@b", create, 400, "accountId", false},
		{keyCustomers, "new", create, 201, fullDefault, true},
		{keyCustomers, "new", create, 201, fullDefault, true},
		{apitest.KeyAdmin, "next", create, 201, fullDefault, true},
		{keyCustomers, apitest.Other, create, 409, "disabled", true},
	} {
		apitest.Scenario{Method: http.MethodPost, URL: linksOf(tt.account), Key: tt.key, Body: tt.body, Status: tt.status, Has: []string{tt.has}}.On(t, h)
		if _, err := h.Config.Account(tt.account); (err == nil) != tt.exists {
			t.Errorf("after %s, the account %s exists: %t", tt.body, tt.account, !tt.exists)
		}
	}
	apitest.Scenario{Method: http.MethodGet, URL: apitest.AccountsPath + "/other", Key: apitest.KeyAdmin, Status: 200, Has: []string{`"disabled":true`}}.On(t, h)
}

// One customer's portal does not use up the rate of the platform's key.
func TestCustomers_sessionHasOwnRate(t *testing.T) {
	t.Parallel()
	const slow = "customers-key-with-a-rate"
	h := customersHarness(t)
	h.AddKey(t, slow, model.Key{Account: model.DefaultAccount, Scopes: []model.Scope{model.ScopeAdminCustomers}, RequestRate: 1})
	var l accounts.PortalLinkOut
	if err := json.Unmarshal([]byte(h.Must(t, http.MethodPost, apitest.AcmeLinks, slow, `{}`, 201)), &l); err != nil {
		t.Fatal(err)
	}
	_, token, _ := strings.Cut(l.URL, "token=")
	auth := map[string]string{"Authorization": h.OpenPortal(t, token)}
	for range 20 {
		apitest.Scenario{Method: http.MethodGet, URL: apitest.SessionPath, Header: auth, Status: 200}.On(t, h)
	}
}

// Whoever may name another account can read the catalogue with that name.
func TestCatalogue_inAnotherAccount(t *testing.T) {
	t.Parallel()
	h := customersHarness(t)
	h.AddKey(t, apitest.KeyEvents, model.Key{Account: model.DefaultAccount, Scopes: []model.Scope{model.ScopeAdminEvents}})
	for _, url := range []string{apitest.ChannelsPath, apitest.ChannelsPath + "/SMS", apitest.DefaultsPath} {
		for key, status := range map[string]int{apitest.KeyEvents: 200, keyCustomers: 200, apitest.KeyFull: 403} {
			apitest.Scenario{Method: http.MethodGet, URL: url, Key: key, Header: apitest.InAccount(apitest.Other), Status: status}.On(t, h)
		}
	}
}
