package events_test

import (
	"encoding/base64"
	"encoding/json"
	"net/url"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"example.com/belfry/api/internal/apitest"
	"example.com/belfry/api/internal/events"
	"example.com/belfry/api/internal/rest"
	"example.com/belfry/dispatch/event"
	"example.com/belfry/fsm/model"
)

// What is asked reaches the archive, in the caller's account; what comes back
// is shown without payloads.
func TestSearchEvents(t *testing.T) {
	t.Parallel()
	h, archive, _ := apitest.WatchHarness(t)
	at := time.Date(2026, 11, 23, 9, 0, 0, 5, time.UTC)
	next := at.Add(time.Hour)
	archive.Page[apitest.Acme] = event.Page{
		Records: []event.Record{{
			Event:      event.Event{Account: apitest.Acme, ID: "e1", Channel: "SMS", Name: "DELIVERY", ReceivedAt: at, Payload: []byte(`{"text":"` + apitest.Canary + `"}`)},
			AcceptedAt: at,
			Deliveries: []event.Delivery{
				{DeliveryID: "d1", ProfileID: "p", SubscriptionIDs: []string{"s"}, URL: "https://a.example/", Status: event.StatusRetrying, NextAttemptAt: &next, Attempts: []event.Attempt{
					{Attempt: 2, StatusCode: 500, Outcome: "temporary"}, {Attempt: 3, StatusCode: 503, Outcome: "throttled"}, // the first is on a node that did not answer
				}},
				{DeliveryID: "d2", URL: "https://b.example/", Status: event.StatusDelivered, NextAttemptAt: &next},
			},
		}, {Event: event.Event{ID: "e0", Channel: "SMS", Name: "CLICK"}}},
		Next: event.Ref{AcceptedAt: at, EventID: "e/0 ü"}, Unreachable: []string{"n3"},
	}
	const all = "?channel=SMS&event=DELIVERY&status=RETRYING&profileId=p&subscriptionId=s&resource=r&applicationId=a&entityId=e&user=u&orderingKey=k&from=2026-11-23T10:00:00%2B01:00&to=2026-11-24T00:00:00Z&limit=200"
	body := apitest.Scenario{Method: "GET", URL: apitest.EventsPath + all, Key: apitest.KeyFull, Status: 200, HasNot: []string{apitest.Canary, "payload"}}.On(t, h)
	want := apitest.SearchCall{Account: apitest.Acme, Limit: 200, Filter: event.Filter{
		Channel: "SMS", Name: "DELIVERY", Status: event.StatusRetrying, ProfileID: "p", SubscriptionID: "s", Resource: "r", ApplicationID: "a", EntityID: "e", User: "u", OrderingKey: "k",
		From: time.Date(2026, 11, 23, 9, 0, 0, 0, time.UTC), To: time.Date(2026, 11, 24, 0, 0, 0, 0, time.UTC),
	}}
	if d := cmp.Diff(want, archive.Asked, cmp.AllowUnexported(apitest.SearchCall{})); d != "" {
		t.Errorf("(-want +asked):\n%s", d)
	}
	cursor := events.WriteCursor(events.CursorEvents, at, "e/0 ü")
	wantBody := `{"events":[{"eventId":"e1","channel":"SMS","event":"DELIVERY","receivedAt":"2026-11-23T09:00:00.000000005Z","acceptedAt":"2026-11-23T09:00:00.000000005Z","deliveries":[` +
		`{"deliveryId":"d1","profileId":"p","subscriptionIds":["s"],"url":"https://a.example/","status":"RETRYING","attempts":3,"lastStatusCode":503,"lastOutcome":"throttled","nextAttemptAt":"2026-11-23T10:00:00.000000005Z"},` +
		`{"deliveryId":"d2","url":"https://b.example/","status":"DELIVERED","attempts":0}]},` +
		`{"eventId":"e0","channel":"SMS","event":"CLICK","deliveries":[]}],"nextCursor":"` + cursor + `","unreachableNodes":["n3"]}`
	if d := cmp.Diff(wantBody, body); d != "" {
		t.Errorf("(-want +got):\n%s", d)
	}

	h.Must(t, "GET", apitest.EventsPath+"?cursor="+cursor, apitest.KeyFull, "", 200)
	want = apitest.SearchCall{Account: apitest.Acme, Limit: rest.DefaultSearch, After: event.Ref{AcceptedAt: at, EventID: "e/0 ü"}}
	if d := cmp.Diff(want, archive.Asked, cmp.AllowUnexported(apitest.SearchCall{})); d != "" {
		t.Errorf("the next page (-want +asked):\n%s", d)
	}
	h.AddKey(t, "reader-of-the-other-account", model.Key{Account: apitest.Other, Scopes: []model.Scope{model.ScopeEventsRead}})
	if body := h.Must(t, "GET", apitest.EventsPath, "reader-of-the-other-account", "", 200); body != `{"events":[]}` || archive.Asked.Account != apitest.Other {
		t.Errorf("another account: %s, asked for %s", body, archive.Asked.Account)
	}
	archive.Fail = &model.Error{Code: model.CodeUnavailable, Message: "no node answers", RetryAfter: 2}
	apitest.Scenario{Method: "GET", URL: apitest.EventsPath, Key: apitest.KeyFull, Status: 503, Headers: map[string]string{"Retry-After": "2"}}.On(t, h)
}

// Every wrong parameter of a search is named, and the archive is not asked.
func TestSearch_badParameters(t *testing.T) {
	t.Parallel()
	long := strings.Repeat("x", event.MaxFieldLength+1)
	dead := events.WriteCursor(events.CursorDead, time.Unix(0, 1), "")
	both := map[string]string{ // query to the parameter that must be named
		"channel=sms": "channel", "channel=": "channel", "channel=NOPE": "channel", "channel=SMS&channel=SMS": "channel",
		"event=NOPE": "event", "channel=SMS&event=SEEN": "event", "event=": "event", "profileId=": "profileId", "profileId=" + long: "profileId", "profileId=%00": "profileId", "profileId=%FF": "profileId",
		"from=yesterday": "from", "from=2026-11-23": "from", "to=": "to", "from=2026-11-23T10:00:00Z&to=2026-11-23T10:00:00Z": "to",
		"limit=0": "limit", "limit=201": "limit", "limit=ten": "limit", "limit=1&limit=1": "limit",
		"cursor=": "cursor", "cursor=x": "cursor", "cursor=%20": "cursor", "cursor=" + strings.Repeat("A", events.MaxCursor+1): "cursor",
		"chanel=SMS": "chanel", "consistency=stale": "consistency", "page=1": "page",
	}
	ofEvents := map[string]string{
		"status=dead": "status", "status=": "status", "subscriptionId=": "subscriptionId", "resource=" + long: "resource", "applicationId=": "applicationId", "entityId=": "entityId",
		"user=": "user", "user=" + long: "user", "orderingKey=": "orderingKey", "orderingKey=" + long: "orderingKey",
		"cursor=" + dead: "cursor", "cursor=" + events.WriteCursor(events.CursorEvents, time.Time{}, ""): "cursor", "cursor=" + events.WriteCursor(events.CursorEvents, time.Unix(0, 1), long): "cursor",
		"cursor=" + events.WriteCursor(events.CursorEvents, time.Unix(0, 1), "e") + "=": "cursor", "eventId=": "eventId", "eventID=e": "eventID",
	}
	letters := map[string]string{
		"eventId=": "eventId", "cursor=" + dead + "A": "cursor", "cursor=" + events.WriteCursor(events.CursorDead, time.Unix(0, 1), "e"): "cursor", "cursor=" + events.WriteCursor(events.CursorDead, time.Time{}, ""): "cursor",
		"cursor=" + events.WriteCursor(events.CursorEvents, time.Unix(0, 1), "e"): "cursor", "status=DEAD": "status",
	}
	h, archive, _ := apitest.WatchHarness(t)
	for path, more := range map[string]map[string]string{apitest.EventsPath: ofEvents, apitest.DeadLettersPath: letters} {
		for _, rows := range []map[string]string{both, more} {
			for query, want := range rows {
				_, at := apitest.RefusalOf(t, h.Must(t, "GET", path+"?"+query, apitest.KeyFull, "", 400))
				if len(at) != 1 || at["/"+want] == "" {
					t.Errorf("%s?%.60s names %v, want %s", path, query, at, want)
				}
			}
		}
		h.Must(t, "GET", path+"?limit=1&profileId="+strings.Repeat("x", event.MaxFieldLength), apitest.KeyFull, "", 200)
		if path == apitest.EventsPath {
			h.Must(t, "GET", path+"?limit=1&orderingKey="+strings.Repeat("x", event.MaxFieldLength)+"&user="+strings.Repeat("x", event.MaxFieldLength), apitest.KeyFull, "", 200)
		}
		if archive.Asked.Limit != 1 {
			t.Errorf("%s: limit %d", path, archive.Asked.Limit)
		}
		archive.Asked = apitest.SearchCall{}
		h.Must(t, "GET", path+"?event=NOPE&limit=0&from=x&x=y", apitest.KeyFull, "", 400)
		if archive.Asked.Account != "" {
			t.Errorf("%s: the archive was asked", path)
		}
		h.Must(t, "GET", path+"?event=CLICK", apitest.KeyFull, "", 200)
	}
}

// A cursor gives back the place that it was made of, for every id.
func TestCursor(t *testing.T) {
	t.Parallel()
	for _, at := range []time.Time{{}, time.Unix(0, 1).UTC(), time.Unix(0, -1).UTC(), time.Date(2200, 1, 1, 0, 0, 0, 999, time.UTC)} {
		for _, id := range []string{"", "e", "e/1 ü", strings.Repeat("x", event.MaxIDLength)} {
			s := events.WriteCursor(events.CursorEvents, at, id)
			gotAt, gotID, ok := events.ReadCursor(events.CursorEvents, s)
			if !ok || !gotAt.Equal(at) || gotID != id || len(s) > events.MaxCursor || url.QueryEscape(s) != s {
				t.Errorf("%v %q: %v %q %v from %s", at, id, gotAt, gotID, ok, s)
			}
		}
	}
	if s := ParameterSchema(t, "QCursor"); int(*s.MaxLength) != events.MaxCursor {
		t.Errorf("the document bounds a cursor at %d, the code at %d", *s.MaxLength, events.MaxCursor)
	}
	short := base64.RawURLEncoding.EncodeToString(make([]byte, events.CursorHead-1))
	if _, _, ok := events.ReadCursor(0, short); ok {
		t.Error("a cursor without a time is taken")
	}
}

// Whatever is taken as a cursor is what writeCursor makes of its place.
func FuzzCursor(f *testing.F) {
	f.Add(events.WriteCursor(events.CursorEvents, time.Unix(7, 8), "e"))
	f.Add(events.WriteCursor(events.CursorEvents, time.Time{}, ""))
	f.Add("AQ")
	f.Fuzz(func(t *testing.T, s string) {
		if at, id, ok := events.ReadCursor(events.CursorEvents, s); ok && events.WriteCursor(events.CursorEvents, at, id) != s {
			t.Errorf("%q is the cursor of %v %q, which is written in another way", s, at, id)
		}
	})
}

// An event shows when it was accepted and what the receiver answered.
func TestGetEvent_attempts(t *testing.T) {
	t.Parallel()
	h, plane := apitest.EventsHarness(t)
	at := time.Date(2026, 11, 23, 10, 0, 0, 0, time.UTC)
	plane.Records["acme/e1"] = event.Record{
		Event: event.Event{ID: "e1", Channel: "SMS", Name: "DELIVERY", Payload: json.RawMessage(`{}`)}, AcceptedAt: at,
		Deliveries: []event.Delivery{{DeliveryID: "d", URL: "https://a.example/", Status: event.StatusDead, Attempts: []event.Attempt{{
			Attempt: 1, At: at, DurationMs: 12, Timing: &event.Timing{DNSMs: .5, ConnectMs: 1, TLSMs: 2.25, FirstByteMs: 3, Reused: false}, StatusCode: 500, Outcome: "temporary", ErrorClass: "status",
			Response: "no", RequestHeaders: []event.HeaderField{{Name: "Authorization", Value: "Basic ***"}}, ResponseHeaders: []event.HeaderField{{Name: "Vary", Value: "*"}}, HeadersCut: true, NodeID: "n1",
		}}}},
	}
	apitest.Scenario{Method: "GET", URL: apitest.EventsPath + "/e1", Key: apitest.KeyFull, Status: 200, Has: []string{
		`"acceptedAt":"2026-11-23T10:00:00Z"`, `"timing":{"dnsMs":0.5,"connectMs":1,"tlsMs":2.25,"firstByteMs":3,"reused":false}`, `"errorClass":"status"`, `"response":"no"`,
		`"requestHeaders":[{"name":"Authorization","value":"Basic ***"}],"responseHeaders":[{"name":"Vary","value":"*"}],"headersCut":true`,
	}}.On(t, h)
}
