package areas_test

import (
	"encoding/json"
	"testing"

	"example.com/belfry/api/client"
	"example.com/belfry/api/console/internal/areas"
	"example.com/belfry/api/console/internal/catalogue"
	"example.com/belfry/api/console/internal/consoletest"
	"example.com/belfry/api/console/internal/fakeapi"
)

func TestOwnChannels_palette(t *testing.T) {
	t.Parallel()
	api := fakeapi.New().Declare(fakeapi.Billing()).Set("GET /search/1/results", client.SearchResults{})
	var got areas.PaletteAnswer
	if err := json.Unmarshal(consoletest.Get(t, consoletest.New(t, api), "/palette.json?q=ORDERS/").Body.Bytes(), &got); err != nil {
		t.Fatal(err)
	}
	if len(got.Results) != 1 || got.Results[0].Href != catalogue.TypeHref("BILLING", "orders/Create") {
		t.Errorf("found %v", got.Results)
	}
}

func TestPages(t *testing.T) { consoletest.Pages{Area: areas.PaletteArea()}.Test(t) }
