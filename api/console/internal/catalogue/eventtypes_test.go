package catalogue_test

import (
	"net/http"
	"net/url"
	"strings"
	"testing"

	"example.com/belfry/api/console/internal/consoletest"
	"example.com/belfry/api/console/internal/fakeapi"
	"example.com/belfry/dispatch/event"
)

func eventTypeFixtures() []consoletest.Fixture {
	const aType = "/event-catalogue/{channel}"
	crowded := func(f *fakeapi.API) { f.Declare(fakeapi.ManyTypes("BIG", 5000)) }
	all := []consoletest.Fixture{
		{Screen: "/event-catalogue", Path: "/event-catalogue", Kind: "one", API: fakeapi.Billed, Want: []string{"An invoice was paid.", "?event=orders%2FCreate"}, Not: []string{"invoice.sent", "SMS"}},
		{Screen: "/event-catalogue", Path: "/event-catalogue?q=OBJECT7.+action4&page=9", Kind: "many", API: crowded, Want: []string{"object7.action49", "11 entries"}, Not: []string{"object8"}},
		{Screen: "/event-catalogue", Path: "/event-catalogue?q=nothing", Kind: "nothing", Want: []string{"No matching event types"}},
		{Screen: aType, Path: "/event-catalogue/BILLING?event=invoice.paid", Kind: "one", API: fakeapi.Billed, Want: []string{"in_1", "The amount in cents.", "array of object", `<option value="live">`}},
		{Screen: aType, Path: "/event-catalogue/SMS?event=DELIVERY", Kind: "built in", API: fakeapi.Account{}.Behind, Want: []string{"messageId", "<code>results</code>", "No profiles yet"}},
		{Screen: aType, Path: "/event-catalogue/SMS?event=nothing", Kind: "unknown", Status: http.StatusNotFound},
	}
	for kind, text := range map[string]string{"unicode": fakeapi.TextUnicode, "rtl": fakeapi.TextRTL, "long": fakeapi.LongText} {
		all = append(all, consoletest.Fixture{Screen: aType, Path: "/event-catalogue/HARD?event=" + fakeapi.LongText[:128], Kind: kind, API: fakeapi.HardCatalogue(text)})
	}
	for i := range all {
		all[i].Portal = true
	}
	const publish = "/test-event"
	return append(all,
		consoletest.Fixture{Screen: publish, Path: publish + "?q=whatsapp+inbound", Kind: "one", Want: []string{"/test-event/WHATSAPP/INBOUND_MESSAGE"}, Not: []string{"/test-event/SMS/"}},
		consoletest.Fixture{Screen: publish, Path: publish, Kind: "own", API: fakeapi.Billed, Want: []string{"/test-event/BILLING/orders%2FCreate"}, Not: []string{"invoice.sent", "WHATSAPP"}},
	)
}

// The page of an event type sends its example to one profile, whatever that subscribes to.
func TestEventType_test(t *testing.T) {
	t.Parallel()
	const path = "/event-catalogue/SMS?event=DELIVERY"
	api, _ := fakeapi.WithShop()
	c := consoletest.New(t, api.Set("POST /events/1/profiles/crm/test", event.TestReport{Attempt: fakeapi.SampleAttempts("x")[1], Payload: []byte(`{}`)}))
	body := consoletest.Post(t, c, path, url.Values{"profileId": {"crm"}}).Body.String()
	consoletest.HasTexts(t, body, "Test result", "overloaded", "TLS handshake")
	consoletest.CheckPage(t, c, body)
	if res := consoletest.Post(t, c, path, nil); res.Code != http.StatusUnprocessableEntity || !strings.Contains(res.Body.String(), "Select the profile to test") {
		t.Errorf("without a profile: %d", res.Code)
	}
}
