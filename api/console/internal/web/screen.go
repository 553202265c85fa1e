package web

import (
	"cmp"
	"slices"
	"strings"

	"example.com/belfry/fsm/model"
)

// Screen declares one page: its address, who may see it, its place in the menu and its handlers. Each
// [Area] lists its screens.
type Screen struct {
	// Path is the address below Prefix, as a pattern of http.ServeMux: /profiles/{id}.
	Path string
	// File is the file name of the template. It is empty for a screen that only redirects or responds
	// with something other than a page.
	File  string
	Title string
	Nav   *NavItem // nil: not in the menu
	// Bulk, if set, offers the screen as an action on the selected rows of a list.
	Bulk *BulkItem
	// Scope is the scope that the API requires for the screen, or empty for none. PostScope, if set,
	// replaces it for a POST. A screen that the caller may not see is left out of the menu, and
	// requests for it are rejected.
	Scope, PostScope model.Scope
	// AlsoScope is a second scope that the API requires. Without it the screen is not offered.
	AlsoScope model.Scope
	// Public screens answer without a session.
	Public bool
	// Only restricts the screen to the console or to the portal, where no scope does that.
	Only Audience
	// ForOperators keeps the screen out of the portal's menu, palette and shortcuts. Its address still
	// works there.
	ForOperators bool
	// Anytime marks a screen whose POST needs no quorum.
	Anytime bool
	// Form marks a screen that shows no list, so that tests require no list fixtures for it.
	Form bool
	// MaxBody is the size limit of the screen's form, in bytes. Zero means MaxForm.
	MaxBody int64
	// Scripts are further scripts to load, as paths below static.
	Scripts []string

	// Get and Post handle the two methods. At least one must be set.
	Get, Post func(*Visit) (*Answer, error)
}

// NavItem places a screen in the menu.
type NavItem struct {
	Group NavGroup
	Label string
	Icon  string // a symbol of static/img/icons.svg
	// Key is the keyboard shortcut: g and then Key opens the screen. Zero means none.
	Key rune
	// Order is the position within the group.
	Order int
	// Front is the position among the portal's first entries, from 1. Zero puts the entry under
	// Advanced there.
	Front int
}

// NavGroup is a group of menu entries. The zero value, NavTop, has no heading and comes before the
// groups that have one.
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

type (
	// menuGroup is a heading of the menu with its entries.
	menuGroup struct {
		Title string
		Items []MenuItem
		// Advanced groups are folded away in the portal.
		Advanced bool
	}
	// MenuItem is an entry of the menu.
	MenuItem struct {
		Href, Label, Icon, Key string
		Current                bool
	}
)

// menu returns the entries that the caller may see. at is the current page's path below Prefix.
func (c *Server) menu(scopes []model.Scope, at string, portal bool) []menuGroup {
	type row struct {
		NavItem
		path string
	}
	var rows []row
	for i := range c.pages.screens {
		s := &c.pages.screens[i]
		if s.Nav == nil || !s.Allows(scopes) || s.Nav.Group == NavPortal && !portal || portal && !s.offeredInPortal() {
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
			if portal && r.Group == NavSubscriptions { // only authentication settings and certificates are left of it
				out[len(out)-1].Title = "Security"
			}
		}
		item := MenuItem{Href: Prefix + r.path, Label: r.Label, Icon: r.Icon, Current: within(at, r.path)}
		if r.Key != 0 {
			item.Key = string(r.Key)
		}
		g := &out[len(out)-1]
		g.Items = append(g.Items, item)
	}
	return out
}

// Reachable lists the screens that the caller may open and that need no ID: those of the menu, then the others.
func (v *Visit) Reachable() (items []MenuItem) {
	for _, g := range v.c.menu(v.Caller.Scopes, "", v.InPortal()) {
		items = append(items, g.Items...)
	}
	for _, s := range v.c.pages.screens {
		if v.InPortal() && !s.offeredInPortal() {
			continue
		}
		if s.Nav == nil && s.File != "" && !s.Public && v.finds(&s) && !strings.Contains(s.Path, "{") && s.Allows(v.Caller.Scopes) {
			items = append(items, MenuItem{Label: s.Title, Href: Prefix + s.Path})
		}
	}
	return items
}

// AdvancedMenu is the part of the portal's menu that is folded away.
type AdvancedMenu struct {
	Groups []menuGroup
	// Open reports whether it starts unfolded, because the page is not below one of the first entries.
	Open bool
}

// Advanced returns the folded part of the portal's menu. It has no groups outside the portal.
func (p *Page) Advanced() (m AdvancedMenu) {
	m.Open = !strings.HasSuffix(p.v.screen.Path, "-endpoint") && p.v.screen.File != ""
	for _, g := range p.Menu {
		if g.Advanced {
			m.Groups = append(m.Groups, g)
		} else if slices.ContainsFunc(g.Items, func(it MenuItem) bool { return it.Current }) {
			m.Open = false
		}
	}
	return m
}

// Home returns the address of the page on which a session begins.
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

func (s *Screen) offeredInPortal() bool { return s.Only != Operators && !s.ForOperators }

func (s *Screen) bodyLimit() int64 { return cmp.Or(s.MaxBody, MaxForm) }

// Allows reports whether a caller with these scopes may see the screen.
func (s *Screen) Allows(scopes []model.Scope) bool {
	return (s.Scope == "" || s.Scope.Allows(scopes)) && (s.AlsoScope == "" || s.AlsoScope.Allows(scopes))
}

// within reports whether the page at is the menu's path or below it.
func within(at, path string) bool {
	if path == "/" {
		return at == "/"
	}
	return at == path || len(at) > len(path) && at[:len(path)] == path && at[len(path)] == '/'
}
