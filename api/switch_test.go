package api

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"example.com/belfry/fsm/model"
)

const keySupport = "support-key-of-the-operator" // account default, reads every account

const keyEvents = "events-key-of-the-platform" // account default, has admin:events

// auditTrail is a ReplayAudit that can be out of order.
type auditTrail struct {
	err     error
	records []string
}

func (a *auditTrail) AuditReplay(_ context.Context, by model.Actor, account, action, id string) error {
	if a.err == nil {
		a.records = append(a.records, strings.Join([]string{by.Name, account, action, id}, " "))
	}
	return a.err
}

func supportHarness(t *testing.T) (h *harness, trail *auditTrail, actor string) {
	t.Helper()
	trail = &auditTrail{}
	h = newHarness(t, func(o *Options) { o.ReplayAudit, o.Archive = trail, &fakeArchive{} })
	h.addKey(t, keySupport, model.Key{Account: model.DefaultAccount, Scopes: []model.Scope{model.ScopeAdminAccounts, model.ScopeSubscriptionsRead, model.ScopeEventsRead}})
	id, _ := HashKey(keySupport)
	return h, trail, "key:" + id
}

func inAccount(id string) map[string]string { return map[string]string{headerAccount: id} }

// INV api-switch-keeps-rights.
func TestSwitch(t *testing.T) {
	t.Parallel()
	h, _, _ := supportHarness(t)
	const profile = `{"profileId":"of-acme","webhook":{"notifyUrl":"https://acme.example/"}}`
	h.addKey(t, keyEvents, model.Key{Account: model.DefaultAccount, Scopes: slices.DeleteFunc(model.AllScopes(), func(s model.Scope) bool { return s == model.ScopeAdminAccounts })})
	h.must(t, "PUT", accountsPath+"/other", keyAdmin, `{"name":"Other Ltd","disabled":true}`, 200)
	acme, found := inAccount(accAcme), []string{"of-acme"}
	for _, sc := range []scenario{
		{method: "POST", url: profiles, key: keySupport, header: acme, body: profile, status: 403},
		{method: "POST", url: profiles, key: keyAdmin, header: acme, body: profile, status: 201},
		{method: "GET", url: profiles, key: keyRead, header: acme, status: 200, has: found},
		{method: "GET", url: profiles, key: keySupport, header: acme, status: 200, has: found},
		{method: "GET", url: profiles, key: keySupport, status: 200, hasNot: found},
		{method: "GET", url: profiles, key: keyEvents, header: acme, status: 403},
		{method: "GET", url: sessionPath, key: keyFull, header: inAccount(accOther), status: 403},
		{method: "GET", url: sessionPath, key: keyFull, header: inAccount("nobody"), status: 403},
		{method: "GET", url: profiles, key: keySupport, header: inAccount("nobody"), status: 400, has: []string{headerAccount}},
		{method: "GET", url: sessionPath, key: keySupport, header: inAccount(accOther), status: 200, has: []string{`"accountId":"other"`, `"accountName":"Other Ltd"`, `"ownAccountId":"default"`}},
		{method: "GET", url: sessionPath, key: keySupport, status: 200, hasNot: []string{"ownAccountId", "accountName"}},
		{method: "POST", url: eventsPath, key: keyAdmin, header: inAccount(accOther), body: `{}`, status: 400, has: []string{"refers to a disabled account"}},
	} {
		sc.on(t, h)
	}
}

// INV api-switch-keeps-rights: admin:events takes the scopes of events along, and no other. The
// catalogue needs none.
func TestSwitch_eventsOnly(t *testing.T) {
	t.Parallel()
	h, all := sampleHarness(t), samples()
	h.addKey(t, keyEvents, model.Key{Account: model.DefaultAccount, Scopes: slices.DeleteFunc(model.AllScopes(), func(s model.Scope) bool {
		return s == model.ScopeAdminAccounts || s == model.ScopeAdminCustomers || s == model.ScopeEventsWrite || s == model.ScopeEventsConfirm
	})})
	open := []model.Scope{model.ScopeEventsRead, model.ScopeEventsTest, model.ScopeEventsResend, model.ScopeEventsErase}
	for _, r := range h.router.Routes() {
		if r.scope == scopePublic {
			continue
		}
		s := all[r.method+" "+r.path]
		res := h.do(t, scenario{method: r.method, url: s.url, body: s.body, key: keyEvents, header: inAccount("nobody")})
		want := slices.Contains(open, r.scope) || r.path == searchPath || strings.HasPrefix(r.path, sessionPath) ||
			r.method == "GET" && strings.HasPrefix(r.path, "/catalogue/1/")
		if got := res.Code != 403; got != want {
			t.Errorf("%s %s: %d", r.method, r.path, res.Code)
		}
	}
	for _, sc := range []scenario{
		{method: "GET", url: sessionPath, header: inAccount(accAcme), status: 200, has: []string{`"accountId":"acme"`, "events:read"}, hasNot: []string{"subscriptions:", "audit:", "admin:cluster"}},
		{method: "GET", url: eventsPath + "/e1", header: inAccount(accAcme), status: 200, has: []string{"acme.example"}},
		{method: "GET", url: searchPath + "?q=x&only=objects", header: inAccount(accAcme), status: 200, has: []string{`"objects":[]`}},
		{method: "POST", url: "/events/1/profiles/prof-1/confirm?accountId=acme", body: `{"cursor":"c"}`, status: 403},
	} {
		sc.key = keyEvents
		sc.on(t, h)
	}
}

func TestViews_support(t *testing.T) {
	t.Parallel()
	trail := &auditTrail{}
	h := newHarness(t, func(o *Options) {
		o.ReplayAudit, o.Archive, o.Watcher = trail, &fakeArchive{}, &fakeWatcher{only: accOther}
	})
	h.addKey(t, keyEvents, model.Key{Account: model.DefaultAccount, Scopes: []model.Scope{model.ScopeEventsRead, model.ScopeAdminEvents}})
	scenario{method: "GET", url: replaysPath, key: keyEvents, header: inAccount(accAcme), status: 200}.on(t, h)
	h.must(t, "POST", matchPath, keyEvents, `{"accountId":"other","channel":"SMS","event":"DELIVERY"}`, 200)
	id, _ := HashKey(keyEvents)
	if want := []string{"key:" + id + " acme account.view acme", "key:" + id + " other account.view other"}; !slices.Equal(trail.records, want) {
		t.Errorf("recorded %q, want %q", trail.records, want)
	}
}

// INV api-view-audited, and INV api-replay-audited for a caller who has switched.
func TestViews_onceAnHour(t *testing.T) {
	t.Parallel()
	h, trail, actor := supportHarness(t)
	look := scenario{method: "GET", url: profiles, key: keySupport, header: inAccount(accAcme), status: 200}
	look.on(t, h)
	h.advance(viewPause - time.Second)
	look.on(t, h)
	h.must(t, "GET", profiles, keySupport, "", 200)
	h.must(t, "GET", replaysPath+"?accountId=other", keySupport, "", 200)
	h.advance(time.Second)
	look.on(t, h)
	if want := []string{actor + " acme account.view acme", actor + " other account.view other", actor + " acme account.view acme"}; !slices.Equal(trail.records, want) {
		t.Errorf("recorded %q, want %q", trail.records, want)
	}
	h.do(t, scenario{method: "POST", url: replaysPath, key: keyAdmin, header: inAccount(accAcme), body: `{"all":true}`})
	if last := trail.records[len(trail.records)-1]; !strings.Contains(last, "acme replay.start") {
		t.Errorf("after a replay the last record is %q", last)
	}
}

func TestViews_withoutQuorum(t *testing.T) {
	t.Parallel()
	h, trail, actor := supportHarness(t)
	trail.err = model.Errorf(model.CodeUnavailable, "there is no leader")
	for i := range maxWaitingViews - 1 {
		h.router.views.Queue(fmt.Sprint("a", i))
	}
	scenario{method: "GET", url: profiles, key: keySupport, header: inAccount(accAcme), status: 200}.on(t, h)
	scenario{method: "GET", url: profiles, key: keySupport, header: inAccount(accOther), status: 503}.on(t, h)
	if !h.router.views.Finish(t.Context()) || !strings.Contains(h.log.String(), "another account was opened") {
		t.Fatalf("the view neither waits nor is in the log:\n%s", h.log)
	}
	trail.err = nil
	h.advance(time.Minute)
	if h.router.views.Finish(t.Context()) {
		t.Fatal("views are left")
	}
	scenario{method: "GET", url: profiles, key: keySupport, header: inAccount(accOther), status: 200}.on(t, h)
	if got, want := trail.records[maxWaitingViews-1:], []string{actor + " acme account.view acme at 2026-11-23T10:00:00Z", actor + " other account.view other"}; !slices.Equal(got, want) {
		t.Errorf("recorded %q, want %q", got, want)
	}
}
