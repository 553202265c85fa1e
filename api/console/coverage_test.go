package console

import (
	"time"

	"example.com/belfry/api/client"
	"example.com/belfry/dispatch/event"
)

// coverageFixtures are pages of a history that has an end, gaps and erased events.
func coverageFixtures() []fixture {
	whole := event.Coverage{HistoryFrom: now.Add(-7 * 24 * time.Hour)}
	short := whole
	short.Add(event.Gap{Reason: event.GapNoRoom, To: whole.HistoryFrom})
	failed := []event.Attempt{{Attempt: 1, At: now, StatusCode: 503, Outcome: "temporary", NodeID: "n1"}}
	unknown := event.Record{
		Event: sampleEvent("order-1", "shop"), Coverage: whole,
		Deliveries: []event.Delivery{
			{DeliveryID: "d", ProfileID: "orders", Status: event.StatusDropped, OutcomeUnknown: true, Reason: "its outcome is missing from the history", Attempts: failed},
			{DeliveryID: "d-2", ProfileID: "crm", Status: event.StatusDelivered, Reason: "its last attempt is missing from the history"},
		},
	}
	erased := unknown
	erased.Erase()
	unknown.Add(event.Gap{Reason: event.GapLost, From: now.Add(-time.Hour), To: now})
	rows := []client.EventSummary{
		{Event: unknown.Event, Deliveries: []client.DeliverySummary{{DeliveryID: "d", ProfileID: "orders", Status: event.StatusDropped, OutcomeUnknown: true}}},
		{Event: erased.Event, Deliveries: []client.DeliverySummary{{DeliveryID: "d", ProfileID: "orders", Status: event.StatusDelivered}}},
	}
	list := func(c event.Coverage, rows ...client.EventSummary) func(*fakeAPI) {
		return func(f *fakeAPI) {
			f.set("GET /events/1/events", client.EventList{Events: rows, Coverage: c, Unreachable: []string{"n3"}})
		}
	}
	one := func(rec event.Record) func(*fakeAPI) {
		return func(f *fakeAPI) { f.set("GET /events/1/events/order-1", rec) }
	}
	const resend = "/events/order-1/resend"
	return []fixture{
		{screen: "/events", path: "/events?channel=SMS", kind: "reach", api: list(whole), want: []string{"History reaches back to"}, not: []string{"may be incomplete"}},
		{screen: "/events", path: "/events", kind: "gap", api: list(short, rows...), want: []string{"was removed to free up space.", "Erased", "1 unknown"}, not: []string{"did not respond"}},
		{screen: "/events/{id}", path: "/events/order-1", kind: "unknown", api: one(unknown), want: []string{resend, "Unknown: ", "Delivered, but ", "were lost"}, not: []string{"Dropped", "Not sent"}},
		{screen: "/events/{id}", path: "/events/order-1", kind: "erased", api: one(erased), want: []string{"cannot be resent"}, not: []string{resend}},
		{
			screen: "/events/{id}/deliveries/{delivery}/{attempt}", path: "/events/order-1/deliveries/d/1", kind: "erased", api: one(erased),
			want: []string{"cannot be resent"}, not: []string{resend, "Reproduce with curl"},
		},
	}
}
