package api

import (
	"strings"
	"testing"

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
		h.addKey(t, key, model.Key{Account: accAcme, Scopes: tc.scopes})
		h.must(t, "POST", recoveryPath+"/count", key, recoveryBody, tc.count)
		h.must(t, "POST", recoveryPath, key, recoveryBody, tc.start)
	}
	if got := h.must(t, "GET", replaysPath, keyFull, "", 200); len(archive.jobs[accAcme]) != 1 || !strings.Contains(got, `"filter":{"profileId":"p","from":"2026-11-23T10:00:00Z","recover":true},"rate":100`) {
		t.Errorf("started %s", got)
	}
	if len(trail.records) != 1 || !strings.Contains(trail.records[0], "acme profile.recover p") {
		t.Errorf("recorded %q", trail.records)
	}
	if got := h.must(t, "POST", recoveryPath+"/count", keyFull, recoveryBody, 200); !strings.Contains(got, `{"failed":0,"waiting":0,"neverSent":0,"count":7,"unrecoverable":0,"incomplete":true`) {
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
			scenario{method: "POST", url: recoveryPath + suffix, key: keyFull, body: body, status: 400, has: []string{field}}.on(t, h)
		}
		h.must(t, "POST", "/events/1/profiles/q/recover"+suffix, keyFull, recoveryBody, 404)
		scenario{method: "POST", url: replaysPath + suffix, key: keyFull, body: `{"filter":{"profileId":"p","recover":true}}`, status: 400, has: []string{"/filter/recover"}}.on(t, h)
	}
}
