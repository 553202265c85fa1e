package web

import (
	"slices"
	"strings"

	"example.com/belfry/fsm/model"
)

// section is an entry of the menu with the pages that belong to it.
type section struct {
	label string
	icon  string // a symbol of static/img/icons.svg
	// paths are the addresses of its pages, each with all that are below it. The entry leads to the
	// first of them that the caller is offered.
	paths []string
	// others are like paths, but the entry never leads to them.
	others []string
}

// sectionGroup is a run of entries. Its title is shown only above two or more.
type sectionGroup struct {
	title    string
	sections []section
}

// sectionsOf returns the menu of the console or of the portal, for a caller who may see everything.
func sectionsOf(portal bool) []sectionGroup {
	type paths = []string
	var (
		endpoints      = paths{"/endpoints", "/new-endpoint", "/new-polling-endpoint"}
		authentication = section{"Authentication", "key", paths{"/authentication"}, paths{"/new-authentication"}}
		certificates   = section{"Certificates", "cert", paths{"/certificates"}, paths{"/new-certificate"}}
		audit          = section{"Audit log", "audit", paths{"/audit"}, nil}
		events         = section{
			"Events", "events",
			paths{"/events", "/erasures", "/test-event"},
			paths{"/tail", "/dead-letters", "/discard-dead-letters", "/replays", "/new-replay", "/new-erasure", "/match", "/expressions", "/signature"},
		}
	)
	if portal {
		return []sectionGroup{
			{"", []section{{"Endpoints", "hook", endpoints[:1], endpoints[1:]}, events, {"Event catalogue", "audit", paths{"/event-catalogue"}, nil}}},
			{"Advanced", []section{authentication, certificates, audit}},
		}
	}
	return []sectionGroup{
		{"", []section{{"Overview", "gauge", paths{"/"}, nil}}},
		{"Subscription management", []section{
			{"Subscriptions", "rules", paths{"/subscriptions"}, paths{"/new-subscription", "/hierarchy"}},
			{"Notification profiles", "hook", paths{"/profiles"}, append(paths{"/new-profile", "/profile-defaults"}, endpoints...)},
			authentication, certificates,
		}},
		{"", []section{
			events,
			{"Channels", "bell", paths{"/channels"}, paths{"/new-channel", "/import-event-types", "/event-catalogue"}},
			{"Nodes", "nodes", paths{"/cluster"}, nil},
		}},
		{"Access", []section{
			{"Accounts", "account", paths{"/accounts"}, paths{"/new-account", "/deleted-accounts", "/quotas"}},
			{"API keys", "key", paths{"/keys"}, paths{"/new-key"}},
			{"Users", "users", paths{"/users"}, paths{"/new-user"}},
			audit,
		}},
	}
}

// shortcutOf returns the key that opens a screen after g, or "" if it has none.
func shortcutOf(path string) string {
	return map[string]string{
		"/": "o", "/subscriptions": "s", "/profiles": "p", "/authentication": "a", "/certificates": "c", "/hierarchy": "h",
		"/events": "e", "/tail": "t", "/dead-letters": "d", "/replays": "r", "/test-event": "x", "/match": "w",
		"/channels": "m", "/cluster": "n", "/keys": "k", "/users": "u", "/audit": "l",
	}[path]
}

type (
	// menuGroup is a run of the entries that a caller sees, with its heading if it has one.
	menuGroup struct {
		Title string
		Items []MenuItem
	}
	// MenuItem is an entry of the menu or of the palette.
	MenuItem struct {
		Href, Label, Icon, Key string
		// Current is the entry's aria-current: "page" on the page that it leads to, "true" on the other
		// pages of its section, and otherwise empty.
		Current string
	}
)

// menu returns the entries that the caller may see. at is the current page's path below Prefix.
func (c *Server) menu(scopes []model.Scope, at string, portal bool) (out []menuGroup) {
	for _, g := range sectionsOf(portal) {
		var shown menuGroup
		for _, s := range g.sections {
			i := slices.IndexFunc(s.paths, func(path string) bool { return c.offers(path, scopes, portal) })
			if i < 0 {
				continue
			}
			item := MenuItem{Href: Prefix + s.paths[i], Label: s.label, Icon: s.icon}
			if at == s.paths[i] {
				item.Current = "page"
			} else if s.has(at) {
				item.Current = "true"
			}
			shown.Items = append(shown.Items, item)
		}
		if len(shown.Items) > 1 {
			shown.Title = g.title
		}
		if len(shown.Items) > 0 {
			out = append(out, shown)
		}
	}
	return out
}

// has reports whether the page at belongs to the section. An action on selected rows belongs to their list.
func (s *section) has(at string) bool {
	at = strings.TrimPrefix(at, "/selected")
	return slices.ContainsFunc(slices.Concat(s.paths, s.others), func(path string) bool { return at == path || strings.HasPrefix(at, path+"/") })
}

// offers reports whether there is a screen at path that is offered to the caller.
func (c *Server) offers(path string, scopes []model.Scope, portal bool) bool {
	for i := range c.pages.screens {
		if s := &c.pages.screens[i]; s.Path == path {
			return s.offered(scopes, portal)
		}
	}
	return false
}

// Offers reports whether the caller is offered the screen that is declared with this path.
func (p *Page) Offers(path string) bool { return p.v.c.offers(path, p.scopes, p.v.InPortal()) }

// Home returns the address of the page on which a session begins.
func (p *Page) Home() string { return p.v.home(p.scopes) }

// Shortcuts lists the screens that the caller can open with the keyboard.
func (p *Page) Shortcuts() []MenuItem {
	return slices.DeleteFunc(p.v.Reachable(), func(it MenuItem) bool { return it.Key == "" })
}

// Reachable lists the screens that the caller is offered and that need no ID: those of the menu, then the others.
func (v *Visit) Reachable() (items []MenuItem) {
	scopes, portal := v.Caller.Scopes, v.InPortal()
	listed := map[string]bool{}
	add := func(label, path string) {
		if !listed[path] && v.c.offers(path, scopes, portal) {
			items = append(items, MenuItem{Label: label, Href: Prefix + path, Key: shortcutOf(path)})
		}
		listed[path] = true
	}
	for _, g := range sectionsOf(portal) {
		for _, s := range g.sections {
			add(s.label, s.paths[0])
		}
	}
	listed["/endpoints"], listed["/event-catalogue"] = true, true // the console has profiles and channels for these
	for i := range v.c.pages.screens {
		if s := &v.c.pages.screens[i]; s.File != "" && !s.Public && !strings.Contains(s.Path, "{") {
			add(s.Title, s.Path)
		}
	}
	if !portal && v.Can(model.ScopeEventsRead) { // a view of the list of profiles
		items = append(items, MenuItem{Label: "Compare webhooks", Href: Prefix + "/profiles?compare=failing&window=5m", Key: "b"})
	}
	return items
}
