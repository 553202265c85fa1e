package portal_test

import (
	"net/http"
	"net/url"
	"strings"
	"testing"

	"example.com/belfry/api/client"
	"example.com/belfry/api/console/internal/consoletest"
	"example.com/belfry/api/console/internal/fakeapi"
	"example.com/belfry/api/console/internal/portal"
	"example.com/belfry/api/console/internal/web"
)

// Sending the form again, as after Back, adds a second endpoint only after a question.
func TestEndpoint_sameURL(t *testing.T) {
	t.Parallel()
	const hook = "https://a.example/in"
	for name, tt := range map[string]struct {
		url, twin, attempted string
		asks                 bool
	}{
		"the same URL":                {url: hook, asks: true},
		"confirmed":                   {url: hook, twin: "second"},
		"confirmed before the second": {url: hook, twin: "first", asks: true},
		"another path":                {url: hook + "/2"},
		"after an unknown outcome":    {url: hook + "/3", attempted: "third"},
	} {
		api := fakeapi.New()
		fakeapi.Billed(api.Set(configurationRoute, struct{}{}))
		var newest []client.Profile
		for _, p := range [][2]string{{"third", hook + "/3"}, {"second", hook}, {"first", hook}} {
			newest = append(newest, client.Profile{ProfileID: p[0], Webhook: &client.Webhook{NotifyURL: p[1]}})
		}
		c := consoletest.New(t, api.Set("GET /subscriptions/1/profiles", fakeapi.Paged(newest)))
		res := consoletest.Post(t, c, "/new-endpoint", url.Values{web.FieldURL: {tt.url}, "events": {"BILLING *"}, "twin": {tt.twin}, portal.FieldAttempted: {tt.attempted}})
		if added := len(api.Seen(configurationRoute)) > 0; added == tt.asks || tt.asks != (res.Code == http.StatusOK) {
			t.Errorf("%s: %d, added: %t", name, res.Code, added)
		} else if tt.asks {
			consoletest.HasTexts(t, res.Body.String(), "already have an endpoint", `/endpoints/second">View`, `name="twin" value="second"`, `value="BILLING *" aria-label`, "Add another endpoint")
		}
	}
}

// No portal link can create the key that polling needs.
func TestEndpoint_pollingOffered(t *testing.T) {
	t.Parallel()
	api := fakeapi.New()
	fakeapi.Billed(api)
	consoletest.HasTexts(t, consoletest.Get(t, consoletest.New(t, api), "/new-endpoint").Body.String(), "/new-polling-endpoint")
	c := consoletest.New(t, api.AsCustomer())
	for _, path := range []string{"/new-endpoint", "/palette.json"} {
		if res := consoletest.PortalRequest(t, c, "GET", path); res.Code != http.StatusOK || strings.Contains(res.Body.String(), "polling") {
			t.Errorf("%s (%d) offers polling to a customer", path, res.Code)
		}
	}
}

func TestEndpoint_filterSentence(t *testing.T) {
	t.Parallel()
	api := fakeapi.New()
	fakeapi.Billed(api)
	consoletest.HasTexts(t, consoletest.Get(t, consoletest.New(t, api), "/endpoints/staging/edit").Body.String(), "lacks a field which the filter needs is not sent")
}

// The newest events refresh like the status line above them, and a search does not.
func TestEvents_refreshInPortal(t *testing.T) {
	t.Parallel()
	api := fakeapi.New()
	working(api)
	c := consoletest.New(t, api.AsCustomer())
	for path, want := range map[string]bool{"/events": true, "/events?status=DEAD": false, "/events?cursor=c": false} {
		if res := consoletest.PortalRequest(t, c, "GET", path); res.Code != http.StatusOK || strings.Contains(res.Body.String(), "blf-poll") != want {
			t.Errorf("%s: %d, want a list that refreshes: %t", path, res.Code, want)
		}
	}
}
