package events_test

import (
	"net/http"
	"net/url"
	"strings"
	"testing"

	"example.com/belfry/api/client"
	"example.com/belfry/api/console/internal/consoletest"
	"example.com/belfry/api/console/internal/fakeapi"
	"example.com/belfry/api/console/internal/web"
	"example.com/belfry/dispatch/event"
	"example.com/belfry/fsm/model"
)

// The filters of the list go to the API under its own names, with the cursor.
func TestEvents_filters(t *testing.T) {
	t.Parallel()
	api := fakeapi.New().Set("GET /events/1/events", fakeapi.Parts("events", []client.EventSummary{}))
	c := consoletest.New(t, api)
	for path, want := range map[string]string{
		"/events?channel=SMS&event=DELIVERY&status=DEAD&profileId=p&subscriptionId=s&applicationId=a&entityId=e&resource=r&user=u&orderingKey=%2B1&cursor=c": "applicationId=a&channel=SMS&cursor=c&entityId=e&event=DELIVERY&limit=50&orderingKey=%2B1&profileId=p&resource=r&status=DEAD&subscriptionId=s&user=u",
		"/events?within=1h": "from=2026-11-26T11%3A00%3A00Z&limit=50",
		"/events?from=2026-11-26T10:00&to=2026-11-26T11:30&within=1h": "from=2026-11-26T10%3A00%3A00Z&limit=50&to=2026-11-26T11%3A30%3A00Z",
	} {
		before := len(api.Seen("GET /events/1/events"))
		if res := consoletest.Get(t, c, path); res.Code != http.StatusOK {
			t.Fatalf("%s: %d", path, res.Code)
		}
		calls := api.Seen("GET /events/1/events")[before:]
		if len(calls) != 1 || calls[0].Query != want {
			t.Errorf("%s asks for %v, want %s", path, calls, want)
		}
	}
}

// What is wrong with a filter is said at its field, with what was typed.
func TestEvents_badFilter(t *testing.T) {
	t.Parallel()
	api := fakeapi.New().Set("GET /events/1/events", model.Invalid("event", "is not an event of this channel"))
	c := consoletest.New(t, api)
	for path, want := range map[string]string{
		"/events?channel=SMS&event=NOPE": "Is not an event of this channel",
		"/events?from=yesterday":         "Enter a time in UTC, such as",
	} {
		res := consoletest.Get(t, c, path)
		if res.Code != http.StatusUnprocessableEntity || !strings.Contains(res.Body.String(), want) || !strings.Contains(res.Body.String(), "field-errors") {
			t.Errorf("%s: %d\n%s", path, res.Code, res.Body)
		}
		consoletest.CheckPage(t, c, res.Body.String())
	}
	if n := len(api.Seen("GET /events/1/events")); n != 1 {
		t.Errorf("the API was asked %d times; a time that is none does not get there", n)
	}
}

// The stream of the API reaches the browser as it is, with the caller's token.
func TestTail_stream(t *testing.T) {
	t.Parallel()
	lines := tailLines("shop")
	api := fakeapi.New().Set("GET /events/1/tail", fakeapi.Streamed{Lines: lines})
	res := consoletest.Get(t, consoletest.New(t, api), "/tail/stream?channel=SMS&status=DEAD")
	if res.Code != http.StatusOK || res.Header().Get("Content-Type") != "text/event-stream" || res.Body.String() != lines {
		t.Errorf("%d %v\n%s", res.Code, res.Header(), res.Body)
	}
	calls := api.Seen("GET /events/1/tail")
	if len(calls) != 1 || calls[0].Query != "channel=SMS&status=DEAD" || calls[0].Auth != "IBSSO "+fakeapi.Token {
		t.Errorf("the API was asked %v", calls)
	}
}

// What the API says against a tail reaches the script.
func TestTail_refused(t *testing.T) {
	t.Parallel()
	api := fakeapi.New().Set("GET /events/1/tail", model.Errorf(model.CodeLimit, "the account has 20 live tails"))
	res := consoletest.Get(t, consoletest.New(t, api), "/tail/stream")
	if res.Code != http.StatusTooManyRequests || !strings.Contains(res.Body.String(), "20 live tails") {
		t.Errorf("%d\n%s", res.Code, res.Body)
	}
}

func TestDeadLetters_replay(t *testing.T) {
	t.Parallel()
	api := fakeapi.New().Set("POST /events/1/dead-letters/d-1/replay", map[string]string{"deliveryId": "d-1"})
	c := consoletest.New(t, api)
	for back, want := range map[string]string{
		web.Prefix + "/dead-letters?channel=SMS": web.Prefix + "/dead-letters?channel=SMS",
		"//evil.example/":                        web.Prefix + "/",
		"":                                       web.Prefix + "/dead-letters",
	} {
		res := consoletest.Post(t, c, "/dead-letters/d-1/replay", url.Values{"back": {back}})
		if res.Code != http.StatusSeeOther || res.Header().Get("Location") != want {
			t.Errorf("back to %q: %d %q, want %q", back, res.Code, res.Header().Get("Location"), want)
		}
	}
	if n := len(api.Seen("POST /events/1/dead-letters/d-1/replay")); n != 3 {
		t.Errorf("%d replays, want 3", n)
	}
}

func TestReplays_start(t *testing.T) {
	t.Parallel()
	api := fakeapi.New().Set("POST /events/1/replays", replayOf("r-9", "orders", event.ReplayRunning))
	c := consoletest.New(t, api)
	for _, tt := range []struct {
		values url.Values
		want   string // in the page, or the place of a redirect
		body   string // that the API got
	}{
		{url.Values{"filter.profileId": {"orders"}, "filter.to": {"2026-11-26T10:00"}, "rate": {"7"}}, web.Prefix + "/replays/r-9", `{"filter":{"profileId":"orders","to":"2026-11-26T10:00:00Z","status":"DEAD"},"rate":7}`},
		{url.Values{"all": {"true"}, "rate": {"7"}}, web.Prefix + "/replays/r-9", `{"rate":7,"all":true}`},
		{url.Values{"rate": {"7"}}, "the whole account", ""},
		{url.Values{"all": {"true"}, "filter.channel": {"SMS"}, "rate": {"7"}}, "Cannot be combined with filters", ""},
		{url.Values{"all": {"true"}, "rate": {"0"}}, "between 1 and 10000", ""},
		{url.Values{"filter.from": {"soon"}, "rate": {"1"}}, "Enter a time", ""},
	} {
		before := len(api.Seen("POST /events/1/replays"))
		res := consoletest.Post(t, c, "/new-replay", tt.values)
		calls := api.Seen("POST /events/1/replays")[before:]
		if tt.body != "" {
			if res.Header().Get("Location") != tt.want || len(calls) != 2 || calls[0].Body != tt.body || calls[1].Body != tt.body { // counted, then started
				t.Errorf("%v: %d %q %v", tt.values, res.Code, res.Header().Get("Location"), calls)
			}
			continue
		}
		if res.Code != http.StatusUnprocessableEntity || !strings.Contains(res.Body.String(), tt.want) || len(calls) != 0 {
			t.Errorf("%v: %d %v\n%s", tt.values, res.Code, calls, res.Body)
		}
		consoletest.CheckPage(t, c, res.Body.String())
	}
}

func TestReplays_cancel(t *testing.T) {
	t.Parallel()
	api := fakeapi.New().Set("POST /events/1/replays/r-1/cancel", replayOf("r-1", "orders", event.ReplayCancelled))
	res := consoletest.Post(t, consoletest.New(t, api), "/replays/r-1/cancel", nil)
	if res.Header().Get("Location") != web.Prefix+"/replays/r-1" || len(api.Seen("POST /events/1/replays/r-1/cancel")) != 1 {
		t.Errorf("%d %v", res.Code, res.Header())
	}
}

func TestTestEvent_publish(t *testing.T) {
	t.Parallel()
	const path = "/test-event/SMS/DELIVERY"
	values := url.Values{"applicationId": {"shop"}, "payload": {`{"a": 1}`}}
	receipt := func(n int) any {
		return map[string]any{"events": []event.Receipt{{EventID: "e-1", Status: event.Accepted, Deliveries: n}}}
	}
	api := fakeapi.New().Set("POST /events/1/events", receipt(2))
	c := consoletest.New(t, api)
	if res := consoletest.Post(t, c, path, values); res.Header().Get("Location") != web.Prefix+"/events/e-1" {
		t.Errorf("published: %d %v", res.Code, res.Header())
	}
	if got := api.Seen("POST /events/1/events"); len(got) != 1 || got[0].Body != `{"channel":"SMS","event":"DELIVERY","applicationId":"shop","payload":{"a":1}}` {
		t.Errorf("the API got %v", got)
	}
	api.Set("POST /events/1/events", receipt(0))
	if res := consoletest.Post(t, c, path, values); res.Header().Get("Location") != web.Prefix+"/match?applicationId=shop&channel=SMS&event=DELIVERY" {
		t.Errorf("nobody subscribes: %d %v", res.Code, res.Header())
	}
	api.Set("POST /events/1/events", model.Invalid("/applicationId", "must be at most 255 bytes long"))
	res := consoletest.Post(t, c, path, values)
	if res.Code != http.StatusUnprocessableEntity || !strings.Contains(res.Body.String(), `aria-describedby="f-applicationId-error"`) {
		t.Errorf("refused: %d\n%s", res.Code, res.Body)
	}
	consoletest.CheckPage(t, c, res.Body.String())
	before := len(api.Seen("POST /events/1/events"))
	res = consoletest.Post(t, c, path, url.Values{"payload": {`{"a":`}})
	if res.Code != http.StatusUnprocessableEntity || !strings.Contains(res.Body.String(), "Enter valid JSON") || !strings.Contains(res.Body.String(), `{&#34;a&#34;:`) {
		t.Errorf("not JSON: %d\n%s", res.Code, res.Body)
	}
	if len(api.Seen("POST /events/1/events")) != before {
		t.Error("what is not JSON was sent to the API")
	}
}

func TestTestEvent_preview(t *testing.T) {
	t.Parallel()
	api := fakeapi.New().Set("POST /events/1/match", sampleMatch)
	c := consoletest.New(t, api)
	res := consoletest.Post(t, c, "/test-event/SMS/DELIVERY/preview", url.Values{"applicationId": {"shop"}, "payload": {`{"kept":1}`}})
	body := res.Body.String()
	if res.Code != http.StatusOK || !strings.Contains(body, "2 matching subscriptions") || !strings.Contains(body, "kept") || !strings.Contains(body, `value="shop"`) {
		t.Errorf("%d\n%s", res.Code, body)
	}
	consoletest.CheckPage(t, c, body)
	if res := consoletest.Get(t, c, "/test-event/SMS/DELIVERY/preview"); res.Header().Get("Location") != web.Prefix+"/test-event/SMS/DELIVERY" {
		t.Errorf("a reload goes to %q", res.Header().Get("Location"))
	}
}

// What is not there is said to be not there.
func TestEvents_missing(t *testing.T) {
	t.Parallel()
	c := consoletest.New(t, fakeapi.New().Set("GET /events/1/events/order-1", fakeapi.SampleRecord("order-1", "shop")))
	for path, want := range map[string]string{
		"/events/order-1/deliveries/d-1/9": "Attempt not found", "/events/order-1/deliveries/d-1/x": "Attempt not found",
		"/events/order-1/deliveries/d-9/1": "Attempt not found", "/events/order-2": "Not found", "/test-event/SMS/NOTHING": "Event type not found",
	} {
		if res := consoletest.Get(t, c, path); res.Code != http.StatusNotFound || !strings.Contains(res.Body.String(), want) {
			t.Errorf("%s: %d\n%s", path, res.Code, res.Body)
		}
	}
}
