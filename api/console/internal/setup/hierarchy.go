package setup

import (
	"slices"

	"example.com/belfry/api/client"
	"example.com/belfry/api/console/internal/web"
	"example.com/belfry/fsm/model"
)

func hierarchyScreens() []web.Screen {
	return []web.Screen{{
		Path: "/hierarchy", File: "hierarchy.html", Title: "Hierarchy", Scope: model.ScopeSubscriptionsRead, ForOperators: true, Get: showHierarchy,
	}}
}

// hierarchyView is the picture of one page of profiles and the objects connected to them.
type hierarchyView struct {
	Pager   web.Pager
	Filter  *web.Form
	Picture *picture
	// More is the number of subscriptions that match the search, set only if some of their profiles
	// are not drawn. MoreHref is the URL of their list.
	More     int
	MoreHref string
}

// showHierarchy draws drawnMost profiles per page, because a larger picture is unreadable. The
// first page also has the unused authentication settings. In a search, it is filled up with
// profiles that match only through one of their subscriptions.
func showHierarchy(v *web.Visit) (*web.Answer, error) {
	f, r, page := v.Filters("q"), newReading(v), v.ListPage().Page
	q := f.Text("q")
	view := hierarchyView{Filter: f}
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
	return v.Show(&view).Under("Subscriptions", web.At("/subscriptions")), nil
}

// addProfiles adds to the scene the profiles of the subscriptions that match the search q.
func (r *reading) addProfiles(s *scene, view *hierarchyView, q string) error {
	subs, err := r.subscriptions("", client.Filter{Search: q}, r.part(0, model.MaxPageSize))
	if err != nil {
		return err
	}
	rest, seen := subs.Paging.TotalResults-len(subs.Results), map[string]bool{}
	for _, x := range subs.Results {
		id := x.Profile.ProfileID
		if web.ContainsFold(q, id) || seen[id] { // the profile itself matches, or was already read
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
	if rest == 0 {
		return nil
	}
	all, err := r.drawsAll(s, q, subs)
	if !all {
		view.More, view.MoreHref = subs.Paging.TotalResults, web.ListAddress("/subscriptions", "q", q)
	}
	return err
}

// drawsAll reports whether the scene has the profile of every subscription that matches the search q.
// subs is the first page of these.
func (r *reading) drawsAll(s *scene, q string, subs client.Page[ChannelSubscription]) (bool, error) {
	for _, x := range subs.Results {
		if !slices.ContainsFunc(s.profiles, func(p client.Profile) bool { return p.ProfileID == x.Profile.ProfileID }) {
			return false, nil
		}
	}
	left := subs.Paging.TotalResults
	for _, p := range s.profiles {
		own, err := r.subscriptions("", client.Filter{Search: q, ProfileID: p.ProfileID}, r.part(0, 1))
		if err != nil {
			return false, err
		}
		left -= own.Paging.TotalResults
	}
	return left <= 0, nil
}

// looseSettings returns the first authentication settings that match q and that no profile uses.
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
