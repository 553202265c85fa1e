package events_test

import (
	"strings"
	"testing"
	"time"

	"github.com/getkin/kin-openapi/openapi3"
	"github.com/google/go-cmp/cmp"

	"example.com/belfry/api/internal/apitest"
	"example.com/belfry/api/internal/events"
	"example.com/belfry/api/internal/rest"
	"example.com/belfry/dispatch/event"
	"example.com/belfry/fsm/model"
)

// ParameterSchema is the schema of a parameter of the document.
func ParameterSchema(t *testing.T, parameter string) *openapi3.Schema {
	t.Helper()
	d, err := apitest.Document()
	if err != nil {
		t.Fatal(err)
	}
	return d.Components.Parameters[parameter].Value.Schema.Value
}

const deadWire = `{"deliveryId":"d1","profileId":"prof-1","subscriptionIds":["sub-1"],"acceptedAt":"2026-11-23T09:00:00Z","deadAt":"2026-11-23T09:01:00Z","attempts":3,` +
	`"failure":{"outcome":"temporary","statusCode":503,"error":"the receiver answered 503"},"event":{"eventId":"e1","channel":"SMS","event":"DELIVERY","receivedAt":"2026-11-23T09:00:00Z"`

// The list has no payloads, one dead letter has its own; what is asked reaches
// the archive.
func TestDeadLetters(t *testing.T) {
	t.Parallel()
	h, archive, _ := apitest.WatchHarness(t)
	archive.Dead[apitest.Acme], archive.Next = []event.DeadLetter{apitest.SampleDead()}, time.Unix(7, 8).UTC()
	const all = "?profileId=prof-1&channel=SMS&event=DELIVERY&eventId=e%2F1&from=2026-11-23T00:00:00Z&to=2026-11-24T00:00:00Z&limit=2"
	cursor := events.WriteCursor(events.CursorDead, archive.Next, "")
	if d := cmp.Diff(`{"deadLetters":[`+deadWire+`}}],"nextCursor":"`+cursor+`"}`, h.Must(t, "GET", apitest.DeadLettersPath+all, apitest.KeyFull, "", 200)); d != "" {
		t.Errorf("(-want +got):\n%s", d)
	}
	want := apitest.SearchCall{Account: apitest.Acme, Limit: 2, Dead: event.DeadFilter{
		ProfileID: "prof-1", Channel: "SMS", Name: "DELIVERY", EventID: "e/1", From: time.Date(2026, 11, 23, 0, 0, 0, 0, time.UTC), To: time.Date(2026, 11, 24, 0, 0, 0, 0, time.UTC),
	}}
	if d := cmp.Diff(want, archive.Asked, cmp.AllowUnexported(apitest.SearchCall{})); d != "" {
		t.Errorf("(-want +asked):\n%s", d)
	}
	h.Must(t, "GET", apitest.DeadLettersPath+"?cursor="+cursor, apitest.KeyFull, "", 200)
	if !archive.Asked.Before.Equal(archive.Next) || archive.Asked.Limit != rest.DefaultSearch {
		t.Errorf("the next page: %+v", archive.Asked)
	}
	archive.Dead[apitest.Acme], archive.Next = nil, time.Time{}
	if body := h.Must(t, "GET", apitest.DeadLettersPath, apitest.KeyFull, "", 200); body != `{"deadLetters":[]}` {
		t.Errorf("none: %s", body)
	}
	archive.Dead[apitest.Acme] = []event.DeadLetter{apitest.SampleDead()}
	if d := cmp.Diff(deadWire+`,"payload":{"text":"of acme.example"}}}`, h.Must(t, "GET", apitest.DeadLettersPath+"/d1", apitest.KeyFull, "", 200)); d != "" {
		t.Errorf("(-want +got):\n%s", d)
	}
}

// A replay names the caller's account; a dead letter of another account cannot
// be told from none.
func TestDeadLetters_replay(t *testing.T) {
	t.Parallel()
	h, archive, _ := apitest.WatchHarness(t)
	archive.Dead[apitest.Acme] = []event.DeadLetter{apitest.SampleDead()}
	const replay = apitest.DeadLettersPath + "/d1/replay"
	for _, body := range []string{"", "{}"} {
		if got := h.Must(t, "POST", replay, apitest.KeyFull, body, 202); got != `{"deliveryId":"d1"}` {
			t.Errorf("answer %s", got)
		}
	}
	if d := cmp.Diff([]string{"acme/d1", "acme/d1"}, archive.Again); d != "" {
		t.Errorf("(-want +got):\n%s", d)
	}
	h.Must(t, "POST", replay+"?force=true", apitest.KeyFull, "", 400)
	h.Must(t, "POST", replay, apitest.KeyFull, `{"rate":1}`, 400)
	h.AddKey(t, "key-of-the-other-account", model.Key{Account: apitest.Other, Scopes: []model.Scope{model.ScopeEventsRead, model.ScopeEventsWrite}})
	none := apitest.WithoutID(t, h.Must(t, "GET", apitest.DeadLettersPath+"/none", apitest.KeyFull, "", 404))
	for _, row := range []struct{ method, url, key string }{
		{"GET", apitest.DeadLettersPath + "/d1", "key-of-the-other-account"},
		{"POST", replay, "key-of-the-other-account"},
		{"GET", apitest.DeadLettersPath + "/" + strings.Repeat("x", event.MaxIDLength+1), apitest.KeyFull},
		{"POST", apitest.DeadLettersPath + "/%07/replay", apitest.KeyFull},
	} {
		if got := apitest.WithoutID(t, h.Must(t, row.method, row.url, row.key, "", 404)); got != none {
			t.Errorf("%s %.60s: %s, want %s", row.method, row.url, got, none)
		}
	}
	archive.Fail = model.Errorf(model.CodeUnknownOutcome, "the change may have been made")
	h.Must(t, "POST", replay, apitest.KeyFull, "", 503)
	if len(archive.Again) != 2 {
		t.Errorf("sent again: %v", archive.Again)
	}
}
