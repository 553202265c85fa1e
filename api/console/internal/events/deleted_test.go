package events_test

import (
	"fmt"
	"net/http"
	"strings"
	"testing"

	"example.com/belfry/api/console/internal/consoletest"
	"example.com/belfry/api/console/internal/fakeapi"
	"example.com/belfry/api/console/internal/web"
	"example.com/belfry/dispatch/event"
)

// INV console-links-open: an event outlives its profiles and subscriptions.
func TestEvent_ofDeleted(t *testing.T) {
	t.Parallel()
	rec := event.Record{Event: fakeapi.SampleEvent("e", "shop"), Deliveries: []event.Delivery{
		{DeliveryID: "d-1", ProfileID: "orders-hook", SubscriptionIDs: []string{"orders-sms", "left"}, Status: event.StatusDead},
		{DeliveryID: "d-2", ProfileID: "left", Status: event.StatusDelivered},
	}}
	api := fakeapi.New()
	fakeapi.Shop().Behind(api)
	c := consoletest.New(t, api.Set("GET /events/1/events/e", rec))
	console := consoletest.Get(t, c, "/events/e").Body.String()
	api.AsCustomer()
	portal := consoletest.PortalRequest(t, c, http.MethodGet, "/events/e").Body.String()
	consoletest.HasTexts(t, console, `/profiles/orders-hook"`, `/subscriptions/SMS/orders-sms"`)
	consoletest.HasTexts(t, portal, `/endpoints/orders-hook"><bdi>https://hooks.shop.example/orders`)
	for _, page := range []string{console, portal} {
		consoletest.HasTexts(t, page, ">deleted<", `name="deliveryId" value="d-1"`)
		if strings.Contains(page, `/left"`) || strings.Contains(page, `name="deliveryId" value="d-2"`) {
			t.Errorf("it leads to what was deleted:\n%s", page)
		}
	}
}

// A delivery without a URL is named by that of its profile, which the history shows masked.
func TestEvent_referredURLMasked(t *testing.T) {
	t.Parallel()
	rec := event.Record{Event: fakeapi.SampleEvent("e", "shop"), Deliveries: []event.Delivery{{DeliveryID: "d-1", ProfileID: "slack", Status: event.StatusDead}}}
	api := fakeapi.New().Set("GET /events/1/events/e", rec)
	api.Set("GET /subscriptions/1/profiles/slack", fakeapi.ProfileNamed("slack", "https://hooks.example/in?token=k51c9", "", ""))
	api.AsCustomer()
	page := consoletest.PortalRequest(t, consoletest.New(t, api), http.MethodGet, "/events/e").Body.String()
	if strings.Contains(page, "k51c9") || !strings.Contains(page, "token=********") {
		t.Errorf("the URL is not masked:\n%s", page)
	}
}

func TestEvent_referredLimit(t *testing.T) {
	t.Parallel()
	for n, searches := range map[int]int{web.MaxReferred: 0, web.MaxReferred + 1: 1} {
		api := fakeapi.New().Set("GET /events/1/events/e", event.Record{Event: fakeapi.SampleEvent("e", "shop"), Deliveries: fakeapi.Many(n, func(i int) event.Delivery {
			return event.Delivery{ProfileID: fmt.Sprint("p", i), Status: event.StatusDelivered}
		})})
		page := consoletest.Get(t, consoletest.New(t, api), "/events/e").Body.String()
		if reads := len(api.Seen("GET /subscriptions/1/profiles/")); reads != web.MaxReferred || strings.Count(page, "/profiles?q=") != searches {
			t.Errorf("%d profiles: %d reads for\n%s", n, reads, page)
		}
	}
}
