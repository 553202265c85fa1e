package rest_test

import (
	"fmt"
	"net/http"
	"slices"
	"strings"
	"testing"
	"time"

	"example.com/belfry/api"
	"example.com/belfry/api/internal/apitest"
	"example.com/belfry/api/internal/rest"
	"example.com/belfry/fsm/model"
)

const keySupport = "support-key-of-the-operator" // account default, reads every account

func supportHarness(t *testing.T) (h *apitest.Harness, trail *apitest.AuditTrail, actor string) {
	t.Helper()
	trail = &apitest.AuditTrail{}
	h = apitest.New(t, trail.Use, func(o *api.Options) { o.Archive = &apitest.FakeArchive{} })
	h.AddKey(t, keySupport, model.Key{Account: model.DefaultAccount, Scopes: []model.Scope{model.ScopeAdminAccounts, model.ScopeSubscriptionsRead, model.ScopeEventsRead}})
	id, _ := api.HashKey(keySupport)
	return h, trail, "key:" + id
}

// INV api-switch-keeps-rights.
func TestSwitch(t *testing.T) {
	t.Parallel()
	h, _, _ := supportHarness(t)
	const profile = `{"profileId":"of-acme","webhook":{"notifyUrl":"https://acme.example/"}}`
	h.AddKey(t, apitest.KeyEvents, model.Key{Account: model.DefaultAccount, Scopes: slices.DeleteFunc(model.AllScopes(), func(s model.Scope) bool { return s == model.ScopeAdminAccounts })})
	h.Must(t, "PUT", apitest.AccountsPath+"/other", apitest.KeyAdmin, `{"name":"Other Ltd","disabled":true}`, 200)
	acme, found := apitest.InAccount(apitest.Acme), []string{"of-acme"}
	for _, sc := range []apitest.Scenario{
		{Method: "POST", URL: apitest.Profiles, Key: keySupport, Header: acme, Body: profile, Status: 403},
		{Method: "POST", URL: apitest.Profiles, Key: apitest.KeyAdmin, Header: acme, Body: profile, Status: 201},
		{Method: "GET", URL: apitest.Profiles, Key: apitest.KeyRead, Header: acme, Status: 200, Has: found},
		{Method: "GET", URL: apitest.Profiles, Key: keySupport, Header: acme, Status: 200, Has: found},
		{Method: "GET", URL: apitest.Profiles, Key: keySupport, Status: 200, HasNot: found},
		{Method: "GET", URL: apitest.Profiles, Key: apitest.KeyEvents, Header: acme, Status: 403},
		{Method: "GET", URL: apitest.SessionPath, Key: apitest.KeyFull, Header: apitest.InAccount(apitest.Other), Status: 403},
		{Method: "GET", URL: apitest.SessionPath, Key: apitest.KeyFull, Header: apitest.InAccount("nobody"), Status: 403},
		{Method: "GET", URL: apitest.Profiles, Key: keySupport, Header: apitest.InAccount("nobody"), Status: 400, Has: []string{apitest.HeaderAccount}},
		{Method: "GET", URL: apitest.SessionPath, Key: keySupport, Header: apitest.InAccount(apitest.Other), Status: 200, Has: []string{`"accountId":"other"`, `"accountName":"Other Ltd"`, `"ownAccountId":"default"`}},
		{Method: "GET", URL: apitest.SessionPath, Key: keySupport, Status: 200, HasNot: []string{"ownAccountId", "accountName"}},
		{Method: "POST", URL: apitest.EventsPath, Key: apitest.KeyAdmin, Header: apitest.InAccount(apitest.Other), Body: `{}`, Status: 400, Has: []string{"refers to a disabled account"}},
	} {
		sc.On(t, h)
	}
}

// INV api-switch-keeps-rights: admin:events takes the scopes of events along, and no other. The
// catalogue needs none.
func TestSwitch_eventsOnly(t *testing.T) {
	t.Parallel()
	h, all := apitest.SampleHarness(t), apitest.Samples()
	h.AddKey(t, apitest.KeyEvents, model.Key{Account: model.DefaultAccount, Scopes: slices.DeleteFunc(model.AllScopes(), func(s model.Scope) bool {
		return s == model.ScopeAdminAccounts || s == model.ScopeAdminCustomers || s == model.ScopeEventsWrite || s == model.ScopeEventsConfirm
	})})
	open := []model.Scope{model.ScopeEventsRead, model.ScopeEventsTest, model.ScopeEventsResend, model.ScopeEventsErase}
	for _, r := range h.Router.Routes() {
		if r.Scope == rest.ScopePublic {
			continue
		}
		s := all[r.Method+" "+r.Path]
		res := h.Do(t, apitest.Scenario{Method: r.Method, URL: s.URL, Body: s.Body, Key: apitest.KeyEvents, Header: apitest.InAccount("nobody")})
		want := slices.Contains(open, r.Scope) || r.Path == apitest.SearchPath || strings.HasPrefix(r.Path, apitest.SessionPath) ||
			r.Method == http.MethodGet && strings.HasPrefix(r.Path, "/catalogue/1/")
		if got := res.Code != 403; got != want {
			t.Errorf("%s %s: %d", r.Method, r.Path, res.Code)
		}
	}
	for _, sc := range []apitest.Scenario{
		{Method: "GET", URL: apitest.SessionPath, Header: apitest.InAccount(apitest.Acme), Status: 200, Has: []string{`"accountId":"acme"`, "events:read"}, HasNot: []string{"subscriptions:", "audit:", "admin:cluster"}},
		{Method: "GET", URL: apitest.EventsPath + "/e1", Header: apitest.InAccount(apitest.Acme), Status: 200, Has: []string{"acme.example"}},
		{Method: "GET", URL: apitest.SearchPath + "?q=x&only=objects", Header: apitest.InAccount(apitest.Acme), Status: 200, Has: []string{`"objects":[]`}},
		{Method: "POST", URL: "/events/1/profiles/prof-1/confirm?accountId=acme", Body: `{"cursor":"c"}`, Status: 403},
	} {
		sc.Key = apitest.KeyEvents
		sc.On(t, h)
	}
}

func TestViews_support(t *testing.T) {
	t.Parallel()
	trail := &apitest.AuditTrail{}
	h := apitest.New(t, func(o *api.Options) {
		trail.Use(o)
		o.Archive, o.Watcher = &apitest.FakeArchive{}, &apitest.FakeWatcher{Only: apitest.Other}
	})
	h.AddKey(t, apitest.KeyEvents, model.Key{Account: model.DefaultAccount, Scopes: []model.Scope{model.ScopeEventsRead, model.ScopeAdminEvents}})
	apitest.Scenario{Method: "GET", URL: apitest.ReplaysPath, Key: apitest.KeyEvents, Header: apitest.InAccount(apitest.Acme), Status: 200}.On(t, h)
	h.Must(t, "POST", apitest.MatchPath, apitest.KeyEvents, `{"accountId":"other","channel":"SMS","event":"DELIVERY"}`, 200)
	id, _ := api.HashKey(apitest.KeyEvents)
	if want := []string{"key:" + id + " acme account.view acme", "key:" + id + " other account.view other"}; !slices.Equal(trail.Records, want) {
		t.Errorf("recorded %q, want %q", trail.Records, want)
	}
}

// INV api-view-audited, and INV api-replay-audited for a caller who has switched.
func TestViews_onceAnHour(t *testing.T) {
	t.Parallel()
	h, trail, actor := supportHarness(t)
	look := apitest.Scenario{Method: "GET", URL: apitest.Profiles, Key: keySupport, Header: apitest.InAccount(apitest.Acme), Status: 200}
	look.On(t, h)
	h.Advance(rest.ViewPause - time.Second)
	look.On(t, h)
	h.Must(t, "GET", apitest.Profiles, keySupport, "", 200)
	h.Must(t, "GET", apitest.ReplaysPath+"?accountId=other", keySupport, "", 200)
	h.Advance(time.Second)
	look.On(t, h)
	if want := []string{actor + " acme account.view acme", actor + " other account.view other", actor + " acme account.view acme"}; !slices.Equal(trail.Records, want) {
		t.Errorf("recorded %q, want %q", trail.Records, want)
	}
	h.Do(t, apitest.Scenario{Method: "POST", URL: apitest.ReplaysPath, Key: apitest.KeyAdmin, Header: apitest.InAccount(apitest.Acme), Body: `{"all":true}`})
	if last := trail.Records[len(trail.Records)-1]; !strings.Contains(last, "acme replay.start") {
		t.Errorf("after a replay the last record is %q", last)
	}
}

func TestViews_withoutQuorum(t *testing.T) {
	t.Parallel()
	h, trail, actor := supportHarness(t)
	trail.Err = model.Errorf(model.CodeUnavailable, "there is no leader")
	for i := range rest.MaxWaitingViews - 1 {
		h.Router.Audit.Queue(fmt.Sprint("a", i))
	}
	apitest.Scenario{Method: "GET", URL: apitest.Profiles, Key: keySupport, Header: apitest.InAccount(apitest.Acme), Status: 200}.On(t, h)
	apitest.Scenario{Method: "GET", URL: apitest.Profiles, Key: keySupport, Header: apitest.InAccount(apitest.Other), Status: 503}.On(t, h)
	if !h.Router.Audit.Finish(t.Context()) || !strings.Contains(h.Log.String(), "another account was opened") {
		t.Fatalf("the view neither waits nor is in the log:\n%s", h.Log)
	}
	trail.Err = nil
	h.Advance(time.Minute)
	if h.Router.Audit.Finish(t.Context()) {
		t.Fatal("views are left")
	}
	apitest.Scenario{Method: "GET", URL: apitest.Profiles, Key: keySupport, Header: apitest.InAccount(apitest.Other), Status: 200}.On(t, h)
	if got, want := trail.Records[rest.MaxWaitingViews-1:], []string{actor + " acme account.view acme at 2026-11-23T10:00:00Z", actor + " other account.view other"}; !slices.Equal(got, want) {
		t.Errorf("recorded %q, want %q", got, want)
	}
}
