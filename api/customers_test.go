package api

import (
	"context"
	"encoding/json"
	"net/http"
	"slices"
	"strings"
	"testing"
	"time"

	"example.com/belfry/fsm/model"
)

const (
	keyCustomers = "customers-key-of-the-platform" // account default, only admin:customers
	keyBackend   = "backend-key-of-the-platform"   // the same, and posts events for all accounts

	fullDefault = `"scopes":["subscriptions:manage","events:read","events:test","signing:reveal","events:resend"]`
)

// linksOfAccounts refuses links into missing and disabled accounts, as the state machine does.
type linksOfAccounts struct {
	fakePortal
	reader ConfigReader
}

func (f linksOfAccounts) CreatePortalLink(ctx context.Context, by model.Actor, l model.PortalLink) error {
	switch a, err := f.reader.Account(l.Account); {
	case err != nil:
		return err
	case a.Disabled:
		return model.Errorf(model.CodeConflict, "the account is disabled")
	}
	l.CreatedBy = by.Name
	return f.fakePortal.CreatePortalLink(ctx, by, l)
}

func customersHarness(t *testing.T) *harness {
	t.Helper()
	h := newHarness(t, func(o *Options) {
		o.PortalLinks, o.ReplayAudit = linksOfAccounts{samplePortal(), o.Reader}, &auditTrail{}
	})
	h.addKey(t, keyCustomers, model.Key{Account: model.DefaultAccount, Scopes: []model.Scope{model.ScopeAdminCustomers}})
	h.addKey(t, keyBackend, model.Key{Account: model.DefaultAccount, Scopes: []model.Scope{model.ScopeAdminCustomers, model.ScopeEventsWrite, model.ScopeAdminEvents}})
	return h
}

func linksOf(account string) string { return accountsPath + "/" + account + "/portal-links" }

// INV api-customers-confined: however the key or its token names acme, every route but those of
// links and the catalogue refuses it. Without a name, it can only create accounts.
func TestCustomers_confined(t *testing.T) {
	t.Parallel()
	h, all := sampleHarness(t), samples()
	h.addKey(t, keyCustomers, model.Key{Account: model.DefaultAccount, Scopes: []model.Scope{model.ScopeAdminCustomers}})
	before := h.config.ownedByAcme()
	for _, r := range h.router.Routes() {
		name := r.method + " " + r.path
		if r.scope == scopePublic || r.endsSession || strings.HasPrefix(r.path, portalLinksPath) || r.method == http.MethodGet && strings.HasPrefix(r.path, "/catalogue/1/") {
			continue
		}
		for _, auth := range []string{"App " + keyCustomers, h.authorization(t, sample{token: true}, keyCustomers)} {
			switched := map[string]string{"Authorization": auth, headerAccount: accAcme}
			wantRefusal(t, name+" with the header", h.do(t, scenario{method: r.method, url: all[name].url, body: all[name].body, header: switched}), 403)
			switch res := h.send(t, &r, all[name], auth, ""); {
			case r.scope == scopeCaller && r.account == byPath:
				wantRefusal(t, name, res, 404)
			case r.scope != scopeCaller && name != "POST "+accountsPath:
				wantRefusal(t, name, res, 403)
			}
		}
	}
	if after := h.config.ownedByAcme(); after != before {
		t.Errorf("acme was %s and is %s", before, after)
	}
	scenario{method: http.MethodGet, url: searchPath + "?q=acme", key: keyCustomers, status: 200, has: []string{`"objects":[]`}}.on(t, h)
}

func TestCustomers_createAccount(t *testing.T) {
	t.Parallel()
	h := customersHarness(t)
	for _, field := range []string{`"disabled":true`, `"payloadRetentionSeconds":0`, `"routing":"ALL"`} {
		pointer := "/" + strings.Split(field, `"`)[1]
		scenario{method: http.MethodPost, url: accountsPath, key: keyCustomers, body: `{"accountId":"new",` + field + `}`, status: 403, has: []string{pointer}}.on(t, h)
	}
	h.must(t, http.MethodPost, accountsPath, keyCustomers, `{"accountId":"new","name":"New Ltd","disabled":false}`, 201)
	h.must(t, http.MethodPost, accountsPath, keyCustomers, `{"accountId":"default"}`, 409)
}

// INV api-customers-confined.
func TestCustomers_links(t *testing.T) {
	t.Parallel()
	const staff, bound, manager = "customers-key-of-another-account", "customers-key-with-limits", "customers-key-that-manages"
	h := customersHarness(t)
	only := []model.Scope{model.ScopeAdminCustomers}
	h.addKey(t, staff, model.Key{Account: accOther, Scopes: only})
	h.addKey(t, bound, model.Key{Account: model.DefaultAccount, Scopes: only, CIDRs: mustPrefixes("192.0.2.0/24"), ExpiresAt: h.opts.Now().Add(time.Minute)})
	h.addKey(t, manager, model.Key{Account: accOther, Scopes: append(only, model.ScopeAccountsManage, model.ScopeAuditRead)})
	for _, tt := range []struct {
		key, account, body string
		status             int
		has                string
	}{
		{keyCustomers, accAcme, `{}`, 201, fullDefault},
		{keyBackend, accAcme, `{}`, 201, fullDefault},
		{bound, accAcme, `{}`, 201, fullDefault},
		{staff, accAcme, `{}`, 201, fullDefault},
		{keyCustomers, "nobody", `{}`, 404, "no such account"},
		{keyCustomers, "default", `{}`, 403, "a customer's account"},
		{keyBackend, "default", `{"scopes":["events:write"],"createAccount":true}`, 403, "a customer's account"},
		{staff, "default", `{}`, 403, "a customer's account"},
		{staff, accOther, `{}`, 403, "a customer's account"},
		{manager, "default", `{}`, 403, "a customer's account"},
		// In its own account, only what a key holds counts.
		{manager, accOther, `{}`, 403, "/scopes"},
		{manager, accOther, `{"scopes":["audit:read"]}`, 201, "linkId"},
		{manager, accAcme, `{"scopes":["audit:read"]}`, 403, "default scopes"},
		{keyAdmin, "default", `{}`, 201, fullDefault},
	} {
		scenario{method: http.MethodPost, url: linksOf(tt.account), key: tt.key, body: tt.body, status: tt.status, has: []string{tt.has}}.on(t, h)
	}
	beyond := []model.Scope{model.ScopeSecurityReveal, model.ScopeEventsWrite, model.ScopeAuditRead}
	for _, s := range model.AllScopes() {
		want := 201
		if slices.Contains(beyond, s) {
			want = 403
		} else if !slices.Contains(model.PortalScopes(), s) {
			want = 400
		}
		h.must(t, http.MethodPost, acmeLinks, keyBackend, `{"scopes":["`+string(s)+`"]}`, want)
	}
	h.must(t, http.MethodDelete, linksOf("default")+"/"+sampleLinkID, keyCustomers, "", 403)
	h.must(t, http.MethodDelete, linksOf("nobody")+"/"+sampleLinkID, keyCustomers, "", 404)
	h.must(t, http.MethodDelete, acmeLinks+"/"+sampleLinkID, keyCustomers, "", 204)
}

func TestCustomers_linkCreatesAccount(t *testing.T) {
	t.Parallel()
	const create = `{"createAccount":true}`
	h := customersHarness(t)
	h.must(t, http.MethodPut, accountsPath+"/other", keyAdmin, `{"disabled":true}`, 200)
	for _, tt := range []struct {
		key, account, body string
		status             int
		has                string
		exists             bool
	}{
		{keyCustomers, "new", `{"createAccount":false}`, 404, "no such account", false},
		{keyFull, "new", create, 404, "no such account", false},
		{keyCustomers, "new", `{"createAccount":true,"scopes":["audit:read"]}`, 403, "/scopes/0", false},
		{keyCustomers, "new", `{"createAccount":true,"returnUrl":"/"}`, 400, "/returnUrl", false},
		{keyCustomers, "new", `{"createAccount":true,"profileId":"p"}`, 400, "/profileId", false},
		{keyCustomers, "a@b", create, 400, "accountId", false},
		{keyCustomers, "new", create, 201, fullDefault, true},
		{keyCustomers, "new", create, 201, fullDefault, true},
		{keyAdmin, "next", create, 201, fullDefault, true},
		{keyCustomers, accOther, create, 409, "disabled", true},
	} {
		scenario{method: http.MethodPost, url: linksOf(tt.account), key: tt.key, body: tt.body, status: tt.status, has: []string{tt.has}}.on(t, h)
		if _, err := h.config.Account(tt.account); (err == nil) != tt.exists {
			t.Errorf("after %s, the account %s exists: %t", tt.body, tt.account, !tt.exists)
		}
	}
	scenario{method: http.MethodGet, url: accountsPath + "/other", key: keyAdmin, status: 200, has: []string{`"disabled":true`}}.on(t, h)
}

// One customer's portal does not use up the rate of the platform's key.
func TestCustomers_sessionHasOwnRate(t *testing.T) {
	t.Parallel()
	const slow = "customers-key-with-a-rate"
	h := customersHarness(t)
	h.addKey(t, slow, model.Key{Account: model.DefaultAccount, Scopes: []model.Scope{model.ScopeAdminCustomers}, RequestRate: 1})
	var l portalLinkOut
	if err := json.Unmarshal([]byte(h.must(t, http.MethodPost, acmeLinks, slow, `{}`, 201)), &l); err != nil {
		t.Fatal(err)
	}
	_, token, _ := strings.Cut(l.URL, "token=")
	auth := map[string]string{"Authorization": h.openPortal(t, token)}
	for range 20 {
		scenario{method: http.MethodGet, url: sessionPath, header: auth, status: 200}.on(t, h)
	}
}

// Whoever may name another account can read the catalogue with that name.
func TestCatalogue_inAnotherAccount(t *testing.T) {
	t.Parallel()
	h := customersHarness(t)
	h.addKey(t, keyEvents, model.Key{Account: model.DefaultAccount, Scopes: []model.Scope{model.ScopeAdminEvents}})
	for _, url := range []string{channelsPath, channelsPath + "/SMS", defaultsPath} {
		for key, status := range map[string]int{keyEvents: 200, keyCustomers: 200, keyFull: 403} {
			scenario{method: http.MethodGet, url: url, key: key, header: inAccount(accOther), status: status}.on(t, h)
		}
	}
}
