package api

import (
	"strings"
	"testing"

	"example.com/belfry/fsm/model"
)

const catchUpBody = `{"filter":{"channel":"SMS","subscriptionId":"s","from":"2026-11-23T10:00:00Z"}}`

func catchUpHarness(t *testing.T) (*harness, *fakeArchive, *auditTrail) {
	t.Helper()
	trail := &auditTrail{}
	h, archive, _ := watchHarness(t, func(o *Options) { o.ReplayAudit = trail })
	h.must(t, "POST", "/subscriptions/1/subscription/SMS", keyFull, `{"subscriptionId":"s","events":[],"profile":{"profileId":"p","webhook":{"notifyUrl":"https://example.org/"}}}`, 201)
	return h, archive, trail
}

// INV api-catch-up-reads.
func TestCatchUp_scopesAndAudit(t *testing.T) {
	t.Parallel()
	h, archive, trail := catchUpHarness(t)
	for key, tc := range map[string]struct {
		scopes       []model.Scope
		count, start int
	}{
		"key-that-cannot-read-them": {[]model.Scope{model.ScopeSubscriptionsManage, model.ScopeEventsWrite}, 403, 403},
		"key-that-only-reads-them":  {[]model.Scope{model.ScopeSubscriptionsManage, model.ScopeEventsRead}, 200, 403},
		"key-that-reads-and-sends":  {[]model.Scope{model.ScopeEventsRead, model.ScopeEventsResend}, 200, 202},
	} {
		h.addKey(t, key, model.Key{Account: accAcme, Scopes: tc.scopes})
		h.must(t, "POST", replaysPath+"/count", key, catchUpBody, tc.count)
		h.must(t, "POST", replaysPath, key, catchUpBody, tc.start)
	}
	if jobs := archive.jobs[accAcme]; len(jobs) != 1 || jobs[0].Filter.SubscriptionID != "s" {
		t.Errorf("started %+v", jobs)
	}
	if len(trail.records) != 1 || !strings.Contains(trail.records[0], "acme subscription.catch-up SMS/s") {
		t.Errorf("recorded %q", trail.records)
	}
	trail.err = model.Errorf(model.CodeUnavailable, "no quorum")
	if h.must(t, "POST", replaysPath, keyFull, catchUpBody, 503); len(archive.jobs[accAcme]) != 1 {
		t.Error("a catch-up has started without a record")
	}
}

func TestCatchUp_invalid(t *testing.T) {
	t.Parallel()
	h, _, _ := catchUpHarness(t)
	for _, tc := range []struct{ old, new, field string }{
		{`"channel":"SMS",`, "", "/filter/channel"},
		{`"SMS"`, `"EMAIL"`, "/filter/subscriptionId"},
		{`"s"`, `"` + strings.Repeat("s", 256) + `"`, "/filter/subscriptionId"},
		{`"from"`, `"to"`, "/filter/from"},
		{`"s"`, `"s","status":"ANY"`, "/filter/status"},
		{`"s"`, `"s","profileId":"q"`, "/filter/profileId"},
	} {
		for _, url := range []string{replaysPath, replaysPath + "/count"} {
			scenario{method: "POST", url: url, key: keyFull, body: strings.Replace(catchUpBody, tc.old, tc.new, 1), status: 400, has: []string{tc.field}}.on(t, h)
		}
	}
}
