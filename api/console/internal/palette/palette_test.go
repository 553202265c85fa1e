package palette_test

import (
	"encoding/json"
	"testing"

	"example.com/belfry/api/client"
	"example.com/belfry/api/console/internal/catalogue"
	"example.com/belfry/api/console/internal/consoletest"
	"example.com/belfry/api/console/internal/fakeapi"
	"example.com/belfry/api/console/internal/palette"
)

func TestOwnChannels_palette(t *testing.T) {
	t.Parallel()
	api := fakeapi.New().Declare(fakeapi.Billing()).Set("GET /search/1/results", client.SearchResults{})
	var got palette.PaletteAnswer
	if err := json.Unmarshal(consoletest.Get(t, consoletest.New(t, api), "/palette.json?q=ORDERS/").Body.Bytes(), &got); err != nil {
		t.Fatal(err)
	}
	if len(got.Results) != 1 || got.Results[0].Href != catalogue.TypeHref("BILLING", "orders/Create") {
		t.Errorf("found %v", got.Results)
	}
}

func TestPages(t *testing.T) { consoletest.Pages{Area: palette.Area()}.Test(t) }
