package events_test

import (
	"strings"
	"testing"

	"example.com/belfry/api/client"
	"example.com/belfry/api/console/internal/consoletest"
	"example.com/belfry/api/console/internal/fakeapi"
	"example.com/belfry/dispatch/event"
)

// The list of a profile or a subscription has the statuses of its own deliveries only.
func TestEvents_ownStatuses(t *testing.T) {
	t.Parallel()
	c := consoletest.New(t, fakeapi.New().Set("GET /events/1/events", client.EventList{Events: []client.EventSummary{{
		Event: fakeapi.SampleEvent("e", ""),
		Deliveries: []client.DeliverySummary{
			{ProfileID: "well", SubscriptionIDs: []string{"a"}, Status: event.StatusDelivered},
			{ProfileID: "down", SubscriptionIDs: []string{"b"}, Status: event.StatusDead},
		},
	}}}))
	for query, want := range map[string][2]bool{"": {true, true}, "status=DEAD": {true, true}, "profileId=well": {true, false}, "subscriptionId=b": {false, true}} {
		page := consoletest.Get(t, c, "/events?"+query).Body.String()
		if got := [2]bool{strings.Contains(page, "1 delivered"), strings.Contains(page, "1 dead")}; got != want {
			t.Errorf("%q shows delivered and dead: %v, want %v", query, got, want)
		}
	}
}
