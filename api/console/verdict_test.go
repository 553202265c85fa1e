package console

import (
	"net/http"
	"regexp"
	"strings"
	"testing"
	"time"

	"example.com/belfry/dispatch/event"
	"example.com/belfry/fsm/model"
)

// INV console-one-health: whatever figures and states say, a page has one opinion.
func TestPages_oneHealth(t *testing.T) {
	t.Parallel()
	failing := regexp.MustCompile(`webhooks? (is|are) failing|>failing<|Failing since|The last attempt failed`)
	well := regexp.MustCompile(`No failing|>healthy<|or issues|Deliveries are succeeding|no current issues`)
	listed := func(account string) event.Health {
		return event.Health{At: now, Failing: 1, Webhooks: []event.WebhookHealth{{Account: account, ProfileID: "orders", Trouble: event.TroubleFailing}}}
	}
	failed := func(ago time.Duration) event.DestinationStates {
		at := now.Add(-ago)
		return event.DestinationStates{
			Destinations: []event.DestinationState{{ProfileID: "orders", Failed: 1, Incident: &event.Incident{Since: at, At: at}}},
			Activity:     []event.Activity{{ProfileID: "orders", FailedAt: at}},
		}
	}
	const pages = "/profiles /profiles/orders /profiles/orders/health /destinations"
	for name, tt := range map[string]struct {
		health  event.Health
		states  event.DestinationStates
		paths   string
		failing bool
	}{
		"given up before the figures begin": {listed("acme"), event.DestinationStates{}, "/ " + pages, true},
		"of another account":                {listed("bank"), event.DestinationStates{}, "/", true},
		"a moment ago on another node":      {event.Health{At: now}, failed(healthLag - 1), pages, true},
		"over, but remembered":              {event.Health{At: now}, failed(healthLag), "/ " + pages, false},
	} {
		for path := range strings.FieldsSeq(tt.paths) {
			api := newFakeAPI()
			healthFixtures()[1].api(api)
			api.set(healthRoute, tt.health).set("GET /events/1/destinations", tt.states)
			api.set("GET /subscriptions/1/profiles", paged([]any{map[string]any{"profileId": "orders"}}))
			api.set("GET /subscriptions/1/subscription", paged([]any{}))
			api.set("GET /events/1/stats", statsOf(event.Stats{Profiles: []event.ProfileStats{figures("orders", 0, 0)}}))
			res := get(t, newConsole(t, api), path)
			page := res.Body.String()
			bad, good := failing.FindString(well.ReplaceAllString(page, "")), well.FindString(page)
			if res.Code != http.StatusOK || (bad != "") != tt.failing || (good != "") == tt.failing || len(api.seen(healthRoute)) != 1 {
				t.Errorf("%s: %s says %q and %q after %d readings", name, path, bad, good, len(api.seen(healthRoute)))
			}
		}
	}
}

func TestAttemptOutcome(t *testing.T) {
	t.Parallel()
	for status, want := range map[event.Status]string{
		event.StatusRetrying: "Failed, will retry", event.StatusDead: "Failed, no more retries", event.StatusDropped: "Failed", event.StatusPending: "Failed",
	} {
		d := event.Delivery{Status: status, Attempts: []event.Attempt{{Outcome: "temporary"}, {Outcome: "temporary"}}}
		first, _ := attemptOutcome(&d, 0)
		if last, _ := attemptOutcome(&d, 1); first != "Failed" || last != want {
			t.Errorf("%s: %q and %q, want %q", status, first, last, want)
		}
	}
}

// Support cannot read profiles, so health alone says who stopped one, when and why.
func TestVerdict_stopped(t *testing.T) {
	t.Parallel()
	for want, w := range map[string]event.WebhookHealth{
		"answered 410 Gone. New events are kept": {Trouble: event.TroubleDisabled, DisabledBy: "system", DisabledAt: now, DisabledReason: "the webhook answered 410 Gone"},
		"New events are skipped":                 {Trouble: event.TroubleDisabled, DisabledBy: "user:ana", DisabledAt: now},
		"until the account is enabled":           {Trouble: event.TroublePaused, AccountDisabled: true},
		">paused<":                               {Trouble: event.TroublePaused},
	} {
		w.Account, w.ProfileID = "acme", "orders"
		api := newFakeAPI()
		healthFixtures()[1].api(api)
		api.set(healthRoute, event.Health{At: now, Webhooks: []event.WebhookHealth{w}}).caller.Scopes = []model.Scope{model.ScopeEventsRead}
		for _, path := range []string{"/", "/profiles/orders/health"} {
			if page := get(t, newConsole(t, api), path).Body.String(); !strings.Contains(page, want) {
				t.Errorf("%s lacks %q", path, want)
			}
		}
	}
}

func TestOverview_stoppedMatching(t *testing.T) {
	t.Parallel()
	api := newFakeAPI().set(healthRoute, event.Health{At: now, Unmatched: []event.Unmatching{{Account: "bank", AccountName: "Northbank", Channel: "SMS", Event: "DELIVERY", Events: 680, Since: now}}})
	api.caller.Scopes = []model.Scope{model.ScopeEventsRead, model.ScopeAdminAccounts}
	page := get(t, newConsole(t, api), "/").Body.String()
	for _, want := range []string{`"status warn"`, "Events from Northbank no longer match", `status=UNMATCHED&amp;account=bank">680 events matched no subscription`} {
		if !strings.Contains(page, want) {
			t.Errorf("the overview lacks %q", want)
		}
	}
}
