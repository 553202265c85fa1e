package e2e

import (
	"net/http"
	"net/url"
	"strings"
	"testing"

	"example.com/belfry/cmd/internal/node/nodetest"
	"example.com/belfry/fsm/model"
)

// walkConsole returns a walker that is signed in with a key, on the first page.
func walkConsole(t *testing.T, c *nodetest.Cluster, key string) *walker {
	t.Helper()
	u := &portalUser{t: t, client: newFormUser(t).http, at: &url.URL{}}
	t.Cleanup(u.client.CloseIdleConnections)
	u.open("http://"+c.Nodes[0].APIAddr()+"/console/sign-in", url.Values{"way": {"key"}, "key": {key}})
	return newWalker(u, "/console/")
}

// keyOf creates an API key for a role.
func keyOf(t *testing.T, c *nodetest.Cluster, r role) string {
	t.Helper()
	return nodetest.Decode[struct{ Key string }](t, c.Must(c.Nodes[0], http.MethodPost, "/accounts/1/accounts/"+r.account+"/keys", map[string]any{"scopes": r.scopes})).Key
}

// mainPages are the pages that nobody should have to search for, by the scopes that they need.
var mainPages = map[model.Scope][]string{
	"":                   {"", "channels"},
	"events:read":        {"profiles", "events", "tail", "dead-letters", "replays", "match", "signature"},
	"events:write":       {"test-event"},
	"events:erase":       {"erasures"},
	"subscriptions:read": {"subscriptions", "profiles", "authentication", "certificates", "hierarchy"},
	"admin:cluster":      {"cluster"},
	"admin:accounts":     {"accounts"},
	"accounts:manage":    {"keys", "users"},
	"audit:read":         {"audit"},
}

// linkedPaths returns the paths of the pages that visible links lead to, from the open page on.
func (w *walker) linkedPaths() map[string]bool {
	w.t.Helper()
	paths := map[string]bool{}
	for w.follow(w.at); len(w.queue) > 0; w.queue = w.queue[1:] {
		if w.get(w.queue[0].to) != http.StatusOK {
			continue
		}
		paths[w.at.Path] = true
		for n := range w.page.Descendants() {
			href, _ := htmlAttr(n, "href")
			_, hidden := htmlAttr(n, "hidden")
			if to, err := w.at.Parse(href); err == nil && n.Data == "a" && !hidden && strings.HasPrefix(to.Path, w.base) {
				w.follow(to)
			}
		}
	}
	return paths
}

// palettePaths returns the paths of the pages that the palette's list of pages leads to.
func (w *walker) palettePaths() map[string]bool {
	w.t.Helper()
	paths := map[string]bool{}
	w.get(w.base + "palette.json")
	for n := range w.page.Descendants() {
		if href, has := htmlAttr(n, "href"); has && w.get(href) == http.StatusOK {
			paths[w.at.Path] = true
		}
	}
	return paths
}

// findsMainPages checks that links and the palette lead to each of the main pages.
func (w *walker) findsMainPages(scopes []model.Scope, offered func(entry string) bool) {
	w.t.Helper()
	linked, inPalette := w.linkedPaths(), w.palettePaths()
	for needed, entries := range mainPages {
		if needed != "" && !needed.Allows(scopes) {
			continue
		}
		for _, entry := range entries {
			if !offered(entry) {
				continue
			}
			if status := w.get(w.base + entry); status != http.StatusOK || !linked[w.at.Path] || !inPalette[w.at.Path] {
				w.t.Errorf("/%s is at %s with %d; linked: %v, in the palette: %v", entry, w.at.Path, status, linked[w.at.Path], inPalette[w.at.Path])
			}
		}
	}
}

// Every role of the manual, and a customer, finds its main pages: by links
// without scripts, and in the palette.
//
//test:long
func TestConsole_mainPagesFound(t *testing.T) { //nolint:tparallel // the roles share the accounts' limits of concurrent requests
	t.Parallel()
	c := troubledPlatform(t, "default", "acme")
	c.Must(c.Nodes[0], http.MethodPatch, "/catalogue/1/channels", `{"hideBuiltInChannels":true}`)
	for _, r := range append(documentedRoles(t), role{"privacy and operations", "default", []string{"events:erase", "events:write", "admin:cluster"}}) {
		t.Run(r.name, func(t *testing.T) {
			var scopes []model.Scope
			for _, s := range r.scopes {
				scopes = append(scopes, model.Scope(s))
			}
			walkConsole(t, c, keyOf(t, c, r)).findsMainPages(scopes, func(string) bool { return true })
		})
	}
	t.Run("portal", func(t *testing.T) {
		walkPortal(t, c, map[string]any{"scopes": model.PortalScopes()}).findsMainPages(model.PortalScopes(), func(entry string) bool {
			return entry != "channels" && !operatorAddresses.MatchString(entry)
		})
	})
}
