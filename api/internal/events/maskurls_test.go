package events_test

import (
	"testing"

	"example.com/belfry/api/internal/apitest"
	"example.com/belfry/api/internal/rest"
	"example.com/belfry/dispatch/event"
)

// INV api-urls-masked: each form of a dead letter masks the URL of its event, and leaves the stored one alone.
func TestDeadLetters_maskURLs(t *testing.T) {
	t.Parallel()
	const whole = "https://h.example/in?token=k51c9"
	h, archive, _ := apitest.WatchHarness(t)
	dead := apitest.SampleDead()
	dead.ProfileID, dead.URL, dead.Event.Webhook = "", whole, &event.Webhook{URL: whole}
	archive.Dead[apitest.Acme] = []event.DeadLetter{dead}
	for _, form := range []struct{ path, media string }{{"", rest.TypeJSON}, {"/d1", rest.TypeJSON}, {"", string(rest.FormCSV)}, {"", string(rest.FormNDJSON)}} {
		apitest.Scenario{
			Method: "GET", URL: apitest.DeadLettersPath + form.path, Key: apitest.KeyFull, Header: map[string]string{"Accept": form.media},
			Status: 200, Has: []string{"https://h.example/in?token=********"}, HasNot: []string{"k51c9"},
		}.On(t, h)
	}
	if dead.Event.Webhook.URL != whole {
		t.Errorf("the stored URL is now %s", dead.Event.Webhook.URL)
	}
}
