package access

import (
	"slices"
	"strconv"
	"time"

	"example.com/belfry/api/client"
	"example.com/belfry/api/console/internal/web"
	"example.com/belfry/fsm/model"
)

func portalLinkScreens() []web.Screen {
	return []web.Screen{{Path: "/accounts/{account}/portal-link", File: "portal_link.html", Title: "Portal link", Scope: model.ScopeAccountsManage, Get: newPortalLink, Post: createPortalLink}}
}

// portalLinkView is the form for a portal link, and then the link.
type portalLinkView struct {
	Account       string
	Form          *web.Form
	Scopes, Lives []web.Option
	URL           string
	ExpiresAt     time.Time
	Granted       []model.Scope
}

var linkLives = []web.Option{{Value: "3600", Label: "1 hour"}, {Value: "28800", Label: "8 hours"}, {Value: "86400", Label: "1 day"}, {Value: "604800", Label: "7 days"}}

func portalLinkForm(v *web.Visit, f *web.Form) portalLinkView {
	return portalLinkView{Account: v.Param("account"), Form: f, Lives: linkLives, Scopes: grantableOf(v, model.PortalScopes())}
}

func showPortalLink(v *web.Visit, view portalLinkView) *web.Answer {
	return v.Show(view).Under(view.Account, web.At("/accounts/{}", view.Account))
}

func newPortalLink(v *web.Visit) (*web.Answer, error) {
	f := web.NewForm()
	setScopes(f, model.DefaultPortalScopesOf(v.Caller.Scopes))
	return showPortalLink(v, portalLinkForm(v, f)), nil
}

func createPortalLink(v *web.Visit) (*web.Answer, error) {
	f := v.Form()
	view := portalLinkForm(v, f)
	// Scopes must not be nil, or a form with no box checked would get the default scopes.
	want := client.PortalLinkRequest{Scopes: scopesOf(f), ProfileID: f.Text("profileId"), ReturnURL: f.Text("returnUrl")}
	want.ExpiresInSeconds, _ = strconv.Atoi(f.Value("expiresInSeconds")) // 0 selects the default, which is the shortest
	if slices.Equal(slices.Sorted(slices.Values(want.Scopes)), slices.Sorted(slices.Values(model.DefaultPortalScopesOf(v.Caller.Scopes)))) {
		want.Scopes = nil // the API picks the default scopes
	}
	l, err := v.API.CreatePortalLink(v.Ctx(), view.Account, want)
	if err != nil {
		return v.Invalid(view, f, err, "scopes", "expiresInSeconds", "profileId", "returnUrl")
	}
	view.URL, view.ExpiresAt, view.Granted = v.PublicURL(l.URL.Reveal()), l.ExpiresAt, l.Scopes
	return showPortalLink(v, view), nil
}
