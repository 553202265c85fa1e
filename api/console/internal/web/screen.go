package web

import (
	"cmp"
	"slices"
	"strings"

	"example.com/belfry/fsm/model"
)

// Screen is one page: its address, who may see it, where the menu shows it,
// and what makes it. screens lists all of them.
type Screen struct {
	// Path below Prefix in the form of http.ServeMux: /profiles/{id}.
	Path string
	// File is its template; empty for a screen that only redirects or answers
	// with something else than a page.
	File  string
	Title string
	Nav   *NavItem // nil: not in the menu
	// Bulk offers the screen below a list, for its selected rows; nil: it is no such action.
	Bulk *BulkItem
	// Scope that the API asks of who reads and of who changes; empty: nothing.
	// A screen that the caller may not see is neither in the menu nor answered.
	Scope, PostScope model.Scope
	// Public screens answer without a session.
	Public bool
	// Only keeps a screen out of the portal, or in it, where no scope does.
	Only Audience
	// Anytime: the POST changes nothing that needs a quorum.
	Anytime bool
	// Form: the screen shows no list, so that it needs no fixtures of one.
	Form bool
	// MaxBody bounds its form, in bytes; 0: maxForm.
	MaxBody int64
	// Scripts are further modules of static/js, by name.
	Scripts []string

	Get, Post func(*Visit) (*Answer, error)
}

// NavItem places a screen in the menu.
type NavItem struct {
	Group NavGroup
	Label string
	Icon  string // a symbol of static/img/icons.svg
	// Key after g opens the screen; 0: none.
	Key rune
	// Order within the group.
	Order int
	// Front is its place among the portal's first entries, from 1; 0: it is under Advanced there.
	Front int
}

// NavGroup is a heading of the menu; the zero value stands above all of them.
type NavGroup int

// The groups of the menu.
const (
	NavPortal NavGroup = iota - 1 // only the portal has it
	NavTop
	NavSubscriptions
	NavEvents
	NavCluster
	NavAccess
)

var navTitles = map[NavGroup]string{
	NavSubscriptions: "Subscription management", NavEvents: "Events", NavCluster: "Cluster", NavAccess: "Access",
}

// menuGroup and menuItem are the menu as the layout shows it.
type (
	menuGroup struct {
		Title string
		Items []menuItem
		// Advanced groups are folded away in the portal.
		Advanced bool
	}
	menuItem struct {
		Href, Label, Icon, Key string
		Current                bool
	}
)

// menu has what the caller may see. at is the path of the page below Prefix.
func (c *Server) menu(scopes []model.Scope, at string, portal bool) []menuGroup {
	type row struct {
		NavItem
		path string
	}
	var rows []row
	for i := range c.pages.screens {
		s := &c.pages.screens[i]
		if s.Nav == nil || !s.Allows(scopes) || s.Nav.Group == NavPortal && !portal || s.Only == Operators && portal {
			continue
		}
		r := row{*s.Nav, s.Path}
		if portal && r.Front > 0 {
			r.Group, r.Order = NavPortal, r.Front
		}
		rows = append(rows, r)
	}
	slices.SortStableFunc(rows, func(a, b row) int {
		if a.Group != b.Group {
			return int(a.Group - b.Group)
		}
		return a.Order - b.Order
	})
	var out []menuGroup
	for i, r := range rows {
		if i == 0 || rows[i-1].Group != r.Group {
			out = append(out, menuGroup{Title: navTitles[r.Group], Advanced: portal && r.Group != NavPortal})
		}
		item := menuItem{Href: Prefix + r.path, Label: r.Label, Icon: r.Icon, Current: within(at, r.path)}
		if r.Key != 0 {
			item.Key = string(r.Key)
		}
		g := &out[len(out)-1]
		g.Items = append(g.Items, item)
	}
	return out
}

// Reachable lists the screens that the caller may open and that need no ID: those of the menu, then the others.
func (v *Visit) Reachable() (items []menuItem) {
	for _, g := range v.c.menu(v.Caller.Scopes, "", v.InPortal()) {
		items = append(items, g.Items...)
	}
	for _, s := range v.c.pages.screens {
		if s.Nav == nil && s.File != "" && !s.Public && v.finds(&s) && !strings.Contains(s.Path, "{") && s.Allows(v.Caller.Scopes) {
			items = append(items, menuItem{Label: s.Title, Href: Prefix + s.Path})
		}
	}
	return items
}

// advancedMenu is the part of the portal's menu that is folded away.
type advancedMenu struct {
	Groups []menuGroup
	// Open: the page is not below one of the first entries.
	Open bool
}

// Advanced returns that part; it has no groups outside the portal.
func (p *Page) Advanced() (m advancedMenu) {
	m.Open = p.v.screen.Path != "/new-endpoint" && p.v.screen.File != ""
	for _, g := range p.Menu {
		if g.Advanced {
			m.Groups = append(m.Groups, g)
		} else if slices.ContainsFunc(g.Items, func(it menuItem) bool { return it.Current }) {
			m.Open = false
		}
	}
	return m
}

// Home is the page that a session begins on.
func (p *Page) Home() string { return p.v.home(p.scopes) }

// IsPage reports whether the screen shows a page, or takes a form.
func (s *Screen) IsPage() bool { return s.File != "" || s.Post != nil }

// Pattern returns the screen's path as a pattern of [http.ServeMux], without a method.
func (s *Screen) Pattern() string {
	if strings.HasSuffix(s.Path, "/") {
		return Prefix + s.Path + "{$}"
	}
	return Prefix + s.Path
}

func (s *Screen) bodyLimit() int64 { return cmp.Or(s.MaxBody, MaxForm) }

// Allows reports whether a caller with these scopes may see the screen.
func (s *Screen) Allows(scopes []model.Scope) bool { return s.Scope == "" || s.Scope.Allows(scopes) }

// within reports whether the page at is the menu's path or below it.
func within(at, path string) bool {
	if path == "/" {
		return at == "/"
	}
	return at == path || len(at) > len(path) && at[:len(path)] == path && at[len(path)] == '/'
}
