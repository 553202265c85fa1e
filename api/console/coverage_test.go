package console

import (
	"net/http"
	"strings"
	"testing"
	"time"

	"example.com/belfry/api/client"
	"example.com/belfry/dispatch/event"
)

func TestEvents_coverageAndErasure(t *testing.T) {
	t.Parallel()
	whole := event.Coverage{HistoryFrom: time.Date(2026, 11, 1, 0, 0, 0, 0, time.UTC)}
	short := whole
	short.Add(event.Gap{Reason: event.GapNoRoom, To: whole.HistoryFrom})
	unknown := event.Record{
		Event: sampleEvent("e", "text"), Coverage: whole,
		Deliveries: []event.Delivery{{DeliveryID: "d", Status: event.StatusDropped, OutcomeUnknown: true, Attempts: []event.Attempt{{Attempt: 1, Outcome: "temporary"}}}},
	}
	erased := unknown
	erased.Erase()
	const list, one, resend = "GET /events/1/events", "GET /events/1/events/e", "/events/e/resend"
	for _, tc := range []struct {
		path, route string
		answer      any
		has, hasNot string
	}{
		{"/events?channel=SMS", list, client.EventList{Coverage: whole, Unreachable: []string{"n3"}}, "History reaches back to", "may be incomplete"},
		{"/events?channel=SMS", list, client.EventList{Coverage: short, Unreachable: []string{"n3"}}, "was removed to free up space.", "did not respond"},
		{"/events", list, client.EventList{Events: []client.EventSummary{{Event: erased.Event}}}, ">Erased<", "may be incomplete"},
		{"/events/e", one, unknown, resend, ">Dropped<"},
		{"/events/e", one, erased, "cannot be resent", resend},
		{"/events/e/deliveries/d/1", one, erased, "cannot be resent", "Reproduce with curl"},
	} {
		c := newConsole(t, newFakeAPI().set(tc.route, tc.answer))
		res := get(t, c, tc.path)
		if page := res.Body.String(); res.Code != http.StatusOK || !strings.Contains(page, tc.has) || strings.Contains(page, tc.hasNot) {
			t.Errorf("%s: %d, want %q and not %q:\n%s", tc.path, res.Code, tc.has, tc.hasNot, page)
		}
		checkPage(t, c, res.Body.String())
	}
}
