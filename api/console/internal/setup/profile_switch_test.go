package setup_test

import (
	"net/url"
	"strings"
	"testing"

	"example.com/belfry/api/client"
	"example.com/belfry/api/console/internal/consoletest"
	"example.com/belfry/api/console/internal/fakeapi"
)

func TestProfiles_pauseAndDisable(t *testing.T) {
	t.Parallel()
	api, _ := fakeapi.WithShop()
	api.Set("PUT /subscriptions/1/profiles/orders-hook", fakeapi.Created(client.Profile{}))
	c := consoletest.New(t, api)
	for page, texts := range map[string][]string{
		"/profiles/crm":                 {"was disabled by <bdi>belfry", "kept as dead letters"},
		"/profiles/orders-hook":         {"Pause", "/profiles/orders-hook/disable"},
		"/profiles/orders-hook/disable": {"New events are skipped", "pause the profile instead"},
	} {
		body := consoletest.Get(t, c, page).Body.String()
		for _, text := range texts {
			if !strings.Contains(body, text) {
				t.Errorf("%s lacks %q", page, text)
			}
		}
		consoletest.CheckPage(t, c, body)
	}
	consoletest.Post(t, c, "/profiles/orders-hook/state", url.Values{"to": {"paused"}})
	fakeapi.SameJSON(t, fakeapi.OnlyBody(t, api, "PUT /subscriptions/1/profiles/orders-hook"), `{"paused": true}`)
	api.Set("PUT /subscriptions/1/profiles/crm", fakeapi.Created(client.Profile{}))
	consoletest.Post(t, c, "/profiles/crm/disable", url.Values{})
	fakeapi.SameJSON(t, fakeapi.OnlyBody(t, api, "PUT /subscriptions/1/profiles/crm"), `{"enabled": false}`)
}
