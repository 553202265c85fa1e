package health_test

import (
	"net/http"
	"strings"
	"testing"
	"time"

	"example.com/belfry/api/console/internal/consoletest"
	"example.com/belfry/api/console/internal/fakeapi"
	"example.com/belfry/dispatch/event"
	"example.com/belfry/fsm/model"
)

// The page of a destination shows its breaker, and stays without the state.
func TestHealth_destination(t *testing.T) {
	t.Parallel()
	api := fakeapi.New()
	healthFixtures()[0].API(api)
	at := fakeapi.Now.Add(5 * time.Second)
	api.Set("GET /events/1/destinations", event.DestinationStates{Destinations: []event.DestinationState{{
		ProfileID: "orders", NodeID: "n2", Partition: 17, Breaker: event.BreakerOpen, BreakerUntil: &at, Failed: 9, Unanswered: 5, Window: 1, WindowSize: 8, InFlight: 1, RateLimit: 50,
		Blocked: &event.Blocked{Reason: event.BlockedCircuitOpen, Since: fakeapi.Now.Add(-5 * time.Minute), Until: &at},
	}}, Unreachable: []string{"n3"}})
	body := consoletest.Get(t, consoletest.New(t, api), "/profiles/orders?tab=statistics").Body.String()
	for _, want := range []string{"circuit open", "2026-11-26T11:55:00", "next attempt", "2026-11-26T12:00:05", "9 attempts failed in a row, the last 5 without a response", "1 of 8", "n2", "destination states from 1 unreachable node"} {
		if !strings.Contains(body, want) {
			t.Errorf("the page lacks %q", want)
		}
	}
	if calls := api.Seen("GET /events/1/destinations"); len(calls) != 1 || calls[0].Query != "profileId=orders" {
		t.Errorf("asked by %v", calls)
	}
	api.Set("GET /events/1/destinations", event.DestinationStates{})
	if body = consoletest.Get(t, consoletest.New(t, api), "/profiles/orders?tab=statistics").Body.String(); !strings.Contains(body, ">idle<") {
		t.Error("a destination of which nothing is known is not said so")
	}
	api.Set("GET /events/1/destinations", model.Errorf(model.CodeUnavailable, "this node cannot show destinations yet: try again later"))
	res := consoletest.Get(t, consoletest.New(t, api), "/profiles/orders?tab=statistics")
	if body = res.Body.String(); res.Code != http.StatusOK || !strings.Contains(body, "destination states: this node cannot show destinations yet: try again later") || !strings.Contains(body, "94.00 %") {
		t.Errorf("without the state the page is %d", res.Code)
	}
}
