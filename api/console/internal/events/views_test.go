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
