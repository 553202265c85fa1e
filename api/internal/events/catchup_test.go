package events_test

import (
	"strings"
	"testing"

	"example.com/belfry/api/internal/apitest"
	"example.com/belfry/fsm/model"
)

const catchUpBody = `{"filter":{"channel":"SMS","subscriptionId":"s","from":"2026-11-23T10:00:00Z"}}`

func catchUpHarness(t *testing.T) (*apitest.Harness, *apitest.FakeArchive, *apitest.AuditTrail) {
	t.Helper()
	trail := &apitest.AuditTrail{}
	h, archive, _ := apitest.WatchHarness(t, trail.Use)
	h.Must(t, "POST", "/subscriptions/1/subscription/SMS", apitest.KeyFull, `{"subscriptionId":"s","events":[],"profile":{"profileId":"p","webhook":{"notifyUrl":"https://example.org/"}}}`, 201)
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
		h.AddKey(t, key, model.Key{Account: apitest.Acme, Scopes: tc.scopes})
		h.Must(t, "POST", apitest.ReplaysPath+"/count", key, catchUpBody, tc.count)
		h.Must(t, "POST", apitest.ReplaysPath, key, catchUpBody, tc.start)
	}
	if jobs := archive.Jobs[apitest.Acme]; len(jobs) != 1 || jobs[0].Filter.SubscriptionID != "s" {
		t.Errorf("started %+v", jobs)
	}
	if len(trail.Records) != 1 || !strings.Contains(trail.Records[0], "acme subscription.catch-up SMS/s") {
		t.Errorf("recorded %q", trail.Records)
	}
	trail.Err = model.Errorf(model.CodeUnavailable, "no quorum")
	h.Must(t, "POST", apitest.ReplaysPath, apitest.KeyFull, catchUpBody, 503)
	if len(archive.Jobs[apitest.Acme]) != 1 {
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
		for _, url := range []string{apitest.ReplaysPath, apitest.ReplaysPath + "/count"} {
			apitest.Scenario{Method: "POST", URL: url, Key: apitest.KeyFull, Body: strings.Replace(catchUpBody, tc.old, tc.new, 1), Status: 400, Has: []string{tc.field}}.On(t, h)
		}
	}
}
