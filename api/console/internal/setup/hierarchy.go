package setup

import (
	"slices"

	"example.com/belfry/api/client"
	"example.com/belfry/api/console/internal/web"
	"example.com/belfry/fsm/model"
)

func hierarchyScreens() []web.Screen {
	return []web.Screen{{
		Path: "/hierarchy", File: "hierarchy.html", Title: "Hierarchy", Scope: model.ScopeSubscriptionsRead,
		Nav: &web.NavItem{Group: web.NavSubscriptions, Label: "Hierarchy", Icon: "graph", Key: 'h', Order: 5}, Get: showHierarchy,
	}}
}

// hierarchyView is the picture of a page of the profiles with all that hangs
// together with them.
type hierarchyView struct {
	Pager   web.Pager
	Tabs    []tab
	Filter  *web.Form
	Picture *picture
	// More: subscriptions fit the search whose profiles may not be drawn. They
	// are listed at MoreHref.
	More     int
	MoreHref string
}

// showHierarchy draws drawnMost profiles a page: more of them make no picture
// that anybody could read. The first page of a search also has profiles of
// which only a subscription fits, as far as there is room, and the settings
// that nothing uses.
func showHierarchy(v *web.Visit) (*web.Answer, error) {
	f, r, page := v.Filters("q"), newReading(v), v.ListPage().Page
	q := f.Text("q")
	view := hierarchyView{Tabs: setupTabs("/hierarchy"), Filter: f}
	found, err := v.API.Profiles(v.Ctx(), client.ProfileFilter{Search: q}, r.part(page, drawnMost))
	if err != nil {
		return v.BadFilter(&view, f, web.MoveErrors(err, "search", "q"), "q")
	}
	view.Pager = web.PagerOf(found)
	s := scene{profiles: found.Results, users: map[string]beginning[ChannelSubscription]{}}
	if q != "" && page == 0 {
		if err := r.addProfiles(&s, &view, q); err != nil {
			return nil, err
		}
	}
	for _, p := range s.profiles {
		if s.users[p.ProfileID], err = r.usersOf(p.ProfileID, leavesMost); err != nil {
			return nil, err
		}
	}
	if page == 0 {
		if s.loose, err = r.looseSettings(q); err != nil {
			return nil, err
		}
	}
	view.Picture = draw(s)
	return v.Show(&view), nil
}

// addProfiles adds the profiles of subscriptions that fit a search.
func (r *reading) addProfiles(s *scene, view *hierarchyView, q string) error {
	subs, err := r.subscriptions("", client.Filter{Search: q}, r.part(0, model.MaxPageSize))
	if err != nil {
		return err
	}
	rest, seen := subs.Paging.TotalResults-len(subs.Results), map[string]bool{}
	for _, x := range subs.Results {
		id := x.Profile.ProfileID
		if web.ContainsFold(q, id) || seen[id] { // it fits by itself, or is there
			continue
		}
		if len(s.profiles) >= drawnMost || len(seen) >= drawnMost { // no room, or read enough
			rest++
			continue
		}
		seen[id] = true
		p, err := r.v.API.Profile(r.v.Ctx(), id, r.part(0, 0))
		switch {
		case model.CodeOf(err) == model.CodeNotFound: // deleted since
		case err != nil:
			return err
		case !web.ContainsFold(q, web.WebhookURL(p), authOf(p), p.ClientCertificateID):
			s.profiles = append(slices.Clip(s.profiles), p)
		}
	}
	if rest > 0 {
		view.More, view.MoreHref = subs.Paging.TotalResults, web.ListAddress("/subscriptions", "q", q)
	}
	return nil
}

// looseSettings are the first authentication settings that no profile uses.
func (r *reading) looseSettings(q string) ([]node, error) {
	p, err := r.v.API.SecuritySettings(r.v.Ctx(), client.SecurityFilter{Search: q, Unused: true}, r.part(0, drawnMost))
	if err != nil {
		return nil, err
	}
	var out []node
	for _, s := range p.Results {
		out = append(out, node{Kind: kindAuthentication, ID: s.AuthID, Note: "not in use", Href: web.At("/authentication/{}", s.AuthID)})
	}
	return out, nil
}
