package events_test

import (
	"html"
	"regexp"
	"strings"
	"testing"

	"example.com/belfry/api/console/internal/consoletest"
	"example.com/belfry/api/console/internal/fakeapi"
	"example.com/belfry/fsm/model"
)

// tabsOf returns the addresses of a page's tabs below base, with a star behind the current one.
func tabsOf(page, base string) string {
	var tabs []string
	row := regexp.MustCompile(`id="views".*?</nav>`).FindString(page)
	for _, m := range regexp.MustCompile(`href="([^"]+)"( aria-current="page")?`).FindAllStringSubmatch(row, -1) {
		tabs = append(tabs, strings.TrimPrefix(html.UnescapeString(m[1]), base)+strings.Repeat("*", min(len(m[2]), 1)))
	}
	return strings.Join(tabs, " ")
}

func TestViews_tabs(t *testing.T) {
	t.Parallel()
	const kept = "?channel=SMS&event=DELIVERY&profileId=a%26b"
	read := []model.Scope{model.ScopeEventsRead}
	for _, tc := range []struct {
		scopes     []model.Scope
		path, want string
	}{
		{model.AllScopes(), "/events", "/events* /tail /dead-letters /replays /erasures"},
		{read, "/tail" + kept + "&kind=attempt", "/events" + kept + " /tail" + kept + "* /dead-letters" + kept + " /replays"},
		{read, "/dead-letters?profileId=p&cursor=c&eventId=e", "/events?profileId=p /tail?profileId=p /dead-letters?profileId=p* /replays"},
		{read, "/replays", "/events /tail /dead-letters /replays*"},
		{[]model.Scope{model.ScopeEventsErase}, "/erasures", "/erasures*"},
	} {
		api := fakeapi.New()
		for _, list := range []string{"events", "dead-letters", "replays", "erasures"} {
			api.Set("GET /events/1/"+list, struct{}{})
		}
		api.Caller.Scopes = tc.scopes
		if got := tabsOf(consoletest.Get(t, consoletest.New(t, api), tc.path).Body.String(), "/console"); got != tc.want {
			t.Errorf("%s with %v has the tabs %s, want %s", tc.path, tc.scopes, got, tc.want)
		}
	}
	page := consoletest.PortalRequest(t, consoletest.New(t, fakeapi.New().AsCustomer()), "GET", "/tail").Body.String()
	if got := tabsOf(page, consoletest.Portal); got != "/events /tail*" {
		t.Errorf("the portal has the tabs %s", got)
	}
}

// The dead letters of one profile offer its recovery, unless the profile was deleted.
func TestViews_recoverFromDeadLetters(t *testing.T) {
	t.Parallel()
	for path, want := range map[string]bool{"/dead-letters?profileId=kept": true, "/dead-letters?profileId=gone": false, "/dead-letters": false} {
		api := fakeapi.New().
			Set("GET /events/1/dead-letters", map[string]any{"deadLetters": []any{map[string]any{"deliveryId": "d"}}}).
			Set("GET /subscriptions/1/profiles/kept", fakeapi.ProfileNamed("kept", "https://example.com/", "", "")).
			Set("GET /subscriptions/1/profiles/gone", model.Errorf(model.CodeNotFound, "no such profile"))
		page := consoletest.Get(t, consoletest.New(t, api), path).Body.String()
		if got := strings.Contains(page, `/recover"`); got != want || !strings.Contains(page, "Resend delivery d") {
			t.Errorf("%s offers a recovery: %v, want %v beside Resend", path, got, want)
		}
	}
}
