package console

import (
	"slices"
	"strconv"
	"strings"
	"time"

	"example.com/belfry/api/client"
	"example.com/belfry/fsm/model"
)

// portalLinkView is the form for a portal link, and then the link.
type portalLinkView struct {
	Account       string
	Form          *form
	Scopes, Lives []option
	URL           string
	ExpiresAt     time.Time
	Granted       []model.Scope
}

var linkLives = []option{{"3600", "1 hour"}, {"28800", "8 hours"}, {"86400", "1 day"}, {"604800", "7 days"}}

func (v *visit) portalLinkForm(f *form) portalLinkView {
	view := portalLinkView{Account: v.param("account"), Form: f, Lives: linkLives}
	for _, s := range model.PortalScopes() {
		if s.MayGrant(v.caller.Scopes) {
			view.Scopes = append(view.Scopes, option{string(s), string(s) + ": " + s.Text()})
		}
	}
	return view
}

func (v *visit) showPortalLink(view portalLinkView) *answer {
	return v.show(view).under(view.Account, at("/accounts/{}", view.Account))
}

func newPortalLink(v *visit) (*answer, error) {
	f := v.blank()
	for _, s := range model.DefaultPortalScopesOf(v.caller.Scopes) {
		f.values.Add("scopes", string(s))
	}
	return v.showPortalLink(v.portalLinkForm(f)), nil
}

func createPortalLink(v *visit) (*answer, error) {
	f := v.form()
	view := v.portalLinkForm(f)
	// Scopes is not nil: a form without a tick must not get the default ones.
	want := client.PortalLinkRequest{Scopes: []model.Scope{}, ProfileID: f.Text("profileId"), ReturnURL: f.Text("returnUrl")}
	want.ExpiresInSeconds, _ = strconv.Atoi(f.Value("expiresInSeconds")) // else the default, which is the shortest
	for _, s := range f.Values("scopes") {
		want.Scopes = append(want.Scopes, model.Scope(s))
	}
	if slices.Equal(slices.Sorted(slices.Values(want.Scopes)), slices.Sorted(slices.Values(model.DefaultPortalScopesOf(v.caller.Scopes)))) {
		want.Scopes = nil // the API knows which of them all nodes understand
	}
	l, err := v.api.CreatePortalLink(v.ctx(), view.Account, want)
	if err != nil {
		return v.invalid(view, f, err, "scopes", "expiresInSeconds", "profileId", "returnUrl")
	}
	view.URL, view.ExpiresAt, view.Granted = l.URL.Reveal(), l.ExpiresAt, l.Scopes
	if path, inProcess := strings.CutPrefix(view.URL, nodeURL+"/"); inProcess { // the portal has no address of its own
		view.URL = v.from.Origin() + "/" + path
	}
	return v.showPortalLink(view), nil
}
