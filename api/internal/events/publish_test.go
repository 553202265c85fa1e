package events_test

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"example.com/belfry/api"
	"example.com/belfry/api/client"
	"example.com/belfry/api/internal/apitest"
	"example.com/belfry/api/internal/rest"
	"example.com/belfry/dispatch/event"
	"example.com/belfry/fsm/model"
)

// One object, an array and lines: one receipt per event in the order of the
// request, and the account is the caller's.
func TestPublish_forms(t *testing.T) {
	t.Parallel()
	full := `{"eventId":"a","channel":"SMS","event":"DELIVERY","format":"F1","applicationId":"app","entityId":"ent","callsConfigurationId":"calls","resource":"res","user":"ana",` +
		`"occurredAt":"2026-11-23T10:00:00+01:00","orderingKey":"k","webhook":{"url":"https://hooks.acme.example/one","contentType":"application/json","notify":true},"payload":{ "a" : [1, 2] }}`
	b := strings.Replace(apitest.SmallestEvent, `{`, `{"eventId":"b",`, 1)
	for name, tt := range map[string]struct {
		media, body string
		ids         []string
	}{
		"one":             {apitest.TypeJSON, " \n" + full + "\n", []string{"a"}},
		"array":           {apitest.TypeJSON, "[" + full + "," + b + "]", []string{"a", "b"}},
		"array of one":    {apitest.TypeJSON + "; charset=utf-8", "[" + b + "]", []string{"b"}},
		"lines":           {apitest.NDJSON, full + "\n\n" + b + "\r\n", []string{"a", "b"}},
		"one line, no \n": {apitest.TypeNDJSON, b, []string{"b"}},
	} {
		h, plane := apitest.EventsHarness(t)
		var want client.Receipts
		for _, id := range tt.ids {
			want.Events = append(want.Events, event.Receipt{EventID: id, Status: event.Accepted})
		}
		var got client.Receipts
		if err := json.Unmarshal([]byte(h.Publish(t, tt.media, tt.body, 202)), &got); err != nil {
			t.Fatal(err)
		}
		if diff := cmp.Diff(want, got); diff != "" {
			t.Errorf("%s: %s", name, diff)
		}
		if len(plane.Events) != len(tt.ids) {
			t.Errorf("%s: %d events were taken, want %d", name, len(plane.Events), len(tt.ids))
		}
		if e, ok := plane.Events["acme/a"]; ok {
			notify := true
			want := &event.Event{
				Account: apitest.Acme, ID: "a", GivenID: true, Channel: "SMS", Name: "DELIVERY", Format: "F1", ApplicationID: "app", EntityID: "ent", CallsConfigurationID: "calls",
				Resource: "res", User: "ana", OccurredAt: time.Date(2026, 11, 23, 9, 0, 0, 0, time.UTC), ReceivedAt: h.Options.Now(), OrderingKey: "k",
				Webhook: &event.Webhook{URL: "https://hooks.acme.example/one", ContentType: apitest.TypeJSON, Notify: &notify}, Payload: json.RawMessage(`{"a":[1,2]}`),
			}
			if diff := cmp.Diff(want, e); diff != "" {
				t.Errorf("%s: %s", name, diff)
			}
		}
	}
}

// An event without an id gets one, another each time; one that asks for no
// delivery is taken too.
func TestPublish_madeIDsAndNoNotify(t *testing.T) {
	t.Parallel()
	h, plane := apitest.EventsHarness(t)
	silent := strings.Replace(apitest.SmallestEvent, `{`, `{"webhook":{"notify":false},`, 1)
	var got client.Receipts
	if err := json.Unmarshal([]byte(h.Publish(t, apitest.TypeJSON, "["+apitest.SmallestEvent+","+silent+"]", 202)), &got); err != nil {
		t.Fatal(err)
	}
	first, second := got.Events[0].EventID, got.Events[1].EventID
	if len(first) != 36 || first >= second {
		t.Errorf("ids %s and %s, want two UUIDs in the order of time", first, second)
	}
	if e := plane.Events[apitest.JoinPath(apitest.Acme, second)]; e == nil || !e.Suppressed() || e.GivenID {
		t.Errorf("notify: false came through as %+v", e)
	}
}

// A refusal points at the member, in each form of a body.
func TestPublish_pointers(t *testing.T) {
	t.Parallel()
	nested := func(n int) string {
		return `{"channel":"SMS","event":"DELIVERY","payload":` + strings.Repeat(`{"a":`, n-1) + "{}" + strings.Repeat("}", n-1) + "}"
	}
	with := func(member string) string { return strings.Replace(apitest.SmallestEvent, `{`, `{`+member+`,`, 1) }
	for name, tt := range map[string]struct{ event, pointer, text string }{
		"reserved channel":  {strings.NewReplacer("SMS", "BELFRY", "DELIVERY", "delivery.dead").Replace(apitest.SmallestEvent), "/channel", "is reserved for system events"},
		"unknown member":    {with(`"colour":"` + apitest.Canary + `"`), "/colour", "is not a known event field"},
		"another case":      {with(`"EventId":"x"`), "/EventId", "is not a known event field"},
		"below":             {with(`"webhook":{"retries":1}`), "/webhook/retries", "is not a known event field"},
		"unknown channel":   {strings.Replace(apitest.SmallestEvent, "SMS", apitest.Canary, 1), "/channel", "is not a known channel"},
		"unknown event":     {strings.Replace(apitest.SmallestEvent, "DELIVERY", apitest.Canary, 1), "/event", "is not an event of this channel"},
		"no payload":        {`{"channel":"SMS","event":"DELIVERY"}`, "/payload", "must not be null or absent"},
		"payload of a list": {strings.Replace(apitest.SmallestEvent, `{}`, `[]`, 1), "/payload", "must be an object"},
		"id":                {with(`"eventId":".."`), "/eventId", "must not be . or .."},
		"given twice":       {with(`"channel":"SMS"`), "/channel", "is given twice"},
		"time":              {with(`"occurredAt":"yesterday"`), "/occurredAt", "must be a time"},
		"url":               {with(`"webhook":{"url":"ftp://x"}`), "/webhook/url", "must be an absolute http or https URL"},
		"form":              {with(`"webhook":{"contentType":"text/xml"}`), "/webhook/contentType", "must be application/json, application/xml or application/x-www-form-urlencoded"},
		"one level more":    {nested(event.MaxJSONDepth + 1), "", "is nested deeper than 32 levels"},
	} {
		for form, at := range map[string]string{"one": "", "array": "/1", "lines": "/1"} {
			h, plane := apitest.EventsHarness(t)
			media, body := apitest.TypeJSON, tt.event
			switch form {
			case "array":
				body = "[" + apitest.SmallestEvent + "," + tt.event + "]"
			case "lines":
				media, body = apitest.NDJSON, apitest.SmallestEvent+"\n"+tt.event+"\n"
			}
			answer := h.Publish(t, media, body, 400)
			p, fields := apitest.RefusalOf(t, answer)
			want := at + tt.pointer
			if got, ok := fields[want]; want != "" && (!ok || len(fields) != 1 || !strings.HasPrefix(got, tt.text)) {
				t.Errorf("%s in %s: %v, want %s: %s", name, form, fields, want, tt.text)
			}
			if want == "" && (len(fields) > 0 || p.Detail != "the body "+tt.text) {
				t.Errorf("%s in %s: %s", name, form, answer)
			}
			if len(plane.Events) > 0 {
				t.Errorf("%s in %s: a part of the request was taken", name, form)
			}
			if strings.Contains(answer, apitest.Canary) || strings.Contains(h.Log.String(), apitest.Canary) {
				t.Errorf("%s in %s: a value of the request is repeated\n%s", name, form, answer)
			}
		}
	}
	h, _ := apitest.EventsHarness(t)
	h.Publish(t, apitest.TypeJSON, nested(event.MaxJSONDepth), 202)
	for name, body := range map[string]string{"empty": " ", "no event": "[]", "word": "true", "cut": apitest.SmallestEvent[:20], "two": apitest.SmallestEvent + apitest.SmallestEvent, "UTF-8": "{\"a\":\"\xff\"}"} {
		if p, fields := apitest.RefusalOf(t, h.Publish(t, apitest.TypeJSON, body, 400)); len(fields) > 0 || !strings.HasPrefix(p.Detail, "the body ") {
			t.Errorf("%s: %+v", name, p)
		}
	}
}

// The limits of a request, at them and one above.
func TestPublish_limits(t *testing.T) {
	t.Parallel()
	sized := func(n int) string {
		e := strings.Replace(apitest.SmallestEvent, `{}`, `{"a":""}`, 1)
		return strings.Replace(e, `""`, `"`+strings.Repeat("x", n-len(e))+`"`, 1)
	}
	h, plane := apitest.EventsHarness(t, func(o *api.Options) { o.Limits.BatchEvents, o.Limits.EventBytes, o.Limits.EventBody = 3, 200, 900 })
	list := func(n int) string {
		return "[" + strings.Repeat(apitest.SmallestEvent+",", n-1) + apitest.SmallestEvent + "]"
	}
	h.Publish(t, apitest.TypeJSON, list(3), 202)
	h.Publish(t, apitest.NDJSON, strings.Repeat(apitest.SmallestEvent+"\n", 3), 202)
	for media, body := range map[string]string{apitest.TypeJSON: list(4), apitest.NDJSON: strings.Repeat(apitest.SmallestEvent+"\n", 4)} {
		if _, at := apitest.RefusalOf(t, h.Publish(t, media, body, 400)); at["/3"] != "exceeds the maximum number of events per request: 3" {
			t.Errorf("%s: four events of three: %v", media, at)
		}
	}
	h.Publish(t, apitest.TypeJSON, sized(200), 202)
	if p, _ := apitest.RefusalOf(t, h.Publish(t, apitest.TypeJSON, sized(201), 413)); p.Code != model.CodeTooLarge || p.Detail != "the body is larger than the limit of 200 bytes for one event" {
		t.Errorf("an event one byte too large: %+v", p)
	}
	if _, at := apitest.RefusalOf(t, h.Publish(t, apitest.TypeJSON, "["+sized(200)+","+sized(201)+"]", 413)); at["/1"] == "" {
		t.Errorf("an event one byte too large in an array: %v", at)
	}
	n := len(plane.Events)
	h.Publish(t, apitest.TypeJSON, apitest.SmallestEvent+strings.Repeat(" ", 900-len(apitest.SmallestEvent)), 202)
	p, _ := apitest.RefusalOf(t, h.Publish(t, apitest.TypeJSON, apitest.SmallestEvent+strings.Repeat(" ", 901-len(apitest.SmallestEvent)), 413))
	if p.Code != model.CodeTooLarge || p.Detail != "the body is larger than the limit of 900 bytes" || len(plane.Events) != n+1 {
		t.Errorf("a body one byte too large: %+v", p)
	}
}

// The number of events in a request is 1000 unless the node takes fewer; more
// cannot be set.
func TestLimits_batchEvents(t *testing.T) {
	t.Parallel()
	h, _ := apitest.EventsHarness(t)
	list := "[" + strings.Repeat(apitest.SmallestEvent+",", event.MaxBatchEvents-1) + apitest.SmallestEvent + "]"
	h.Publish(t, apitest.TypeJSON, list, 202)
	if _, at := apitest.RefusalOf(t, h.Publish(t, apitest.TypeJSON, strings.Replace(list, "]", ","+apitest.SmallestEvent+"]", 1), 400)); at["/"+strconv.Itoa(event.MaxBatchEvents)] == "" {
		t.Errorf("one event too many: %v", at)
	}
}

func TestPublish_mediaTypes(t *testing.T) {
	t.Parallel()
	h, plane := apitest.EventsHarness(t)
	for _, media := range []string{"text/plain", "application/cloudevents+xml", "application/vnd.acme+json", "application/x-www-form-urlencoded", "json", ""} {
		p, _ := apitest.RefusalOf(t, h.Publish(t, media, apitest.SmallestEvent, 415))
		if p.Code != rest.CodeMediaType || p.Detail != "the Content-Type must be application/json or application/x-ndjson or application/cloudevents+json or application/cloudevents-batch+json" {
			t.Errorf("%q: %+v", media, p)
		}
	}
	if len(plane.Events) > 0 {
		t.Error("something was taken")
	}
}

// eventPolicy refuses the URLs that it lists.
type eventPolicy map[string]error

func (p eventPolicy) CheckURL(raw string) error { return p[raw] }

// A URL that came with an event is asked about before anything is taken.
func TestPublish_urlPolicy(t *testing.T) {
	t.Parallel()
	const good, bad, broken = "https://hooks.acme.example/in", "https://10.0.0.1/", "https://broken.example/"
	h, plane := apitest.EventsHarness(t, func(o *api.Options) {
		o.URLs = eventPolicy{bad: model.Errorf(model.CodeInvalid, "must not lead into a private network"), broken: errors.New("secret place: the rules cannot be read")}
	})
	to := func(url string) string {
		return strings.Replace(apitest.SmallestEvent, `{`, `{"webhook":{"url":"`+url+`"},`, 1)
	}
	silent := strings.Replace(apitest.SmallestEvent, `{`, `{"webhook":{"notify":false},`, 1)
	for pointer, send := range map[string][2]string{
		"/webhook/url":   {apitest.TypeJSON, to(bad)},
		"/0/webhook/url": {apitest.TypeJSON, "[" + to(bad) + "]"},
		"/2/webhook/url": {apitest.TypeJSON, "[" + to(good) + "," + silent + "," + to(bad) + "]"},
		"/1/webhook/url": {apitest.NDJSON, to(good) + "\n" + to(bad)},
	} {
		if _, at := apitest.RefusalOf(t, h.Publish(t, send[0], send[1], 400)); len(at) != 1 || at[pointer] != "must not lead into a private network" {
			t.Errorf("%v, want it at %s", at, pointer)
		}
	}
	if answer := h.Publish(t, apitest.TypeJSON, to(broken), 500); strings.Contains(answer, "secret place") {
		t.Errorf("the answer shows an inner error\n%s", answer)
	}
	if len(plane.Events) > 0 {
		t.Error("something was taken")
	}
	h.Publish(t, apitest.TypeJSON, "["+to(good)+","+silent+","+apitest.SmallestEvent+"]", 202)
}

// What the event plane answers, in each form of a body.
func TestPublish_refusedByThePlane(t *testing.T) {
	t.Parallel()
	conflict := func(fields ...string) *model.Error {
		e := &model.Error{Code: model.CodeConflict, Message: "was used before for an event with another content", Field: fields[0]}
		for _, f := range fields[1:] {
			e.Fields = append(e.Fields, model.FieldError{Field: f, Message: e.Message})
		}
		return e
	}
	busy := func(code model.Code, after int) *model.Error {
		return &model.Error{Code: code, Message: "the reason", RetryAfter: after}
	}
	for name, tt := range map[string]struct {
		body     string
		fail     error
		status   int
		pointers []string
		retry    string
	}{
		"conflict of one":    {apitest.SmallestEvent, conflict("/0/eventId"), 409, []string{"/eventId"}, ""},
		"too much at once":   {apitest.SmallestEvent, busy(model.CodeLimit, 7), 429, nil, "7"},
		"too much, no time":  {apitest.SmallestEvent, busy(model.CodeLimit, 0), 429, nil, "1"},
		"no leader":          {apitest.SmallestEvent, busy(model.CodeUnavailable, 2), 503, nil, "2"},
		"outcome unknown":    {apitest.SmallestEvent, busy(model.CodeUnknownOutcome, 3), 503, nil, ""},
		"too large together": {apitest.SmallestEvent, busy(model.CodeTooLarge, 0), 413, nil, ""},
		"inner fault":        {apitest.SmallestEvent, errors.New("the reason"), 500, nil, ""},
	} {
		h, plane := apitest.EventsHarness(t)
		plane.Fail = tt.fail
		code := model.CodeOf(tt.fail)
		body := apitest.Scenario{
			Method: "POST", URL: apitest.EventsPath, Key: apitest.KeyFull, Body: tt.body, Status: tt.status,
			Headers: map[string]string{"Retry-After": tt.retry, apitest.HeaderErrorCode: string(code)},
		}.On(t, h)
		p, at := apitest.RefusalOf(t, body)
		if p.Code != code || len(at) != len(tt.pointers) {
			t.Errorf("%s: %+v", name, p)
		}
		for _, pt := range tt.pointers {
			if at[pt] == "" {
				t.Errorf("%s: %v, want %s", name, at, pt)
			}
		}
		if shown := strings.Contains(p.Detail, "the reason"); len(tt.pointers) == 0 && shown != (code != model.CodeInternal) {
			t.Errorf("%s: %s", name, p.Detail)
		}
	}
}

// An id of another event refuses a single event. In a list, also of one, its
// receipt says so, and the others are accepted.
func TestPublish_conflict(t *testing.T) {
	t.Parallel()
	h, _ := apitest.EventsHarness(t)
	e := func(id, payload string) string {
		return `{"eventId":"` + id + `","channel":"SMS","event":"DELIVERY","payload":` + payload + `}`
	}
	cloud := func(data string) string {
		return `{"specversion":"1.0","id":"1","source":"/s","type":"SMS.DELIVERY","data":` + data + `}`
	}
	h.Publish(t, apitest.TypeJSON, e("a", `{"n":1,"m":2}`), 202)
	h.Publish(t, apitest.TypeJSON, e("a", `{"m":2.0,"n":1}`), 202)
	h.Publish(t, apitest.TypeCloudEvent, cloud(`{"n":1}`), 202)
	for at, body := range map[string]string{
		"/eventId":   h.Publish(t, apitest.TypeJSON, e("a", `{"n":2}`), 409),
		"/id":        h.Publish(t, apitest.TypeCloudEvent, cloud(`{"n":2}`), 409),
		"/0/eventId": h.Publish(t, apitest.TypeJSON, "["+e("a", `{"n":2}`)+"]", 409),
		"/1/eventId": h.Publish(t, apitest.TypeNDJSON, e("b", `{}`)+"\n"+e("a", `{"n":2}`), 409),
		"/2/eventId": h.Publish(t, apitest.TypeJSON, "["+e("b", `{}`)+","+e("c", `{}`)+","+e("c", `{"n":2}`)+"]", 409),
		"/0/id":      h.Publish(t, apitest.TypeCloudBatch, "["+cloud(`{"n":2}`)+"]", 409),
	} {
		if p, fields := apitest.RefusalOf(t, body); p.Code != model.CodeConflict || fields[at] == "" {
			t.Errorf("%s: %s", at, body)
		}
	}
	if got := h.Publish(t, apitest.TypeJSON, "["+e("b", `{}`)+"]", 202); !strings.Contains(got, "ACCEPTED") {
		t.Errorf("an event of the refused requests: %s", got)
	}
}

// An event is shown with deliveries and attempts to its own account only.
func TestGetEvent(t *testing.T) {
	t.Parallel()
	h, plane := apitest.EventsHarness(t)
	at := time.Date(2026, 11, 23, 10, 0, 0, 0, time.UTC)
	e := event.Event{Account: apitest.Acme, ID: "e/1 ü", Channel: "SMS", Name: "DELIVERY", ReceivedAt: at, Payload: json.RawMessage(`{"a":1}`)}
	plane.Records["acme/e/1 ü"] = event.Record{
		Event: e, Unreachable: []string{"n3"},
		Deliveries: []event.Delivery{
			{DeliveryID: "d-1", ProfileID: "p", SubscriptionIDs: []string{"s"}, URL: "https://a.example/", Status: event.StatusDelivered, NextAttemptAt: &at, Attempts: []event.Attempt{{Attempt: 1, At: at, StatusCode: 200, Outcome: "delivered", NodeID: "n1", WebhookID: "d-1"}}},
			{DeliveryID: "d-2", URL: "https://b.example/", Status: event.StatusRetrying, NextAttemptAt: &at},
		},
	}
	plane.Events["acme/bare"] = &event.Event{Account: apitest.Acme, ID: "bare", Channel: "SMS", Name: "DELIVERY", ReceivedAt: at, Payload: json.RawMessage(`{}`)}
	const url = apitest.EventsPath + "/e%2F1%20%C3%BC"
	var got struct {
		EventID    string           `json:"eventId"`
		Payload    map[string]int   `json:"payload"`
		Deliveries []map[string]any `json:"deliveries"`
		Nodes      []string         `json:"unreachableNodes"`
	}
	if err := json.Unmarshal([]byte(h.Must(t, "GET", url, apitest.KeyFull, "", 200)), &got); err != nil {
		t.Fatal(err)
	}
	if got.EventID != e.ID || got.Payload["a"] != 1 || len(got.Deliveries) != 2 || len(got.Nodes) != 1 || got.Nodes[0] != "n3" {
		t.Errorf("the record is %+v", got)
	}
	if _, has := got.Deliveries[0]["nextAttemptAt"]; has {
		t.Error("a delivery that is over has a next attempt")
	}
	if next := got.Deliveries[1]["nextAttemptAt"]; next != "2026-11-23T10:00:00Z" {
		t.Errorf("the next attempt is at %v", next)
	}
	if bare := h.Must(t, "GET", apitest.EventsPath+"/bare", apitest.KeyFull, "", 200); !strings.Contains(bare, `"deliveries":[]`) || strings.Contains(bare, "unreachableNodes") {
		t.Errorf("an event without deliveries: %s", bare)
	}

	apitest.Scenario{Method: "GET", URL: url + "?acceptedAt=noon", Key: apitest.KeyFull, Status: 400, Has: []string{"acceptedAt", "RFC 3339"}}.On(t, h)
	none := apitest.Scenario{Method: "GET", URL: apitest.EventsPath + "/none", Key: apitest.KeyFull, Status: 404, Has: []string{"there is no such event, or it is no longer kept"}}.On(t, h)
	h.AddKey(t, "reader-of-the-other-account", model.Key{Account: apitest.Other, Scopes: []model.Scope{model.ScopeEventsRead}})
	other := h.Must(t, "GET", url, "reader-of-the-other-account", "", 404)
	if a, b := apitest.WithoutID(t, none), apitest.WithoutID(t, other); a != b {
		t.Errorf("another account's event is told from one that is not there:\n%s\n%s", a, b)
	}
	apitest.Scenario{Method: "GET", URL: apitest.EventsPath + "/" + strings.Repeat("x", event.MaxIDLength+1), Key: apitest.KeyFull, Status: 400, Has: []string{`"/eventId"`}}.On(t, h)
	h.Must(t, "GET", apitest.EventsPath+"/"+strings.Repeat("x", event.MaxIDLength), apitest.KeyFull, "", 404)
	h.Must(t, "GET", apitest.EventsPath+"/%07", apitest.KeyFull, "", 400)
	plane.Fail = &model.Error{Code: model.CodeUnavailable, Message: "there is no leader right now", RetryAfter: 3}
	apitest.Scenario{Method: "GET", URL: url, Key: apitest.KeyFull, Status: 503, Headers: map[string]string{"Retry-After": "3"}}.On(t, h)
}

// fakeIntake records what it is told, and refuses with err.
type fakeIntake struct {
	err      error
	calls    []string
	accounts []string
}

func (f *fakeIntake) Enter(_ context.Context, account string, bytes int) error {
	f.accounts = append(f.accounts, account)
	f.calls = append(f.calls, fmt.Sprintf("enter %d", bytes))
	return f.err
}

func (f *fakeIntake) Leave(account string, bytes, deliveries int) {
	f.accounts = append(f.accounts, account)
	f.calls = append(f.calls, fmt.Sprintf("leave %d %d", bytes, deliveries))
}

// A post that has entered leaves, whatever becomes of it. One that is refused is not parsed.
func TestPublish_intake(t *testing.T) {
	t.Parallel()
	intake := &fakeIntake{}
	h, _ := apitest.EventsHarness(t, func(o *api.Options) { o.Intake = intake })
	h.Publish(t, apitest.TypeJSON, apitest.SmallestEvent, 202)
	h.Publish(t, apitest.TypeJSON, "{", 400)
	intake.err = &model.Error{Code: model.CodeLimit, Message: "overloaded", RetryAfter: 3}
	res := h.Do(t, apitest.Scenario{Method: "POST", URL: apitest.EventsPath, Key: apitest.KeyFull, Body: "{{", Header: map[string]string{"Content-Type": apitest.TypeJSON}})
	if res.Code != 429 || res.Header().Get("Retry-After") != "3" {
		t.Errorf("the refusal has status %d and headers %v", res.Code, res.Header())
	}
	want := []string{fmt.Sprintf("enter %d", len(apitest.SmallestEvent)), fmt.Sprintf("leave %d 0", len(apitest.SmallestEvent)), "enter 1", "leave 1 0", "enter 2"}
	if diff := cmp.Diff(want, intake.calls); diff != "" {
		t.Error(diff)
	}
}

// INV api-own-turns.
func TestPublish_turns(t *testing.T) {
	t.Parallel()
	const service = "service-key-of-acme-tests"
	const plain, cloud = `{"accountId":"other","channel":"SMS","event":"DELIVERY","payload":{}}`, `{"specversion":"1.0","id":"e","source":"s","type":"SMS.DELIVERY","accountid":"other","data":{}}`
	binary := map[string]string{"Ce-Id": "e", "Ce-Specversion": "1.0", "Ce-Accountid": apitest.Other}
	intake := &fakeIntake{}
	h, _ := apitest.EventsHarness(t, func(o *api.Options) { o.Intake = intake })
	h.AddKey(t, service, model.Key{Account: apitest.Acme, Scopes: []model.Scope{model.ScopeEventsWrite, model.ScopeAdminEvents}})
	for name, tc := range map[string]struct {
		media, query, body string
		header             map[string]string
		want               string
	}{
		"single":         {media: apitest.TypeJSON, body: plain, want: apitest.Other},
		"mixed":          {media: apitest.TypeJSON, body: "[" + apitest.SmallestEvent + "," + plain + "," + plain + "]", want: apitest.Other},
		"lenient":        {media: apitest.TypeNDJSON, query: "?handling=lenient", body: plain + "\n" + plain, want: apitest.Other},
		"cloud":          {media: apitest.TypeCloudEvent, body: cloud, want: apitest.Other},
		"cloud batch":    {media: apitest.TypeCloudBatch, body: "[" + cloud + "]", want: apitest.Other},
		"binary":         {media: apitest.TypeJSON, body: "{}", header: binary, want: apitest.Other},
		"lenient binary": {media: apitest.TypeJSON, query: "?handling=lenient", body: "{}", header: binary, want: apitest.Other},
		"header":         {media: apitest.TypeJSON, body: apitest.SmallestEvent, header: map[string]string{rest.HeaderAccount: apitest.Other}, want: apitest.Other},
		"disagreeing":    {media: apitest.TypeJSON, body: plain, header: map[string]string{rest.HeaderAccount: apitest.Acme}, want: apitest.Acme},
		"unknown":        {media: apitest.TypeJSON, body: `{"accountId":"none"}`, want: apitest.Acme},
		"none":           {media: apitest.TypeJSON, body: apitest.SmallestEvent, want: apitest.Acme},
	} {
		header := map[string]string{"Content-Type": tc.media}
		maps.Copy(header, tc.header)
		turns := func(key string) []string {
			intake.accounts = nil
			h.Do(t, apitest.Scenario{Method: "POST", URL: apitest.EventsPath + tc.query, Key: key, Body: tc.body, Header: header, OffSpec: true})
			return intake.accounts
		}
		if got := turns(service); !slices.Equal(got, []string{tc.want, tc.want}) {
			t.Errorf("%s: entered and left as %q, want %s", name, got, tc.want)
		}
		if got := turns(apitest.KeyFull); slices.Contains(got, apitest.Other) {
			t.Errorf("%s: a key without admin:events entered and left as %q", name, got)
		}
	}
}
