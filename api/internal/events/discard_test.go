package events_test

import (
	"slices"
	"strings"
	"testing"

	"example.com/belfry/api"
	"example.com/belfry/api/internal/apitest"
	"example.com/belfry/fsm/model"
)

// INV api-discard-no-more-than-asked.
func TestDiscard(t *testing.T) {
	t.Parallel()
	trail, room := &apitest.AuditTrail{}, &apitest.FakeRoom{}
	h := apitest.New(t, trail.Use, func(o *api.Options) { o.Room = room })
	const key, resends = "key-that-erases-events", "key-that-only-resends"
	h.AddKey(t, key, model.Key{Account: apitest.Acme, Scopes: []model.Scope{model.ScopeEventsErase}})
	h.AddKey(t, resends, model.Key{Account: apitest.Acme, Scopes: []model.Scope{model.ScopeEventsRead, model.ScopeEventsWrite, model.ScopeEventsResend}})
	h.Must(t, "DELETE", apitest.DeadLettersPath+"?all=true", resends, "", 403)
	for query, want := range map[string]string{
		"":                                      "is required, unless",
		"?to=2026-11-24T00:00:00Z":              "is required, unless",
		"?profileId=":                           "profileId",
		"?all=false":                            "all",
		"?profile=p&all=true":                   "profile",
		"?profileId=p&all=true":                 "cannot be combined",
		"?profileId=p&origin=https://a.example": "cannot be combined",
		"?profileId=p&to=":                      "must be a time",
		"?profileId=p&to=0001-01-01T00:00:00Z":  "must be a time",
		"?profileId=p&dryRun=true":              "is not supported",
		"?profileId=p&channel=SMS":              "is not supported when discarding",
		"?all=true&from=2026-11-24T00:00:00Z":   "is not supported when discarding",
		"?origin=a.example":                     "a scheme and a host",
		"?origin=https://a.example/report":      "a scheme and a host",
		"?origin=https://a.example%3Fid=1":      "a scheme and a host",
	} {
		if got := h.Must(t, "DELETE", apitest.DeadLettersPath+query, key, "", 400); !strings.Contains(got, want) {
			t.Errorf("%s: %s", query, got)
		}
	}
	h.Must(t, "DELETE", apitest.DeadLettersPath+"?all=true", key, `{"profileId":"p"}`, 400)
	for _, query := range []string{"?profileId=p&to=2026-11-24T00:00:00Z", "?origin=https://a.example:8443/", "?all=true"} {
		if got := h.Must(t, "DELETE", apitest.DeadLettersPath+query, key, "", 200); got != `{"count":3,"more":true}` {
			t.Errorf("%s: %s", query, got)
		}
	}
	if want := []string{"acme|p||2026-11-24", "acme||https://a.example:8443/|0001-01-01", "acme|||0001-01-01"}; !slices.Equal(room.Asked, want) {
		t.Errorf("discarded %q", room.Asked)
	}
	if len(trail.Records) != 3 || !strings.Contains(trail.Records[0], "acme deadletter.discard p before 2026-11-24T00:00:00Z") {
		t.Errorf("recorded %q", trail.Records)
	}
}
