package console

import (
	"cmp"
	"slices"

	"example.com/belfry/fsm/model"
)

// screen is one page: its address, who may see it, where the menu shows it,
// and what makes it. screens lists all of them.
type screen struct {
	// path below Prefix in the form of http.ServeMux: /profiles/{id}.
	path string
	// file is its template; empty for a screen that only redirects or answers
	// with something else than a page.
	file  string
	title string
	nav   *navItem // nil: not in the menu
	// scope that the API asks of who reads and of who changes; empty: nothing.
	// A screen that the caller may not see is neither in the menu nor answered.
	scope, postScope model.Scope
	// public screens answer without a session.
	public bool
	// only keeps a screen out of the portal, or in it, where no scope does.
	only audience
	// anytime: the POST changes nothing that needs a quorum.
	anytime bool
	// form: the screen shows no list, so that it needs no fixtures of one.
	form bool
	// maxBody bounds its form, in bytes; 0: maxForm.
	maxBody int64
	// scripts are further modules of static/js, by name.
	scripts []string

	get, post func(*visit) (*answer, error)
}

// screens lists the screens of every area. A new area adds its line here.
func screens() []screen {
	return slices.Concat(
		sessionScreens(), passwordScreens(), portalScreens(),
		overviewScreens(),
		destinationScreens(), platformScreens(), incidentScreens(),
		endpointScreens(), eventTypeScreens(), eventScreens(), erasureScreens(),
		paletteScreens(), stateScreens(),
		subscriptionScreens(), profileScreens(), securityScreens(), signingScreens(), certificateScreens(), renewalScreens(), hierarchyScreens(),
		defaultsScreens(), channelScreens(),
		pickerScreens(), proposalScreens(), selectionScreens(),
		clusterScreens(),
		accountScreens(), quotaScreens(), keyScreens(), userScreens(), auditScreens(), healthScreens(),
	)
}

// navItem places a screen in the menu.
type navItem struct {
	group navGroup
	label string
	icon  string // a symbol of static/img/icons.svg
	// key after g opens the screen; 0: none.
	key rune
	// order within the group.
	order int
	// front is its place among the portal's first entries, from 1; 0: it is under Advanced there.
	front int
}

// navGroup is a heading of the menu; the zero value stands above all of them.
type navGroup int

// The groups of the menu.
const (
	navPortal navGroup = iota - 1 // only the portal has it
	navTop
	navSubscriptions
	navEvents
	navCluster
	navAccess
)

var navTitles = map[navGroup]string{
	navSubscriptions: "Subscription management", navEvents: "Events", navCluster: "Cluster", navAccess: "Access",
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
func (c *Console) menu(scopes []model.Scope, at string, portal bool) []menuGroup {
	type row struct {
		navItem
		path string
	}
	var rows []row
	for i := range c.screens {
		s := &c.screens[i]
		if s.nav == nil || !s.allows(scopes) || s.nav.group == navPortal && !portal || s.only == operators && portal {
			continue
		}
		r := row{*s.nav, s.path}
		if portal && r.front > 0 {
			r.group, r.order = navPortal, r.front
		}
		rows = append(rows, r)
	}
	slices.SortStableFunc(rows, func(a, b row) int {
		if a.group != b.group {
			return int(a.group - b.group)
		}
		return a.order - b.order
	})
	var out []menuGroup
	for i, r := range rows {
		if i == 0 || rows[i-1].group != r.group {
			out = append(out, menuGroup{Title: navTitles[r.group], Advanced: portal && r.group != navPortal})
		}
		item := menuItem{Href: Prefix + r.path, Label: r.label, Icon: r.icon, Current: within(at, r.path)}
		if r.key != 0 {
			item.Key = string(r.key)
		}
		g := &out[len(out)-1]
		g.Items = append(g.Items, item)
	}
	return out
}

// advancedMenu is the part of the portal's menu that is folded away.
type advancedMenu struct {
	Groups []menuGroup
	// Open: the page is not below one of the first entries.
	Open bool
}

// Advanced returns that part; it has no groups outside the portal.
func (p *page) Advanced() (m advancedMenu) {
	m.Open = p.v.screen.path != "/new-endpoint" && p.v.screen.file != ""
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
func (p *page) Home() string { return p.v.home(p.scopes) }

// page reports whether the screen shows a page, or takes a form.
func (s *screen) page() bool { return s.file != "" || s.post != nil }

func (s *screen) bodyLimit() int64 { return cmp.Or(s.maxBody, maxForm) }

// allows reports whether a caller with these scopes may see the screen.
func (s *screen) allows(scopes []model.Scope) bool { return s.scope == "" || s.scope.Allows(scopes) }

// within reports whether the page at is the menu's path or below it.
func within(at, path string) bool {
	if path == "/" {
		return at == "/"
	}
	return at == path || len(at) > len(path) && at[:len(path)] == path && at[len(path)] == '/'
}
