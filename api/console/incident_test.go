package console

import (
	"net/http"
	"net/url"
	"strings"
	"testing"
	"time"

	"example.com/belfry/api/client"
	"example.com/belfry/dispatch/event"
	"example.com/belfry/fsm/model"
)

// inIncident is a profile "orders" with 141 deliveries that wait. Status 0: its node does not know why.
func inIncident(status int, response string) func(*fakeAPI) {
	return func(f *fakeAPI) {
		healthFixtures()[0].api(f)
		d := event.DestinationState{ProfileID: "orders", Pending: 141, Blocked: &event.Blocked{Reason: event.BlockedRetryLater, Until: new(now.Add(time.Minute))}}
		if status != 0 {
			d.Incident = &event.Incident{Since: now.Add(-time.Hour), At: now, URL: "https:" + "//example.com/wrong/sms", StatusCode: status, ErrorClass: "status", Response: response}
		}
		f.set("GET /events/1/destinations", event.DestinationStates{Destinations: []event.DestinationState{d}})
		f.set("GET /events/1/events/ev-7", event.Record{Deliveries: []event.Delivery{{ProfileID: "orders", Attempts: []event.Attempt{{At: now, StatusCode: 502, ErrorClass: "status"}}}}})
	}
}

func incidentFixtures() []fixture {
	const screen, path = "/profiles/{id}/health", "/profiles/orders/health"
	reader := func(f *fakeAPI) {
		inIncident(404, "<html>")(f)
		f.caller.Scopes = []model.Scope{model.ScopeEventsRead}
	}
	disabled := func(f *fakeAPI) {
		inIncident(503, "")(f)
		f.set(healthRoute, event.Health{At: now, Pending: 141, Webhooks: []event.WebhookHealth{
			{Account: f.caller.AccountID, ProfileID: "orders", Trouble: event.TroublePaused, AccountDisabled: true, Pending: 141, WaitingSince: now.Add(-time.Hour)},
		}})
		f.set("GET /events/1/destinations", event.DestinationStates{Destinations: []event.DestinationState{{
			ProfileID: "orders", Pending: 141, Blocked: &event.Blocked{Reason: event.BlockedAccountDisabled, Since: now},
			Incident: &event.Incident{Since: now.Add(-time.Hour), At: now, StatusCode: 503, ErrorClass: "status"},
		}}})
		f.set("GET /events/1/events/held", event.Record{Event: sampleEvent("held", "shop"), Deliveries: []event.Delivery{
			{DeliveryID: "d-1", ProfileID: "orders", Status: event.StatusRetrying, NextAttemptAt: new(now), WaitReason: "its account is disabled", Attempts: []event.Attempt{{Attempt: 1, At: now, Outcome: "temporary", StatusCode: 503}}},
		}})
		f.set("GET /events/1/dead-letters", client.DeadLetterList{DeadLetters: []client.DeadLetter{{DeliveryID: "of-a-namesake", Event: sampleEvent("of-a-namesake", "shop"), Unwanted: "its profile was deleted"}}})
	}
	return []fixture{
		{screen: screen, path: path, kind: "account disabled", api: disabled, want: []string{"until the account is enabled"}, not: []string{"Retry now", "next attempt", "Failing since", "of-a-namesake"}},
		{screen: "/events/{id}", path: "/events/held", kind: "account disabled", api: disabled, want: []string{"Pending because its account is disabled."}, not: []string{"Next attempt", "Send now"}},
		{screen: screen, path: path, kind: "incident", api: inIncident(503, "database is down\n"+textUnicode), want: []string{
			"Failing since", "503 ‘<bdi>database is down ", "141 pending", "next attempt", "Retry now", "Edit URL", "filter.status=UNDELIVERED",
		}},
		{screen: screen, path: path, kind: "reader", api: reader, want: []string{"Not Found", "No endpoint was found at /wrong/sms."}, not: []string{"Retry now", "Edit URL"}},
		{screen: screen, path: path, kind: "recalled", api: inIncident(0, ""), want: []string{"Failed at", "Bad Gateway", "Retry now"}},
		{screen: "/profiles/{id}/url", path: "/profiles/orders/url", kind: "one", api: inIncident(0, ""), want: []string{"example.com/hook"}},
	}
}

func TestIncident_actions(t *testing.T) {
	t.Parallel()
	api := newFakeAPI()
	api.set("GET /subscriptions/1/profiles/p", client.Profile{ProfileID: "p", Webhook: &client.Webhook{NotifyURL: "old", ContentType: "application/xml"}})
	c := newConsole(t, api)
	for _, tt := range []struct{ path, form, route, sent, to string }{
		{"/profiles/p/retry", "back=/console/events/e", "POST /events/1/profiles/p/retry", "", "/events/e"},
		{"/profiles/p/url", "webhook.notifyUrl=new", "PUT /subscriptions/1/profiles/p", `{"webhook":{"notifyUrl":"new","contentType":"application/xml"}}`, "/profiles/p"},
		{"/events/e/resend", "deliveryId=d", "POST /events/1/deliveries/d/resend", "eventId=e", "/events/e"},
		{"/new-replay", "filter.status=ANY&all=true", "POST /events/1/replays", `{"filter":{"status":"ANY"}}`, "/replays/r"},
	} {
		api.set(tt.route, map[string]any{"pending": 3, "replayId": "r"})
		form, _ := url.ParseQuery(tt.form)
		w := post(t, c, tt.path, form)
		if calls := api.seen(tt.route); len(calls) != 1 || calls[0].Query+calls[0].Body != tt.sent || w.Header().Get("Location") != Prefix+tt.to {
			t.Errorf("%s: %d to %s after %+v", tt.path, w.Code, w.Header().Get("Location"), calls)
		}
	}
	var misspelt model.Violations
	misspelt.Add("filter.profileId", "check the spelling")
	api.set("POST /events/1/replays", misspelt.Err())
	if w := post(t, c, "/new-replay", url.Values{"filter.profileId": {"q"}}); w.Code != http.StatusUnprocessableEntity || !strings.Contains(w.Body.String(), "the spelling") {
		t.Errorf("a misspelt profile: %d", w.Code)
	}
}

func TestQuoteOf_limit(t *testing.T) {
	t.Parallel()
	if full := strings.Repeat("ä", maxQuote); quoteOf(full) != full || quoteOf(full+"x") != full+"…" {
		t.Errorf("got %q", quoteOf(full+"x"))
	}
}
