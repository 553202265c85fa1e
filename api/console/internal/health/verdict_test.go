package health_test

import (
	"net/http"
	"regexp"
	"strings"
	"testing"
	"time"

	"example.com/belfry/api/console/internal/consoletest"
	"example.com/belfry/api/console/internal/fakeapi"
	"example.com/belfry/api/console/internal/web"
	"example.com/belfry/dispatch/event"
	"example.com/belfry/fsm/model"
)

// INV console-one-health: whatever figures and states say, a page has one opinion.
func TestPages_oneHealth(t *testing.T) {
	t.Parallel()
	failing := regexp.MustCompile(`webhooks? (is|are) failing|>failing<|Failing since|The last attempt failed`)
	well := regexp.MustCompile(`Everything is all right|No failing|>healthy<|or issues|Deliveries are succeeding|no current issues`)
	listed := func(account string) event.Health {
		return event.Health{At: fakeapi.Now, Failing: 1, Webhooks: []event.WebhookHealth{{Account: account, ProfileID: "orders", Trouble: event.TroubleFailing}}}
	}
	failed := func(ago time.Duration) event.DestinationStates {
		at := fakeapi.Now.Add(-ago)
		return event.DestinationStates{
			Destinations: []event.DestinationState{{ProfileID: "orders", Failed: 1, Incident: &event.Incident{Since: at, At: at}}},
			Activity:     []event.Activity{{ProfileID: "orders", FailedAt: at, FailingSince: at}},
		}
	}
	blip := failed(0)
	blip.Activity[0].FailingSince = time.Time{}
	const pages = "/profiles /profiles/orders /profiles/orders?tab=statistics /profiles?compare=failing"
	for name, tt := range map[string]struct {
		health  event.Health
		states  event.DestinationStates
		paths   string
		failing bool
	}{
		"given up before the figures begin": {listed("acme"), event.DestinationStates{}, "/ " + pages, true},
		"of another account":                {listed("bank"), event.DestinationStates{}, "/", true},
		"a moment ago on another node":      {event.Health{At: fakeapi.Now}, failed(web.HealthLag - 1), pages, true},
		"a blip":                            {event.Health{At: fakeapi.Now}, blip, "/ " + pages, false},
		"over, but remembered":              {event.Health{At: fakeapi.Now}, failed(web.HealthLag), "/ " + pages, false},
	} {
		for path := range strings.FieldsSeq(tt.paths) {
			api := fakeapi.New()
			healthFixtures()[1].API(api)
			api.Set(fakeapi.HealthRoute, tt.health).Set("GET /events/1/destinations", tt.states)
			api.Set("GET /subscriptions/1/profiles", fakeapi.Paged([]any{map[string]any{"profileId": "orders"}}))
			api.Set("GET /subscriptions/1/subscription", fakeapi.Paged([]any{}))
			api.Set("GET /events/1/stats", fakeapi.StatsOf(event.Stats{Profiles: []event.ProfileStats{fakeapi.Figures("orders", 0, 0)}}))
			res := consoletest.Get(t, consoletest.New(t, api), path)
			page := res.Body.String()
			bad, good := failing.FindString(well.ReplaceAllString(page, "")), well.FindString(page)
			if res.Code != http.StatusOK || (bad != "") != tt.failing || (good != "") == tt.failing || len(api.Seen(fakeapi.HealthRoute)) != 1 {
				t.Errorf("%s: %s says %q and %q after %d readings", name, path, bad, good, len(api.Seen(fakeapi.HealthRoute)))
			}
		}
	}
}

// Support cannot read profiles, so health alone says who stopped one, when and why.
func TestVerdict_stopped(t *testing.T) {
	t.Parallel()
	for want, w := range map[string]event.WebhookHealth{
		"answered 410 Gone. New events are kept": {Trouble: event.TroubleDisabled, DisabledBy: "system", DisabledAt: fakeapi.Now, DisabledReason: "the webhook answered 410 Gone"},
		"410 Gone. Events since 2026-03-04 05:06:07 UTC are not kept; recover them from the history.": {
			Trouble: event.TroubleDisabled, DisabledAt: fakeapi.Now, DisabledReason: "the webhook answered 410 Gone", KeptUntil: time.Date(2026, 3, 4, 5, 6, 7, 0, time.UTC),
		},
		"New events are skipped":       {Trouble: event.TroubleDisabled, DisabledBy: "user:ana", DisabledAt: fakeapi.Now},
		"until the account is enabled": {Trouble: event.TroublePaused, AccountDisabled: true},
		">paused<":                     {Trouble: event.TroublePaused},
	} {
		w.Account, w.ProfileID = "acme", "orders"
		api := fakeapi.New()
		healthFixtures()[1].API(api)
		api.Set(fakeapi.HealthRoute, event.Health{At: fakeapi.Now, Webhooks: []event.WebhookHealth{w}}).Caller.Scopes = []model.Scope{model.ScopeEventsRead}
		for _, path := range []string{"/", "/profiles/orders"} {
			if page := consoletest.Get(t, consoletest.New(t, api), path).Body.String(); !strings.Contains(page, want) {
				t.Errorf("%s lacks %q", path, want)
			}
		}
	}
}

func TestOverview_stoppedMatching(t *testing.T) {
	t.Parallel()
	api := fakeapi.New().Set(fakeapi.HealthRoute, event.Health{At: fakeapi.Now, Unmatched: []event.Unmatching{{Account: "bank", AccountName: "Northbank", Channel: "SMS", Event: "DELIVERY", Events: 680, Since: fakeapi.Now}}})
	api.Caller.Scopes = []model.Scope{model.ScopeEventsRead, model.ScopeAdminAccounts}
	page := consoletest.Get(t, consoletest.New(t, api), "/").Body.String()
	for _, want := range []string{`"status warn"`, "Events from Northbank no longer match", `status=UNMATCHED&amp;account=bank">680 events matched no subscription`} {
		if !strings.Contains(page, want) {
			t.Errorf("the overview lacks %q", want)
		}
	}
}

func TestOverview_room(t *testing.T) {
	t.Parallel()
	api := fakeapi.New().Set(fakeapi.HealthRoute, event.Health{
		At: fakeapi.Now, HistoryFrom: fakeapi.Now.Add(-10 * time.Hour),
		Fillers: []event.Filler{{Account: "bank", ProfileID: "shop", DeadLetters: 6, Remedy: "Repair it."}, {Account: "bank", Origin: "https://a.example", DeadLetters: 1, Remedy: "Repair it."}},
		Room:    &event.Room{Backlog: event.Space{Limit: 9, LastsSeconds: new(1e13)}, DeadLetters: event.Space{Count: 7, Limit: 10, LastsSeconds: new(7200.)}},
	})
	api.Caller.Scopes = []model.Scope{model.ScopeEventsRead, model.ScopeAdminAccounts}
	page := consoletest.Get(t, consoletest.New(t, api), "/").Body.String()
	for _, want := range []string{
		`"status warn"`, "The room for dead letters is filling up", "6 dead letters", "Repair it.", "/discard-dead-letters?profileId=shop&amp;account=bank", "https://a.example · 1 dead letter",
		"reaches back 10 h", "over a year", "7 of 10. If all deliveries failed, the room would last 2 h",
	} {
		if !strings.Contains(page, want) {
			t.Errorf("the overview lacks %q", want)
		}
	}
}
