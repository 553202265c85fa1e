package setup_test

import (
	"fmt"
	"net/http"
	"strings"
	"sync"
	"testing"

	"example.com/belfry/api/client"
	"example.com/belfry/api/console/internal/consoletest"
	"example.com/belfry/api/console/internal/fakeapi"
	"example.com/belfry/api/console/internal/setup"
	"example.com/belfry/api/console/internal/web"
	"example.com/belfry/fsm/model"
)

// busy is an account with n profiles that share a setting and a certificate,
// all n subscriptions of two channels go through the first.
func busy(n int) fakeapi.Account {
	a := fakeapi.Account{Subs: map[string][]client.Subscription{}, Settings: []client.Security{{AuthID: "shared", Type: "BASIC", Credentials: &client.Credentials{Username: "u"}}}, Certs: []client.Certificate{fakeapi.CertificateNamed("client", "READY", -1, 300)}}
	for i := range n {
		ch := []string{"SMS", "EMAIL"}[i*2/n] // the first half is of SMS
		a.Subs[ch] = append(a.Subs[ch], client.Subscription{SubscriptionID: fmt.Sprintf("s%04d", i), Profile: fakeapi.Through("p0000", "shared")})
		a.Profiles = append(a.Profiles, fakeapi.ProfileNamed(fmt.Sprintf("p%04d", i), "https://example.com/hook", "shared", "client"))
	}
	return a
}

// popular has 10,000 of everything that refer to one thing.
var popular = sync.OnceValue(func() fakeapi.Account { return busy(10_000) })

// What refers to something is shown as far as it fits, with how many there are
// and the way to all of them.
func TestSetup_referrers(t *testing.T) {
	t.Parallel()
	api := fakeapi.New()
	busy(300).Behind(api)
	c := consoletest.New(t, api)
	for path, want := range map[string][]string{
		"/authentication/shared":          {">p0000<", ">p0019<", "View all 300", `href="/console/profiles?authId=shared"`, "260 more profiles are not shown"},
		"/authentication/shared/delete":   {"setting is used by 300 profiles", ">280 more<", `href="/console/profiles?authId=shared"`},
		"/certificates/client":            {">p0019<", "View all 300", `href="/console/profiles?clientCertificateId=client"`},
		"/certificates/client/delete":     {"certificate is used by 300 profiles", ">280 more<", `href="/console/profiles?clientCertificateId=client"`},
		"/profiles/p0000?tab=settings":    {"View all 300", `href="/console/subscriptions?profileId=p0000"`},
		"/profiles/p0000/delete":          {"is used by 300 subscriptions", ">View all 300<", `href="/console/subscriptions?profileId=p0000"`},
		"/profiles/p0000/test":            {"EMAIL DELIVERY", "SMS DELIVERY"},
		"/subscriptions/SMS/s0010/delete": {"299 other subscriptions use", ">s0010<"},
		"/hierarchy":                      {">292 more<", "1–40 of 300"},
		"/hierarchy?page=8":               {">p0299<", "281–300 of 300"},
	} {
		res := consoletest.Get(t, c, path)
		body := res.Body.String()
		if res.Code != http.StatusOK {
			t.Errorf("%s: %d", path, res.Code)
		}
		for _, s := range want {
			if !strings.Contains(body, s) {
				t.Errorf("%s lacks %s", path, s)
			}
		}
		if n := strings.Count(body, "<li><a href=\"/console/profiles/p"); n > setup.UsersShown+setup.DrawnMost {
			t.Errorf("%s lists %d profiles", path, n)
		}
		if strings.Contains(path, "/test") && strings.Contains(body, "WHATSAPP DELIVERY") {
			t.Errorf("%s offers a channel that no subscription has", path)
		}
		consoletest.CheckPage(t, c, body)
	}
}

// A page asks the API a bounded number of times, whatever is behind it.
func TestSetup_requests(t *testing.T) {
	t.Parallel()
	api := fakeapi.New()
	fakeapi.Crowd().Behind(api)
	for path, most := range map[string]int{
		"/subscriptions?q=s0": 2, "/subscriptions?page=50": 2 + web.PageSize, "/profiles?q=p": 1, "/profiles?authId=a00001": 1, "/authentication?q=a": 1, "/certificates?q=c": 1,
		"/profiles/p00000": 2, "/profiles/p00000/delete": 2, "/authentication/a00000": 2, "/certificates/c00000": 2,
		"/hierarchy": 2 + setup.DrawnMost, "/hierarchy?q=p0": 3 + setup.DrawnMost, "/hierarchy?q=SMS": 3 + 2*setup.DrawnMost, "/hierarchy?page=9": 1 + setup.DrawnMost,
	} {
		before := len(api.Seen("GET /subscriptions/1/"))
		if res := consoletest.Get(t, consoletest.New(t, api), path); res.Code != http.StatusOK {
			t.Fatalf("%s: %d", path, res.Code)
		}
		if n := len(api.Seen("GET /subscriptions/1/")) - before; n == 0 || n > most {
			t.Errorf("%s made %d requests, at most %d", path, n, most)
		}
	}
}

// The lists say which filter is on and how to be rid of it, keep it while
// something else is typed, and show what the API says of one it refuses.
func TestSetup_filters(t *testing.T) {
	t.Parallel()
	api, _ := fakeapi.WithShop()
	c := consoletest.New(t, api)
	for path, want := range map[string][]string{
		"/profiles?authId=shop-hmac":                 {">orders-hook<", ">crm<", `name="authId" value="shop-hmac"`, "Showing profiles that use authentication setting"},
		"/profiles?clientCertificateId=shop-client":  {">orders-hook<", `name="clientCertificateId" value="shop-client"`, "Showing profiles that use certificate"},
		"/profiles?authId=shop-hmac&q=crm":           {">crm<", `href="/console/profiles?q=crm"`},
		"/profiles?authId=archive-basic&q=crm":       {"No matching profiles.", "Show all"},
		"/authentication?q=OAuth":                    {">partner-oauth<"},
		"/certificates?q=2025":                       {">shop-client-2025<"},
		"/subscriptions?profileId=crm&channel=EMAIL": {">newsletter<", `name="profileId" value="crm"`},
		"/hierarchy?q=newsletter":                    {"Profile crm", "Authentication shop-hmac"},
		"/hierarchy?q=partner":                       {"Authentication partner-oauth not in use"},
		"/hierarchy?q=orders":                        {"Profile orders-hook"},
	} {
		body := consoletest.Get(t, c, path).Body.String()
		for _, s := range want {
			if !strings.Contains(body, s) {
				t.Errorf("%s lacks %s", path, s)
			}
		}
		consoletest.CheckPage(t, c, body)
	}
	if body := consoletest.Get(t, c, "/profiles?authId=shop-hmac").Body.String(); strings.Contains(body, ">calls<") {
		t.Error("a profile without the setting is listed")
	}
	if body := consoletest.Get(t, c, "/hierarchy?q=newsletter").Body.String(); strings.Contains(body, "Profile calls") {
		t.Error("the hierarchy draws a profile that does not fit")
	}
}

// A filter that has no field is named above the list.
func TestSetup_hiddenFilter(t *testing.T) {
	t.Parallel()
	for path, field := range map[string]string{"/subscriptions?profileId=a+b": "profileId", "/profiles?authId=a+b": "authId", "/profiles?clientCertificateId=a+b": "clientCertificateId"} {
		api, _ := fakeapi.WithShop()
		e := model.Invalid(field, "may contain only letters, digits and - _ . ~")
		api.Set("GET /subscriptions/1/subscription", e).Set("GET /subscriptions/1/profiles", e)
		c := consoletest.New(t, api)
		res := consoletest.Get(t, c, path)
		body := res.Body.String()
		if res.Code != http.StatusUnprocessableEntity || !strings.Contains(body, "<code>"+field+"</code>: May contain only letters") || strings.Contains(body, `href="#f-`+field) {
			t.Errorf("%s: %d does not say what is wrong", path, res.Code)
		}
		consoletest.CheckPage(t, c, body)
	}
}

// A search of the hierarchy has the profiles of subscriptions that fit, as far
// as there is room, and says where the others are.
func TestHierarchy_search(t *testing.T) {
	t.Parallel()
	api := fakeapi.New()
	fakeapi.Crowd().Behind(api)
	for _, p := range fakeapi.Crowd().Profiles[:300] {
		api.Set("GET /subscriptions/1/profiles/"+p.ProfileID, p)
	}
	c := consoletest.New(t, api)
	body := consoletest.Get(t, c, "/hierarchy?q=SMS").Body.String()
	if !strings.Contains(body, "5\u202f000 subscriptions match") || !strings.Contains(body, `href="/console/subscriptions?q=SMS"`) {
		t.Error("the page does not say that there are more")
	}
	if n := strings.Count(body, `class="node profile"`); n != setup.DrawnMost {
		t.Errorf("%d profiles are drawn, want %d", n, setup.DrawnMost)
	}
	body = consoletest.Get(t, c, "/hierarchy?q=s00042").Body.String()
	if n := strings.Count(body, `class="node profile"`); n != 1 || !strings.Contains(body, "Profile p00042") || strings.Contains(body, "Some of their profiles") {
		t.Errorf("one subscription fits, %d profiles are drawn", n)
	}
	gone := fakeapi.New()
	fakeapi.Crowd().Behind(gone)
	gone.Set("GET /subscriptions/1/profiles/p00042", model.Errorf(model.CodeNotFound, "deleted")).Set("GET /subscriptions/1/profiles/p00007", model.Errorf(model.CodeInternal, "broken"))
	if res := consoletest.Get(t, consoletest.New(t, gone), "/hierarchy?q=s00042"); res.Code != http.StatusOK || !strings.Contains(res.Body.String(), "No matches") {
		t.Errorf("a profile that was deleted meanwhile: %d", res.Code)
	}
	if res := consoletest.Get(t, consoletest.New(t, gone), "/hierarchy?q=s00007"); res.Code != http.StatusInternalServerError {
		t.Errorf("a profile that cannot be read: %d", res.Code)
	}
}
