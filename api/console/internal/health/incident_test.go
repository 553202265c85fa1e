package health_test

import (
	"net/http"
	"net/url"
	"strings"
	"testing"
	"time"

	"example.com/belfry/api/client"
	"example.com/belfry/api/console/internal/consoletest"
	"example.com/belfry/api/console/internal/fakeapi"
	"example.com/belfry/api/console/internal/web"
	"example.com/belfry/dispatch/event"
	"example.com/belfry/fsm/model"
)

// inIncident is a profile "orders" with 141 deliveries that wait. Status 0: its node does not know why.
func inIncident(status int, response string) func(*fakeapi.API) {
	return func(f *fakeapi.API) {
		healthFixtures()[0].API(f)
		d := event.DestinationState{ProfileID: "orders", Pending: 141, Blocked: &event.Blocked{Reason: event.BlockedRetryLater, Until: new(fakeapi.Now.Add(time.Minute))}}
		activity := event.Activity{ProfileID: "orders"}
		if status != 0 {
			activity.FailingSince = fakeapi.Now.Add(-time.Hour)
			d.Incident = &event.Incident{Since: fakeapi.Now.Add(-time.Hour), At: fakeapi.Now, URL: "https:" + "//example.com/wrong/sms", StatusCode: status, ErrorClass: "status", Response: response}
		}
		f.Set("GET /events/1/destinations", event.DestinationStates{Destinations: []event.DestinationState{d}, Activity: []event.Activity{activity}})
		f.Set("GET /events/1/events/ev-7", event.Record{Deliveries: []event.Delivery{{ProfileID: "orders", Attempts: []event.Attempt{{At: fakeapi.Now, StatusCode: 502, ErrorClass: "status"}}}}})
	}
}

func incidentFixtures() []consoletest.Fixture {
	const screen, path = "/profiles/{id}", "/profiles/orders?tab=statistics"
	reader := func(f *fakeapi.API) {
		inIncident(404, "<html>")(f)
		f.Caller.Scopes = []model.Scope{model.ScopeEventsRead}
	}
	disabled := func(f *fakeapi.API) {
		inIncident(503, "")(f)
		f.Set(fakeapi.HealthRoute, event.Health{At: fakeapi.Now, Pending: 141, Webhooks: []event.WebhookHealth{
			{Account: f.Caller.AccountID, ProfileID: "orders", Trouble: event.TroublePaused, AccountDisabled: true, Pending: 141, WaitingSince: fakeapi.Now.Add(-time.Hour)},
		}})
		f.Set("GET /events/1/destinations", event.DestinationStates{Destinations: []event.DestinationState{{
			ProfileID: "orders", Pending: 141, Blocked: &event.Blocked{Reason: event.BlockedAccountDisabled, Since: fakeapi.Now},
			Incident: &event.Incident{Since: fakeapi.Now.Add(-time.Hour), At: fakeapi.Now, StatusCode: 503, ErrorClass: "status"},
		}}})
		f.Set("GET /events/1/events/held", event.Record{Event: fakeapi.SampleEvent("held", "shop"), Deliveries: []event.Delivery{
			{DeliveryID: "d-1", ProfileID: "orders", Status: event.StatusRetrying, NextAttemptAt: new(fakeapi.Now), WaitReason: "its account is disabled", Attempts: []event.Attempt{{Attempt: 1, At: fakeapi.Now, Outcome: "temporary", StatusCode: 503}}},
		}})
		f.Set("GET /events/1/dead-letters", client.DeadLetterList{DeadLetters: []client.DeadLetter{{DeliveryID: "of-a-namesake", Event: fakeapi.SampleEvent("of-a-namesake", "shop"), Unwanted: "its profile was deleted"}}})
	}
	return []consoletest.Fixture{
		{Screen: screen, Path: path, Kind: "account disabled", API: disabled, Want: []string{"until the account is enabled"}, Not: []string{"Retry now", "next attempt", "Failing since", "of-a-namesake"}},
		{Screen: "/events/{id}", Path: "/events/held", Kind: "account disabled", API: disabled, Want: []string{"Pending because its account is disabled."}, Not: []string{"Next attempt", "Send now"}},
		{Screen: screen, Path: path, Kind: "incident", API: inIncident(503, "database is down\n"+fakeapi.TextUnicode), Want: []string{
			"Failing since", "503 ‘<bdi>database is down ", "141 pending", "next attempt", "Retry now", "/profiles/orders/edit", "/profiles/orders/recover", "filter.status=UNDELIVERED",
		}},
		{Screen: screen, Path: path, Kind: "reader", API: reader, Want: []string{"Not Found", "No endpoint was found at /wrong/sms."}, Not: []string{"Retry now", "/edit", "/recover"}},
		{Screen: screen, Path: path, Kind: "recalled", API: inIncident(0, ""), Want: []string{"Failed at", "Bad Gateway", "Retry now"}},
	}
}

func TestIncident_actions(t *testing.T) {
	t.Parallel()
	api := fakeapi.New()
	c := consoletest.New(t, api)
	for _, tt := range []struct{ path, form, route, sent, to string }{
		{"/profiles/p/retry", "", "POST /events/1/profiles/p/retry", "", "/profiles/p"},
		{"/events/e/resend", "deliveryId=d", "POST /events/1/deliveries/d/resend", "eventId=e", "/events/e"},
		{"/new-replay", "filter.status=UNDELIVERED&all=true&repeat=true", "POST /events/1/replays", `{"filter":{"status":"UNDELIVERED"}}`, "/replays/r"},
	} {
		api.Set(tt.route, map[string]any{"pending": 3, "replayId": "r"})
		form, _ := url.ParseQuery(tt.form)
		w := consoletest.Post(t, c, tt.path, form)
		if calls := api.Seen(tt.route); len(calls) != 1 || calls[0].Query+calls[0].Body != tt.sent || w.Header().Get("Location") != web.Prefix+tt.to {
			t.Errorf("%s: %d to %s after %+v", tt.path, w.Code, w.Header().Get("Location"), calls)
		}
	}
	var misspelt model.Violations
	misspelt.Add("filter.profileId", "check the spelling")
	api.Set("POST /events/1/replays", misspelt.Err())
	if w := consoletest.Post(t, c, "/new-replay", url.Values{"filter.status": {"ANY"}, "all": {"true"}}); w.Code != http.StatusUnprocessableEntity || !strings.Contains(w.Body.String(), "set the time to begin at") {
		t.Errorf("delivered events without a range: %d", w.Code)
	}
	if w := consoletest.Post(t, c, "/new-replay", url.Values{"filter.profileId": {"q"}}); w.Code != http.StatusUnprocessableEntity || !strings.Contains(w.Body.String(), "the spelling") {
		t.Errorf("a misspelt profile: %d", w.Code)
	}
}
