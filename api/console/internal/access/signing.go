package access

import (
	"cmp"
	"time"

	"example.com/belfry/api/client"
	"example.com/belfry/api/console/internal/web"
	"example.com/belfry/fsm/model"
	"example.com/belfry/fsm/model/scheme"
)

func signingScreens() []web.Screen {
	const ofProfile, ofAccount, reveal = "/profiles/{id}/signing-secret", "/accounts/{account}/signing-secret", model.ScopeSigningReveal
	return []web.Screen{
		{Path: ofProfile + "/rotate", File: "signing.html", Title: "Rotate signing secret", OfWebhook: true, Scope: model.ScopeSubscriptionsManage, Get: requireReveal(askRotateSigning), Post: requireReveal(rotate)},
		{Path: ofAccount + "/reveal", File: "signing.html", Title: "Signing secret", Scope: reveal, Post: revealSigning},
		{Path: ofAccount + "/rotate", File: "signing.html", Title: "Rotate signing secret", Scope: model.ScopeAccountsManage, Get: requireReveal(askRotateSigning), Post: requireReveal(rotate)},
	}
}

// SigningCard is the section about the signing secret of a profile or an account.
type SigningCard struct {
	// Reveal and Rotate are the URLs of the two actions, and Hide that of the page without the secret.
	Reveal, Rotate, Hide string
	CanReveal, CanRotate bool
	// SigningSecret has a SecretKey only once it is revealed.
	client.SigningSecret
}

// accountSigningCard returns the [SigningCard] of an account.
func accountSigningCard(v *web.Visit, id string) SigningCard {
	owner := web.At("/accounts/{}", id)
	shows := v.Can(model.ScopeSigningReveal)
	return SigningCard{Reveal: owner + "/signing-secret/reveal", Rotate: owner + "/signing-secret/rotate", Hide: owner, CanReveal: shows, CanRotate: shows && v.Can(model.ScopeAccountsManage)}
}

// ProfileSigningCard returns the [SigningCard] of a profile.
func ProfileSigningCard(v *web.Visit, p client.Profile) SigningCard {
	owner := web.ProfileHref(v, p.ProfileID)
	shows := v.Can(model.ScopeSigningReveal)
	c := SigningCard{Reveal: owner + "/secret", Rotate: owner + "/signing-secret/rotate", Hide: owner + "?tab=secret", CanReveal: shows, CanRotate: shows && v.Can(model.ScopeSubscriptionsManage)}
	if p.Signing != nil {
		c.Scheme, c.Header = p.Signing.Scheme, p.Signing.Header
	}
	return c
}

// Row returns the signing scheme of the secret. A scheme that only a newer node knows is shown as
// the standard one.
func (c SigningCard) Row() scheme.Scheme {
	row, ok := scheme.Find(c.Scheme, c.Header)
	if !ok {
		return scheme.All()[0]
	}
	return row
}

// requireReveal wraps a handler that rotates a secret, and refuses callers who may not reveal the new
// one. Their receivers would reject every request once the overlap has ended.
func requireReveal(handle func(*web.Visit) (*web.Answer, error)) func(*web.Visit) (*web.Answer, error) {
	return func(v *web.Visit) (*web.Answer, error) {
		switch {
		case v.Can(model.ScopeSigningReveal):
			return handle(v)
		case v.InPortal():
			return nil, model.Errorf(model.CodeForbidden, "you cannot rotate this secret because you do not have permission to view it")
		default:
			return nil, model.Errorf(model.CodeForbidden, "the scope %s is required to view the new secret", model.ScopeSigningReveal)
		}
	}
}

// signingView is the page that shows the secret of an account, or rotates that of an account or a profile.
type signingView struct {
	SigningCard
	// Title names the owner of the secret: an endpoint by its URL.
	Title    string
	Form     *web.Form // nil when the secret is shown
	Overlaps []web.Option

	// profile is zero for an account.
	profile client.Profile
}

func (view signingView) under(v *web.Visit, a *web.Answer) *web.Answer {
	if view.profile.ProfileID == "" {
		return a.Under(view.Title, view.Hide)
	}
	return web.UnderWebhook(v, a, view.profile)
}

// revealSigning shows the secret of an account in the response to this POST, and nowhere else.
func revealSigning(v *web.Visit) (*web.Answer, error) {
	view := signingView{SigningCard: accountSigningCard(v, v.Param("account")), Title: v.Param("account")}
	var err error
	if view.SigningSecret, err = v.API.AccountSigningSecret(v.Ctx(), view.Title); err != nil {
		return nil, err
	}
	return view.under(v, v.Show(view)), nil
}

// rotateSigningPage returns the form's view. If the scheme cannot be read, it offers an overlap, and the
// API refuses that if the scheme allows none.
func rotateSigningPage(v *web.Visit, f *web.Form) signingView {
	view := signingView{Title: v.Param("account"), Form: f, Overlaps: overlaps()}
	if view.Title != "" {
		view.SigningCard = accountSigningCard(v, view.Title)
		d, _ := v.API.Catalogue().Defaults(v.Ctx(), client.Read{})
		if d.Signing != nil {
			view.Scheme, view.Header = d.Signing.Scheme, d.Signing.Header
		}
		return view
	}
	view.profile, _ = v.API.Profile(v.Ctx(), v.Param("id"), client.Read{})
	view.profile.ProfileID = v.Param("id")
	view.SigningCard, view.Title = ProfileSigningCard(v, view.profile), view.profile.ProfileID
	if v.InPortal() {
		view.Title = cmp.Or(web.WebhookURL(view.profile), view.Title)
	}
	return view
}

func askRotateSigning(v *web.Visit) (*web.Answer, error) {
	f := web.NewForm()
	f.Set("overlap", overlapDefault)
	view := rotateSigningPage(v, f)
	return view.under(v, v.Show(view)), nil
}

// rotate replaces the secret and redirects to the page that can reveal it.
func rotate(v *web.Visit) (*web.Answer, error) {
	f := v.Form()
	view := rotateSigningPage(v, f)
	var until time.Time
	if s := f.Text("overlap"); s != "" {
		d, err := time.ParseDuration(s)
		if err != nil || !web.HasOption(view.Overlaps, s) {
			return nil, model.Errorf(model.CodeInvalid, "select one of the listed overlap periods")
		}
		until = v.Now().Add(d).UTC().Truncate(time.Second)
	}
	replace, id := v.API.ReplaceSigningSecret, v.Param("id")
	if id == "" {
		replace, id = v.API.ReplaceAccountSigningSecret, v.Param("account")
	}
	if err := replace(v.Ctx(), id, model.NewSecret(f.Value("secretKey")), until); err != nil {
		a, err := v.Invalid(view, f, err, "overlap", "secretKey")
		return view.under(v, a), err
	}
	return v.Done(view.Hide, "The signing secret of %s was rotated. Reveal the new secret and update your endpoints.", view.Title), nil
}

// overlaps returns the choices for how long the previous secret keeps signing.
func overlaps() []web.Option {
	return []web.Option{
		{Value: "", Label: "No overlap: stop using the previous secret immediately"},
		{Value: "1h", Label: "1 hour"},
		{Value: overlapDefault, Label: "1 day"},
		{Value: "168h", Label: "7 days"},
		{Value: "720h", Label: "30 days"},
	}
}

// overlapDefault is the preselected time for which the previous secret keeps signing.
const overlapDefault = "24h"
