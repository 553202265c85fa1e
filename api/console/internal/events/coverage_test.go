package events_test

import (
	"time"

	"example.com/belfry/api/client"
	"example.com/belfry/api/console/internal/consoletest"
	"example.com/belfry/api/console/internal/fakeapi"
	"example.com/belfry/dispatch/event"
)

// coverageFixtures are pages of a history that has an end, gaps and erased events.
func coverageFixtures() []consoletest.Fixture {
	whole := event.Coverage{HistoryFrom: fakeapi.Now.Add(-7 * 24 * time.Hour)}
	short := whole
	short.Add(event.Gap{Reason: event.GapNoRoom, To: whole.HistoryFrom})
	failed := []event.Attempt{{Attempt: 1, At: fakeapi.Now, StatusCode: 503, Outcome: "temporary", NodeID: "n1"}}
	unknown := event.Record{
		Event: fakeapi.SampleEvent("order-1", "shop"), Coverage: whole,
		Deliveries: []event.Delivery{
			{DeliveryID: "d", ProfileID: "orders", Status: event.StatusDropped, OutcomeUnknown: true, Reason: "its outcome is missing from the history", Attempts: failed},
			{DeliveryID: "d-2", ProfileID: "crm", Status: event.StatusDelivered, Reason: "its last attempt is missing from the history"},
		},
	}
	erased := unknown
	erased.Erase()
	unknown.Add(event.Gap{Reason: event.GapLost, From: fakeapi.Now.Add(-time.Hour), To: fakeapi.Now})
	rows := []client.EventSummary{
		{Event: unknown.Event, Deliveries: []client.DeliverySummary{{DeliveryID: "d", ProfileID: "orders", Status: event.StatusDropped, OutcomeUnknown: true}}},
		{Event: erased.Event, Deliveries: []client.DeliverySummary{{DeliveryID: "d", ProfileID: "orders", Status: event.StatusDelivered}}},
	}
	list := func(c event.Coverage, rows ...client.EventSummary) func(*fakeapi.API) {
		return func(f *fakeapi.API) {
			f.Set("GET /events/1/events", client.EventList{Events: rows, Coverage: c, Unreachable: []string{"n3"}})
		}
	}
	one := func(rec event.Record) func(*fakeapi.API) {
		return func(f *fakeapi.API) {
			f.Set("GET /events/1/events/order-1", rec).Set("GET /subscriptions/1/profiles/orders", client.Profile{ProfileID: "orders"})
		}
	}
	const resend = "/events/order-1/resend"
	return []consoletest.Fixture{
		{Screen: "/events", Path: "/events?channel=SMS", Kind: "reach", API: list(whole), Want: []string{"History reaches back to"}, Not: []string{"may be incomplete"}},
		{Screen: "/events", Path: "/events", Kind: "gap", API: list(short, rows...), Want: []string{"was removed to free up space.", "Erased", "1 unknown"}, Not: []string{"did not respond"}},
		{Screen: "/events/{id}", Path: "/events/order-1", Kind: "unknown", API: one(unknown), Want: []string{resend, "Unknown: ", "Delivered, but ", "were lost"}, Not: []string{"Dropped", "Not sent"}},
		{Screen: "/events/{id}", Path: "/events/order-1", Kind: "erased", API: one(erased), Want: []string{"cannot be resent"}, Not: []string{resend}},
		{
			Screen: "/events/{id}/deliveries/{delivery}/{attempt}", Path: "/events/order-1/deliveries/d/1", Kind: "erased", API: one(erased),
			Want: []string{"cannot be resent"}, Not: []string{resend, "Reproduce with curl"},
		},
	}
}
