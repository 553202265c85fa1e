package console

import (
	"net/url"
	"strings"
	"testing"

	"example.com/belfry/api/client"
	"example.com/belfry/dispatch/event"
	"example.com/belfry/fsm/model"
)

func TestProfiles_pauseDisableAndReplay(t *testing.T) {
	t.Parallel()
	api, _ := setupAPI()
	missed := event.Missed{DeadLetters: 680, Filter: event.DeadFilter{ProfileID: "orders-hook", From: now}}
	api.set("GET /events/1/profiles/orders-hook/missed", missed).set("GET /events/1/profiles/crm/missed", missed)
	api.set("PUT /subscriptions/1/profiles/orders-hook", created(client.Profile{})).set("POST /events/1/replays", created(event.ReplayJob{ID: "r1"}))
	c := newConsole(t, api)
	for page, texts := range map[string][]string{
		"/profiles/crm":                 {"Disabled by <bdi>belfry", "kept as dead letters", "Missed events: 680"},
		"/profiles/orders-hook":         {"680 events were missed", "Replay missed events", "Pause"},
		"/profiles/orders-hook/disable": {"only a catch-up can send them later", "pause the profile instead"},
	} {
		body := get(t, c, page).Body.String()
		for _, text := range texts {
			if !strings.Contains(body, text) {
				t.Errorf("%s lacks %q", page, text)
			}
		}
		checkPage(t, c, body)
	}
	post(t, c, "/profiles/orders-hook/paused", url.Values{"paused": {"true"}})
	sameJSON(t, ranLast(t, api, "PUT /subscriptions/1/profiles/orders-hook"), `{"paused": true}`)
	api.set("PUT /subscriptions/1/profiles/crm", created(client.Profile{}))
	post(t, c, "/profiles/crm/disable", url.Values{})
	sameJSON(t, ranLast(t, api, "PUT /subscriptions/1/profiles/crm"), `{"enabled": false}`)
	if to := post(t, c, "/profiles/orders-hook/missed", url.Values{}).Header().Get("Location"); to != at("/replays/r1") {
		t.Errorf("the replay leads to %q", to)
	}
	sameJSON(t, ranLast(t, api, "POST /events/1/replays"), `{"filter": {"profileId": "orders-hook", "from": "`+now.Format("2006-01-02T15:04:05Z07:00")+`"}}`)
}

func TestHaltOf_notKeptYet(t *testing.T) {
	t.Parallel()
	off := false
	p := client.Profile{Enabled: &off, DisabledReason: model.ReasonGone}
	if _, effect := haltOf(p); !strings.Contains(effect, "410 Gone. New events are skipped") {
		t.Errorf("beside nodes that keep no events: %q", effect)
	}
}
