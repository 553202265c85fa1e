package events_test

import (
	"encoding/json"
	"strings"
	"testing"
	"time"

	"example.com/belfry/api/internal/apitest"
	"example.com/belfry/dispatch/event"
	"example.com/belfry/fsm/model"
)

const recoveryPath, recoveryBody = "/events/1/profiles/p/recover", `{"from":"2026-11-23T11:00:00+01:00"}`

// INV api-catch-up-reads.
func TestRecovery_scopesAndAudit(t *testing.T) {
	t.Parallel()
	h, archive, trail := catchUpHarness(t)
	for key, tc := range map[string]struct {
		scopes       []model.Scope
		count, start int
	}{
		"key-that-cannot-read-them": {[]model.Scope{model.ScopeSubscriptionsManage, model.ScopeEventsResend}, 403, 403},
		"key-that-only-reads-them":  {[]model.Scope{model.ScopeEventsRead}, 200, 403},
		"key-that-reads-and-sends":  {[]model.Scope{model.ScopeEventsRead, model.ScopeEventsResend}, 200, 202},
	} {
		h.AddKey(t, key, model.Key{Account: apitest.Acme, Scopes: tc.scopes})
		h.Must(t, "POST", recoveryPath+"/count", key, recoveryBody, tc.count)
		h.Must(t, "POST", recoveryPath, key, recoveryBody, tc.start)
	}
	if got := h.Must(t, "GET", apitest.ReplaysPath, apitest.KeyFull, "", 200); len(archive.Jobs[apitest.Acme]) != 1 || !strings.Contains(got, `"filter":{"profileId":"p","from":"2026-11-23T10:00:00Z","recover":true},"rate":10000,`) {
		t.Errorf("started %s", got)
	}
	if len(trail.Records) != 1 || !strings.Contains(trail.Records[0], "acme profile.recover p") {
		t.Errorf("recorded %q", trail.Records)
	}
	if got := h.Must(t, "POST", recoveryPath+"/count", apitest.KeyFull, recoveryBody, 200); !strings.Contains(got, `{"failed":0,"waiting":0,"neverSent":0,"count":7,"unrecoverable":0,"incomplete":true`) {
		t.Errorf("counted %s", got)
	}
}

func TestRecovery_invalid(t *testing.T) {
	t.Parallel()
	h, _, _ := catchUpHarness(t)
	for _, suffix := range []string{"", "/count"} {
		for body, field := range map[string]string{
			`{}`:            "/from",
			`{"from":"2h"}`: "/from",
			`{"from":"2026-11-23T10:00:00Z","to":"2026-11-23T10:00:00Z"}`: "/to",
			`{"from":"2026-11-23T10:00:00Z","rate":10001}`:                "/rate",
			`{"from":"2026-11-23T10:00:00Z","channel":"SMS"}`:             "/channel",
		} {
			apitest.Scenario{Method: "POST", URL: recoveryPath + suffix, Key: apitest.KeyFull, Body: body, Status: 400, Has: []string{field}}.On(t, h)
		}
		h.Must(t, "POST", "/events/1/profiles/q/recover"+suffix, apitest.KeyFull, recoveryBody, 404)
		apitest.Scenario{Method: "POST", URL: apitest.ReplaysPath + suffix, Key: apitest.KeyFull, Body: `{"filter":{"profileId":"p","recover":true}}`, Status: 400, Has: []string{"/filter/recover"}}.On(t, h)
	}
}

// A recovery keeps its from, unless it asks to begin no earlier than the profile.
func TestRecovery_sinceCreation(t *testing.T) {
	t.Parallel()
	h, _, _ := catchUpHarness(t)
	for body, kept := range map[string]bool{
		`{"from":"2000-01-01T00:00:00Z"}`:                      true,
		`{"from":"2000-01-01T00:00:00Z","sinceCreation":true}`: false,
		`{"from":"2100-01-01T00:00:00Z","sinceCreation":true}`: true,
	} {
		var job event.ReplayJob
		if err := json.Unmarshal([]byte(h.Must(t, "POST", recoveryPath, apitest.KeyFull, body, 202)), &job); err != nil {
			t.Fatal(err)
		}
		from, count := job.Filter.From.Format(time.RFC3339Nano), h.Must(t, "POST", recoveryPath+"/count", apitest.KeyFull, body, 200)
		if strings.Contains(body, from) != kept || strings.Contains(count, `"from":"`+from) != strings.Contains(body, "sinceCreation") {
			t.Errorf("%s began at %s, and counted %s", body, from, count)
		}
	}
}
