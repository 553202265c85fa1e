package web

import (
	"slices"
	"testing"

	"example.com/belfry/api/console/internal/fakeapi"
	"example.com/belfry/fsm/model"
)

func TestCatalogue_offered(t *testing.T) {
	t.Parallel()
	cat := model.NewCatalogueAt(model.FeatureLevel, fakeapi.BuiltInHidden(fakeapi.Billing(), model.ChannelSpec{Name: "OLD", Archived: true}))
	got := OfferedChannels(cat, "SMS")
	if len(got) != 2 || got[0].Name != "BILLING" || got[1].Name != "SMS" {
		t.Fatalf("offered channels = %v, want BILLING and SMS", got)
	}
	if events := OfferedEvents(got[0]); !slices.Equal(events, []string{"invoice.created", "invoice.paid", "orders/Create"}) {
		t.Errorf("offered events = %v", events)
	}
	if !slices.Contains(OfferedEvents(got[0], "invoice.sent"), "invoice.sent") {
		t.Error("an archived event that is to be kept is not offered")
	}
}
