package health_test

import (
	"strings"
	"testing"

	"example.com/belfry/api/console/internal/consoletest"
	"example.com/belfry/api/console/internal/fakeapi"
	"example.com/belfry/api/console/internal/health"
	"example.com/belfry/dispatch/event"
)

func TestOverview_plainHTTP(t *testing.T) {
	t.Parallel()
	c := consoletest.New(t, fakeapi.New().Set(fakeapi.HealthRoute, event.Health{At: fakeapi.Now, PlainHTTP: 1, Webhooks: []event.WebhookHealth{
		{Account: "shop", ProfileID: "orders", Trouble: event.TroublePlainHTTP, Remedy: "Change its URL to https."},
	}}))
	page := consoletest.Get(t, c, "/").Body.String()
	consoletest.CheckPage(t, c, page)
	for _, want := range []string{"1 webhook uses plain HTTP, which is not allowed.", "orders", "so deliveries stay pending. Change its URL to https."} {
		if !strings.Contains(page, want) {
			t.Errorf("%q is missing:\n%s", want, page)
		}
	}
}

func TestRemedyOf_plainHTTP(t *testing.T) {
	t.Parallel()
	a := &event.Attempt{Outcome: "blocked", ErrorClass: "blocked", Error: event.ErrPlainHTTP.Error() + ": use an https URL"}
	if got := health.RemedyOf("orders", "http://shop.example/", a); !strings.Contains(got.Text, "Use https") {
		t.Errorf("%+v", got)
	}
}
