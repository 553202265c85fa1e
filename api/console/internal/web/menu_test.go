package web_test

import (
	"net/http"
	"regexp"
	"slices"
	"strings"
	"testing"

	"example.com/belfry/api/console/internal/consoletest"
	"example.com/belfry/api/console/internal/fakeapi"
	"example.com/belfry/api/console/internal/web"
	"example.com/belfry/fsm/model"
)

// maxMenuEntries is how many entries the menu may have. A new page joins a section.
const maxMenuEntries = 12

var (
	sideMenu  = regexp.MustCompile(`(?s)<nav class="side".*?</nav>`)
	menuParts = regexp.MustCompile(`<h2>([^<]+)</h2>|<a href="([^"]+)"(?: aria-current="(\w+)")?>.*?<span>([^<]+)</span>`)
	shortcut  = regexp.MustCompile(`href="/console([^"]*)" data-key="(\w)"`)
)

// pageAs returns a page of the console or of the portal for a caller with these scopes.
func pageAs(t *testing.T, portal bool, scopes []model.Scope, path string) string {
	t.Helper()
	api := fakeapi.New()
	if !portal {
		api.Caller.Scopes = scopes
		return consoletest.Get(t, consoletest.New(t, api), path).Body.String()
	}
	api.AsCustomer().Caller.Scopes = scopes
	return consoletest.PortalRequest(t, consoletest.New(t, api), "GET", path).Body.String()
}

// INV console-scopes: the menu has the entries that the scopes open, and no heading above a single one.
func TestMenu_entries(t *testing.T) {
	t.Parallel()
	const setup = "Subscription management: Subscriptions, Notification profiles, Authentication, Certificates, "
	for _, tc := range []struct {
		portal bool
		scopes []model.Scope
		want   string
	}{
		{false, model.AllScopes(), "Overview, " + setup + "Events, Channels, Nodes, Access: Accounts, API keys, Users, Audit log, "},
		{false, nil, "Overview, Channels, "},
		{false, []model.Scope{model.ScopeSubscriptionsRead}, "Overview, " + setup + "Channels, "},
		{false, []model.Scope{model.ScopeEventsWrite}, "Overview, Events, Channels, "},
		{false, []model.Scope{model.ScopeEventsErase}, "Overview, Events, Channels, "},
		{false, []model.Scope{model.ScopeAuditRead, model.ScopeAdminCluster}, "Overview, Channels, Nodes, Audit log, "},
		{true, model.PortalScopes(), "Endpoints, Events, Event catalogue, Advanced: Authentication, Certificates, Audit log, "},
		{true, []model.Scope{model.ScopeAuditRead}, "Event catalogue, Audit log, "},
	} {
		var got strings.Builder
		entries := 0
		for _, m := range menuParts.FindAllStringSubmatch(sideMenu.FindString(pageAs(t, tc.portal, tc.scopes, "/settings")), -1) {
			if m[1] != "" {
				got.WriteString(m[1] + ": ")
				continue
			}
			got.WriteString(m[4] + ", ")
			entries++
			if page := pageAs(t, tc.portal, tc.scopes, strings.TrimPrefix(strings.TrimPrefix(m[2], consoletest.Portal), web.Prefix)); strings.Contains(page, "Access denied") {
				t.Errorf("%v: %s is denied", tc.scopes, m[2])
			}
		}
		if got.String() != tc.want || entries > maxMenuEntries {
			t.Errorf("%v: %d entries:\n%s\nwant\n%s", tc.scopes, entries, &got, tc.want)
		}
	}
}

// A screen that is not offered does not open either.
func TestScreens_denied(t *testing.T) {
	t.Parallel()
	api := fakeapi.New()
	api.Caller.Scopes = nil
	c := consoletest.New(t, api)
	for _, s := range consoletest.Screens() {
		if s.Scope != "" && s.Get != nil && s.Only != web.Customers {
			if res := consoletest.Get(t, c, s.Path); res.Code != http.StatusForbidden {
				t.Errorf("%s answers %d", s.Path, res.Code)
			}
		}
	}
}

// Every page marks one entry, except those of the session. In the portal, the operator's pages have none.
func TestMenu_marksSection(t *testing.T) {
	t.Parallel()
	ofSession := []string{"/settings", "/password"}
	ofOperators := regexp.MustCompile(`^/(profiles|subscriptions|accounts)/`)
	for _, s := range consoletest.Screens() {
		if s.File == "" || s.Get == nil || s.Public || slices.Contains(ofSession, s.Path) {
			continue
		}
		for portal, scopes := range map[bool][]model.Scope{false: model.AllScopes(), true: model.PortalScopes()} {
			if portal && (s.Only == web.Operators || s.ForOperators || !s.Allows(scopes) || ofOperators.MatchString(s.Path)) || !portal && s.Only == web.Customers {
				continue
			}
			if n := strings.Count(sideMenu.FindString(pageAs(t, portal, scopes, s.Path)), "aria-current"); n != 1 {
				t.Errorf("%s (portal: %v) marks %d entries: give it a section in sectionsOf", s.Path, portal, n)
			}
		}
	}
	for path, want := range map[string]string{
		"/events": "Events page", "/dead-letters": "Events true", "/new-profile": "Notification profiles true", "/hierarchy": "Subscriptions true",
	} {
		if !slices.ContainsFunc(menuParts.FindAllStringSubmatch(sideMenu.FindString(pageAs(t, false, model.AllScopes(), path)), -1), func(m []string) bool { return m[4]+" "+m[3] == want }) {
			t.Errorf("%s does not mark %s", path, want)
		}
	}
}

// The shortcuts lead to their pages, whether these are in the menu or not.
func TestMenu_shortcuts(t *testing.T) {
	t.Parallel()
	keys := func(scopes ...model.Scope) string {
		var found []string
		for _, m := range shortcut.FindAllStringSubmatch(pageAs(t, false, scopes, "/settings"), -1) {
			found = append(found, m[2]+m[1])
		}
		slices.Sort(found)
		return strings.Join(found, " ")
	}
	const all = "a/authentication b/profiles?compare=failing&amp;window=5m c/certificates d/dead-letters e/events h/hierarchy k/keys l/audit m/channels n/cluster o/ " +
		"p/profiles r/replays s/subscriptions t/tail u/users w/match x/test-event"
	if got := keys(model.AllScopes()...); got != all {
		t.Errorf("with all scopes: %s", got)
	}
	if got := keys(model.ScopeEventsWrite); got != "m/channels o/ x/test-event" {
		t.Errorf("with events:write: %s", got)
	}
}
