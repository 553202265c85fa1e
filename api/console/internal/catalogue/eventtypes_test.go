package catalogue_test

import (
	"net/http"

	"example.com/belfry/api/console/internal/consoletest"
	"example.com/belfry/api/console/internal/fakeapi"
)

func eventTypeFixtures() []consoletest.Fixture {
	const aType = "/event-catalogue/{channel}"
	crowded := func(f *fakeapi.API) { f.Declare(fakeapi.ManyTypes("BIG", 5000)) }
	all := []consoletest.Fixture{
		{Screen: "/event-catalogue", Path: "/event-catalogue", Kind: "one", API: fakeapi.Billed, Want: []string{"An invoice was paid.", "?event=orders%2FCreate"}, Not: []string{"invoice.sent", "SMS"}},
		{Screen: "/event-catalogue", Path: "/event-catalogue?q=OBJECT7.+action4&page=9", Kind: "many", API: crowded, Want: []string{"object7.action49", "11 entries"}, Not: []string{"object8"}},
		{Screen: "/event-catalogue", Path: "/event-catalogue?q=nothing", Kind: "nothing", Want: []string{"No matching event types"}},
		{Screen: aType, Path: "/event-catalogue/BILLING?event=invoice.paid", Kind: "one", API: fakeapi.Billed, Want: []string{"in_1", "The amount in cents.", "array of object", `<option value="live">`}},
		{Screen: aType, Path: "/event-catalogue/SMS?event=DELIVERY", Kind: "built in", API: fakeapi.Account{}.Behind, Want: []string{"messageId", "<code>results</code>", "No endpoints yet"}},
		{Screen: aType, Path: "/event-catalogue/SMS?event=nothing", Kind: "unknown", Status: http.StatusNotFound},
	}
	for kind, text := range map[string]string{"unicode": fakeapi.TextUnicode, "rtl": fakeapi.TextRTL, "long": fakeapi.LongText} {
		all = append(all, consoletest.Fixture{Screen: aType, Path: "/event-catalogue/HARD?event=" + fakeapi.LongText[:128], Kind: kind, API: fakeapi.HardCatalogue(text)})
	}
	for i := range all {
		all[i].Portal = true
	}
	return all
}
