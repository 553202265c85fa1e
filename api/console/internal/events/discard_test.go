package events_test

import (
	"net/http"
	"net/url"
	"testing"

	"example.com/belfry/api/client"
	"example.com/belfry/api/console/internal/consoletest"
	"example.com/belfry/api/console/internal/fakeapi"
	"example.com/belfry/api/console/internal/web"
)

func TestDiscard(t *testing.T) {
	t.Parallel()
	const route, page = "DELETE /events/1/dead-letters", "/discard-dead-letters?profileId=p&to=2026-11-26T10%3A00%3A00Z"
	api := fakeapi.New().Set(route, client.Discarded{Count: 2})
	c := consoletest.New(t, api)
	for _, path := range []string{"/discard-dead-letters?all=true", "/discard-dead-letters?profileId=p&to=soon"} {
		if res := consoletest.Post(t, c, path, url.Values{}); res.Code == http.StatusSeeOther || len(api.Seen(route)) > 0 {
			t.Fatalf("%s: %d, after %+v", path, res.Code, api.Seen(route))
		}
	}
	if to := consoletest.Post(t, c, page, url.Values{}).Header().Get("Location"); to != web.Prefix+"/dead-letters" {
		t.Errorf("done, and led to %s", to)
	}
	if calls := api.Seen(route); len(calls) != 1 || calls[0].Query != "profileId=p&to=2026-11-26T10%3A00%3A00Z" {
		t.Errorf("asked %+v", calls)
	}
	api.Set(route, client.Discarded{Count: 2, More: true})
	if to := consoletest.Post(t, c, page, url.Values{}).Header().Get("Location"); to != web.Prefix+page {
		t.Errorf("more are left, and it led to %s", to)
	}
}
