package setup_test

import (
	"net/url"
	"strings"
	"testing"

	"example.com/belfry/api/client"
	"example.com/belfry/api/console/internal/consoletest"
	"example.com/belfry/api/console/internal/fakeapi"
	"example.com/belfry/api/console/internal/web"
	"example.com/belfry/dispatch/event"
)

func TestProfiles_pauseDisableAndReplay(t *testing.T) {
	t.Parallel()
	api, _ := fakeapi.WithShop()
	missed := event.Missed{DeadLetters: 680, Filter: event.DeadFilter{ProfileID: "orders-hook", From: fakeapi.Now}}
	api.Set("GET /events/1/profiles/orders-hook/missed", missed).Set("GET /events/1/profiles/crm/missed", missed)
	api.Set("PUT /subscriptions/1/profiles/orders-hook", fakeapi.Created(client.Profile{})).Set("POST /events/1/replays", fakeapi.Created(event.ReplayJob{ID: "r1"}))
	c := consoletest.New(t, api)
	for page, texts := range map[string][]string{
		"/profiles/crm":                 {"Disabled by <bdi>belfry", "kept as dead letters", "Missed events: 680"},
		"/profiles/orders-hook":         {"680 events were missed", "Replay missed events", "Pause"},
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
	consoletest.Post(t, c, "/profiles/orders-hook/paused", url.Values{"paused": {"true"}})
	fakeapi.SameJSON(t, fakeapi.OnlyBody(t, api, "PUT /subscriptions/1/profiles/orders-hook"), `{"paused": true}`)
	api.Set("PUT /subscriptions/1/profiles/crm", fakeapi.Created(client.Profile{}))
	consoletest.Post(t, c, "/profiles/crm/disable", url.Values{})
	fakeapi.SameJSON(t, fakeapi.OnlyBody(t, api, "PUT /subscriptions/1/profiles/crm"), `{"enabled": false}`)
	if to := consoletest.Post(t, c, "/profiles/orders-hook/missed", url.Values{}).Header().Get("Location"); to != web.At("/replays/r1") {
		t.Errorf("the replay leads to %q", to)
	}
	fakeapi.SameJSON(t, fakeapi.OnlyBody(t, api, "POST /events/1/replays"), `{"filter": {"profileId": "orders-hook", "from": "`+fakeapi.Now.Format("2006-01-02T15:04:05Z07:00")+`"}}`)
}
