package areas_test

import (
	"encoding/json"
	"strings"
	"testing"

	"example.com/belfry/api/client"
	"example.com/belfry/api/console/internal/areas"
	"example.com/belfry/api/console/internal/consoletest"
	"example.com/belfry/api/console/internal/fakeapi"
	"example.com/belfry/dispatch/event"
	"example.com/belfry/fsm/model"
)

// Support finds a customer by name, once, although it may not list accounts.
func TestPalette_accountsByName(t *testing.T) {
	t.Parallel()
	for want, scopes := range map[string][]model.Scope{
		"/console/?account=c-7 /console/?account=bank": {model.ScopeEventsRead, model.ScopeAdminEvents},
		"/console/?account=bank":                       {model.ScopeEventsRead},
	} {
		api := fakeapi.New().Set("GET /search/1/results", client.SearchResults{Objects: []client.FoundObject{{Kind: "account", ID: "bank"}}})
		api.Set(fakeapi.StatsRoute, event.Stats{Accounts: []event.AccountStats{{Account: "c-7", AccountName: "Northbank"}, {Account: "bank"}}}).Caller.Scopes = scopes
		var answer areas.PaletteAnswer
		if err := json.Unmarshal(consoletest.Get(t, consoletest.New(t, api), "/palette.json?q=bank").Body.Bytes(), &answer); err != nil {
			t.Fatal(err)
		}
		var got []string
		for _, r := range answer.Results {
			got = append(got, r.Href)
		}
		if strings.Join(got, " ") != want {
			t.Errorf("with %s: %q, want %s", scopes, got, want)
		}
	}
}
