package e2e

import (
	"net/http"
	"net/url"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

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

// generatedIDs adds to the account acme of troubledPlatform the objects that it lacks. It returns what
// puts the generated IDs into an address.
func generatedIDs(t *testing.T, c *nodetest.Cluster) *strings.Replacer {
	t.Helper()
	member := func(name, method, path string, body any, header ...string) string {
		t.Helper()
		a := c.Do(c.Nodes[0], method, path, body, header...)
		found := regexp.MustCompile(`"` + name + `":"([^"]+)"`).FindSubmatch(a.Body)
		if found == nil {
			t.Fatalf("%s %s has no %s: %s", method, path, name, a)
		}
		return string(found[1])
	}
	acme := []string{"Belfry-Account", "acme"}
	c.Must(c.Nodes[0], http.MethodPost, "/accounts/1/accounts/acme/users", `{"username":"ana","password":"correct horse battery","scopes":["events:read"]}`)
	c.Must(c.Nodes[0], http.MethodPost, "/accounts/1/accounts", `{"accountId":"former"}`)
	c.Must(c.Nodes[0], http.MethodPost, "/accounts/1/accounts/former/keys", `{"scopes":["events:read"]}`) // a log without records is not kept
	c.Must(c.Nodes[0], http.MethodDelete, "/accounts/1/accounts/former", nil)
	delivery := member("deliveryId", http.MethodGet, "/events/1/dead-letters?profileId=lost", nil, acme...)
	return strings.NewReplacer(
		"{node}", member("nodeId", http.MethodGet, "/cluster/1/nodes", nil),
		"{delivery}", delivery,
		"{event}", member("eventId", http.MethodGet, "/events/1/dead-letters/"+delivery, nil, acme...),
		"{recovery}", member("replayId", http.MethodPost, "/events/1/profiles/ok/recover", map[string]any{"from": time.Now().Add(-time.Hour)}, acme...),
		"{erasure}", member("erasureId", http.MethodPost, "/events/1/erasures", `{"eventId":"other"}`, acme...),
		"{key}", member("keyId", http.MethodPost, "/accounts/1/accounts/acme/keys", `{"scopes":["events:read"]}`),
	)
}

// notPages matches the downloads and the scripts' requests, which other sites may not start.
var notPages = regexp.MustCompile(`^/(alive|state|palette\.json|cluster/backup|tail/stream|export/|pick/)`)

// Every address of the console and the portal that was released opens, directly or by a redirect that
// stays in the account and in the portal. A page also opens from a link on another site.
//
//test:long
func TestConsole_releasedAddresses(t *testing.T) {
	t.Parallel()
	list, err := os.ReadFile("testdata/released_addresses.txt")
	if err != nil {
		t.Fatal(err)
	}
	c := troubledPlatform(t, "acme")
	ids := generatedIDs(t, c)
	console, portal := walkConsole(t, c, nodetest.AdminKey), walkPortal(t, c, map[string]any{"scopes": model.PortalScopes()})
	opens := func(w *walker, address string) {
		to, err := w.at.Parse(w.base + strings.TrimPrefix(address, "/"))
		if err != nil {
			t.Fatal(err)
		}
		req, err := http.NewRequestWithContext(t.Context(), http.MethodGet, to.String(), http.NoBody)
		if err != nil {
			t.Fatal(err)
		}
		if !notPages.MatchString(address) {
			req.Header.Set("Sec-Fetch-Site", "cross-site")
		}
		res, err := w.client.Do(req)
		if err != nil {
			t.Fatal(err)
		}
		defer res.Body.Close() // unread, because a stream does not end
		end := res.Request.URL
		if res.StatusCode >= http.StatusMultipleChoices || !strings.HasPrefix(end.Path, w.base) || strings.HasSuffix(end.Path, "/sign-in") && end.Path != to.Path ||
			end.Query().Get("account") != to.Query().Get("account") {
			t.Errorf("%s ends at %s with %d", to.RequestURI(), end.RequestURI(), res.StatusCode)
		}
	}
	for line := range strings.Lines(string(list)) {
		address, inPortal := strings.CutPrefix(ids.Replace(strings.TrimSpace(line)), "*")
		switch {
		case strings.HasPrefix(address, "#"):
		case address == "/sign-in" || strings.HasPrefix(address, "/platform"): // of no single account
			opens(console, address)
		case strings.Contains(address, "?"):
			opens(console, address+"&account=acme")
		default:
			opens(console, address+"?account=acme")
		}
		if inPortal {
			opens(portal, address)
		}
	}
}

// formerMenu has the menu entries of release 0.4, by the scopes that they needed.
var formerMenu = map[string][]string{
	"":                         {"", "channels"},
	"events:read":              {"destinations", "events", "tail", "dead-letters", "replays", "match", "signature"},
	"events:read admin:events": {"platform"},
	"events:write":             {"test-event"},
	"events:erase":             {"erasures"},
	"subscriptions:read":       {"subscriptions", "profiles", "authentication", "certificates", "hierarchy"},
	"admin:cluster":            {"cluster"},
	"admin:accounts":           {"accounts"},
	"accounts:manage":          {"keys", "users"},
	"audit:read":               {"audit"},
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

// findsFormerMenu checks that links and the palette lead to where each former entry is now.
func (w *walker) findsFormerMenu(scopes []model.Scope, offered func(entry string) bool) {
	w.t.Helper()
	linked, inPalette := w.linkedPaths(), w.palettePaths()
	for needed, entries := range formerMenu {
		if slices.ContainsFunc(strings.Fields(needed), func(s string) bool { return !model.Scope(s).Allows(scopes) }) {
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

// Every role of the manual, and a customer, finds what the longer menu of release 0.4 had for it: by
// links without scripts, and in the palette.
//
//test:long
func TestConsole_formerMenu(t *testing.T) { //nolint:tparallel // the roles share the accounts' limits of concurrent requests
	t.Parallel()
	c := troubledPlatform(t, "default", "acme")
	c.Must(c.Nodes[0], http.MethodPatch, "/catalogue/1/channels", `{"hideBuiltInChannels":true}`)
	for _, r := range append(documentedRoles(t), role{"privacy and operations", "default", []string{"events:erase", "events:write", "admin:cluster"}}) {
		t.Run(r.name, func(t *testing.T) {
			var scopes []model.Scope
			for _, s := range r.scopes {
				scopes = append(scopes, model.Scope(s))
			}
			walkConsole(t, c, keyOf(t, c, r)).findsFormerMenu(scopes, func(string) bool { return true })
		})
	}
	t.Run("portal", func(t *testing.T) {
		walkPortal(t, c, map[string]any{"scopes": model.PortalScopes()}).findsFormerMenu(model.PortalScopes(), func(entry string) bool {
			return entry != "channels" && !operatorAddresses.MatchString(entry)
		})
	})
}
