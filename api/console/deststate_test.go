package console

import (
	"net/http"
	"strings"
	"testing"
	"time"

	"example.com/belfry/dispatch/event"
	"example.com/belfry/fsm/model"
)

func TestStateOf(t *testing.T) {
	t.Parallel()
	at := now.Add(time.Minute)
	for name, tc := range map[string]struct {
		d           event.DestinationState
		words, tone string
		until       bool
		why         string
	}{
		"well":      {event.DestinationState{Breaker: event.BreakerClosed}, "healthy", "ok", false, ""},
		"failing":   {event.DestinationState{Failed: 1}, "failing", "warn", false, "1 attempt failed in a row."},
		"half-open": {event.DestinationState{Breaker: event.BreakerHalfOpen, BreakerUntil: &at, Failed: 7, Unanswered: 5}, "circuit open", "bad", false, "7 attempts failed in a row, the last 5 without a response."},
		"open":      {event.DestinationState{Breaker: event.BreakerOpen, BreakerUntil: &at, Failed: 20}, "circuit open", "bad", true, "20 attempts failed in a row."},
		"held":      {event.DestinationState{Breaker: event.BreakerOpen, BreakerUntil: &now, HeldUntil: &at, Failed: 3}, "throttled", "warn", true, "The endpoint requested a delay (Retry-After)."},
		"throttled": {event.DestinationState{Throttled: true}, "rate limited", "info", false, "The profile's rate limit was reached."},
		"disabled":  {event.DestinationState{Disabled: true, HeldUntil: &at}, "disabled", "warn", false, ""},
		"retrying":  {event.DestinationState{Failed: 1, Blocked: &event.Blocked{Reason: event.BlockedRetryLater, Since: now, Until: &at}}, "retry scheduled", "warn", true, "1 attempt failed in a row."},
		"busy":      {event.DestinationState{Throttled: true, Blocked: &event.Blocked{Reason: event.BlockedWindowFull}}, "busy", "info", false, "The concurrent request limit was reached."},
		"gone":      {event.DestinationState{Gone: true, Disabled: true, HeldUntil: &at, Failed: 2}, "gone", "bad", false, "The endpoint returned 410."},
	} {
		s := stateOf(tc.d)
		if s.Words != tc.words || s.Tone != tc.tone || (s.Until != nil) != tc.until || s.Why != tc.why {
			t.Errorf("%s: %+v", name, s)
		}
	}
}

// The page of a destination shows its breaker, and stays without the state.
func TestHealth_destination(t *testing.T) {
	t.Parallel()
	api := newFakeAPI()
	healthFixtures()[0].api(api)
	at := now.Add(5 * time.Second)
	api.set("GET /events/1/destinations", event.DestinationStates{Destinations: []event.DestinationState{{
		ProfileID: "orders", NodeID: "n2", Partition: 17, Breaker: event.BreakerOpen, BreakerUntil: &at, Failed: 9, Unanswered: 5, Window: 1, WindowSize: 8, InFlight: 1, RateLimit: 50,
		Blocked: &event.Blocked{Reason: event.BlockedCircuitOpen, Since: now.Add(-5 * time.Minute), Until: &at},
	}}, Unreachable: []string{"n3"}})
	body := get(t, newConsole(t, api), "/profiles/orders/health").Body.String()
	for _, want := range []string{"circuit open", "2026-11-26T11:55:00", "next attempt", "2026-11-26T12:00:05", "9 attempts failed in a row, the last 5 without a response", "1 of 8", "n2", "destination states from 1 unreachable node"} {
		if !strings.Contains(body, want) {
			t.Errorf("the page lacks %q", want)
		}
	}
	if calls := api.seen("GET /events/1/destinations"); len(calls) != 1 || calls[0].Query != "profileId=orders" {
		t.Errorf("asked by %v", calls)
	}
	api.set("GET /events/1/destinations", event.DestinationStates{})
	if body = get(t, newConsole(t, api), "/profiles/orders/health").Body.String(); !strings.Contains(body, "No pending deliveries or issues") {
		t.Error("a destination of which nothing is known is not said so")
	}
	api.set("GET /events/1/destinations", model.Errorf(model.CodeUnavailable, "this node cannot show destinations yet: try again later"))
	res := get(t, newConsole(t, api), "/profiles/orders/health")
	if body = res.Body.String(); res.Code != http.StatusOK || !strings.Contains(body, "destination states: this node cannot show destinations yet: try again later") || !strings.Contains(body, "94.00 %") {
		t.Errorf("without the state the page is %d", res.Code)
	}
}

// Every reason that the API names has words.
func TestStateOf_everyReason(t *testing.T) {
	t.Parallel()
	for _, r := range event.BlockReasons() {
		if w := blockWords[r]; w.words == "" || w.tone == "" {
			t.Errorf("%s has no words", r)
		}
	}
}

// The list asks for the states of the rows that it shows, as far as it may.
func TestDestinations_states(t *testing.T) {
	t.Parallel()
	api := newFakeAPI()
	destinationFixtures()[3].api(api) // 10,000
	api.set("GET /events/1/destinations", event.DestinationStates{Destinations: []event.DestinationState{{ProfileID: "p10", Breaker: event.BreakerHalfOpen, Failed: 3}}})
	c := newConsole(t, api)
	if body := get(t, c, "/destinations?sort=name").Body.String(); !strings.Contains(body, "circuit open") {
		t.Error("the list does not show that the circuit is open")
	}
	get(t, c, "/destinations?sort=name&size=1000")
	calls := api.seen("GET /events/1/destinations")
	if len(calls) != 2 {
		t.Fatalf("asked %d times", len(calls))
	}
	if n := strings.Count(calls[1].Query, "profileId="); n != event.MaxDestinations && n != strings.Count(calls[0].Query, "profileId=") {
		t.Errorf("asked for %d states at once", n)
	}
}
