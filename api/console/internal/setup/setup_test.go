package setup_test

import (
	"net/http"

	"example.com/belfry/api/console/internal/consoletest"
	"example.com/belfry/api/console/internal/fakeapi"
	"example.com/belfry/api/console/internal/web"
	"example.com/belfry/fsm/model"
)

// setupLists are the screens of the menu with a row of the shop.
var setupLists = []struct{ path, empty, one, many string }{
	{"/subscriptions", "No subscriptions yet", "orders-sms", "s00001"},
	{"/profiles", "No profiles yet", "orders-hook", "p00000"},
	{"/authentication", "No authentication settings yet", "shop-hmac", "a00000"},
	{"/certificates", "No certificates yet", "shop-client-2025", "c00000"},
	{"/hierarchy", "No subscriptions yet", "Profile orders-hook", "p00000"},
}

func setupFixtures() []consoletest.Fixture {
	var out []consoletest.Fixture
	for _, l := range setupLists {
		out = append(out,
			consoletest.Fixture{Screen: l.path, Path: l.path, Kind: "one", API: fakeapi.Shop().Behind, Want: []string{l.one}},
			consoletest.Fixture{Screen: l.path, Path: l.path, Kind: "empty", API: fakeapi.Account{}.Behind, Want: []string{l.empty}},
			consoletest.Fixture{Screen: l.path, Path: l.path, Kind: "many", API: func(f *fakeapi.API) { fakeapi.Crowd().Behind(f) }, Want: []string{l.many}},
			consoletest.Fixture{Screen: l.path, Path: l.path, Kind: "unicode", API: fakeapi.Called(fakeapi.TextUnicode).Behind},
			consoletest.Fixture{Screen: l.path, Path: l.path, Kind: "rtl", API: fakeapi.Called(fakeapi.TextRTL).Behind},
			consoletest.Fixture{Screen: l.path, Path: l.path, Kind: "long", API: fakeapi.Called(fakeapi.LongText).Behind},
		)
		out = append(
			out, consoletest.Fixture{Screen: l.path, Path: l.path + "?q=long", Kind: "refused", Status: http.StatusUnprocessableEntity, Want: []string{`value="long"`, `id="f-q-error"`, `<a href="#f-q">Search: Must be shorter`}, Not: []string{"Show all", "yet</h2>"}, API: func(f *fakeapi.API) {
				for _, list := range []string{"subscription", "profiles", "security", "certificates"} {
					f.Set("GET /subscriptions/1/"+list, model.Invalid("search", "must be shorter"))
				}
			}},
			consoletest.Fixture{Screen: l.path, Path: l.path + "?page=99", Kind: "beyond", API: fakeapi.Shop().Behind, Want: []string{"This page is empty", `href="` + web.Prefix + l.path + `"`}, Not: []string{"yet</h2>"}},
			consoletest.Fixture{Screen: l.path, Path: l.path + "?q=zzz", Kind: "nothing found", API: fakeapi.Shop().Behind, Want: []string{"Show all"}},
			consoletest.Fixture{Screen: l.path, Path: l.path + "?q=0999", Kind: "many", API: func(f *fakeapi.API) { fakeapi.Crowd().Behind(f) }, Want: []string{"09990"}},
		)
	}
	for screen, path := range map[string]string{
		"/subscriptions/{channel}/{id}/delete": "/subscriptions/SMS/s0010/delete", "/profiles/{id}": "/profiles/p0000?tab=settings", "/profiles/{id}/delete": "/profiles/p0000/delete", "/profiles/{id}/test": "/profiles/p0000/test",
		"/authentication/{id}": "/authentication/shared", "/authentication/{id}/delete": "/authentication/shared/delete", "/certificates/{id}": "/certificates/client", "/certificates/{id}/delete": "/certificates/client/delete",
		"/new-subscription": "/new-subscription?channel=SMS", "/new-profile": "/new-profile",
	} {
		out = append(out, consoletest.Fixture{Screen: screen, Path: path, Kind: "many", API: func(f *fakeapi.API) { popular().Behind(f) }})
	}
	one := func(screen, path string, want ...string) {
		out = append(out, consoletest.Fixture{Screen: screen, Path: path, Kind: "one", API: fakeapi.Shop().Behind, Want: want})
	}
	also := func(screen, path, kind string, want ...string) {
		out = append(out, consoletest.Fixture{Screen: screen, Path: path, Kind: kind, API: fakeapi.Shop().Behind, Want: want})
	}
	one("/new-subscription", "/new-subscription?channel=SMS", `value="INBOUND_MESSAGE"`, "orders-hook", "shop-hmac")
	also("/new-subscription", "/new-subscription", "no channel", "Choose a channel to see its events")
	out = append(out, consoletest.Fixture{Screen: "/new-subscription", Path: "/new-subscription?channel=VOICE_VIDEO", Kind: "first", API: fakeapi.Account{}.Behind, Want: []string{"DTMF_CAPTURED", `value="new" checked`}})
	one("/subscriptions/{channel}/{id}", "/subscriptions/SMS/orders-sms", "INBOUND_MESSAGE (MO_JSON_2)", "application shop and entity eu", "https://hooks.shop.example/orders", "/match?applicationId=shop&channel=SMS&entityId=eu&event=DELIVERY")
	one("/subscriptions/{channel}/{id}/edit", "/subscriptions/SMS/orders-sms/edit", "cannot be changed", `value="DELIVERY" checked`, "INBOUND_MESSAGE MO_JSON_2")
	one("/subscriptions/{channel}/{id}/delete", "/subscriptions/SMS/orders-sms/delete", "Its pending deliveries become dead letters", "1 other subscription uses")
	one("/new-profile", "/new-profile", "Webhook URL", "shop-client")
	one("/profiles/{id}", "/profiles/orders-hook?tab=settings", "orders-whatsapp", "5s, 30s, 5m, 1h", "shop-client")
	also("/profiles/{id}", "/profiles/crm", "disabled", "410 Gone")
	one("/profiles/{id}/edit", "/profiles/orders-hook/edit", "X-Source: belfry", "5s 30s 5m 1h")
	one("/profiles/{id}/disable", "/profiles/orders-hook/disable", "New events are skipped")
	one("/profiles/{id}/test", "/profiles/orders-hook/test", "SMS DELIVERY")
	one("/profiles/{id}/delete", "/profiles/orders-hook/delete", "This action is not available", "SMS · orders-sms", "WHATSAPP · orders-whatsapp")
	one("/new-authentication", "/new-authentication", "HMAC_SHA_512")
	one("/authentication/{id}", "/authentication/shop-hmac", model.SecretMask, "HMAC header is signed with the new key only", "crm")
	also("/authentication/{id}", "/authentication/partner-oauth", "oauth", "X-Tenant", "not in use")
	one("/authentication/{id}/edit", "/authentication/partner-oauth/edit", "X-Tenant: "+model.SecretMask)
	one("/authentication/{id}/rotate", "/authentication/shop-hmac/rotate", "stops working immediately")
	one("/authentication/{id}/delete", "/authentication/shop-hmac/delete", "This authentication setting is used by 2 profiles")
	one("/new-certificate", "/new-certificate", "PEM, DER")
	one("/certificates/{id}", "/certificates/shop-client", "expires in 65 days", "Test connection", "orders-hook")
	also("/certificates/{id}", "/certificates/partner", "processing", "The certificate is being replicated")
	one("/certificates/{id}/delete", "/certificates/shop-client-2025/delete", "upload it again")
	also("/certificates/{id}/delete", "/certificates/shop-client/delete", "used", "This certificate is used by 1 profile")
	for _, text := range []struct{ kind, s string }{{"unicode", fakeapi.TextUnicode}, {"rtl", fakeapi.TextRTL}} {
		id := web.At("/{}", text.s)[len(web.Prefix):]
		for screen, path := range map[string]string{
			"/subscriptions/{channel}/{id}": "/subscriptions/SMS" + id, "/profiles/{id}": "/profiles" + id + "?tab=settings", "/authentication/{id}": "/authentication" + id, "/certificates/{id}": "/certificates" + id,
		} {
			out = append(out, consoletest.Fixture{Screen: screen, Path: path, Kind: text.kind, API: fakeapi.Called(text.s).Behind})
		}
	}
	return out
}
