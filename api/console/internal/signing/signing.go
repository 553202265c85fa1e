package signing

import (
	"cmp"
	"strings"
	"time"

	"example.com/belfry/api/client"
	"example.com/belfry/api/console/internal/web"
	"example.com/belfry/fsm/model"
	"example.com/belfry/fsm/model/scheme"
)

func signingScreens() []web.Screen {
	const ofProfile, ofAccount, reveal = "/profiles/{id}/signing-secret", "/accounts/{account}/signing-secret", model.ScopeSigningReveal
	return []web.Screen{
		{Path: ofProfile + "/reveal", File: "signing.html", Title: "Signing secret", Scope: reveal, Post: revealSigning},
		{Path: ofProfile + "/rotate", File: "signing.html", Title: "Rotate signing secret", Scope: model.ScopeSubscriptionsManage, Get: RequireReveal(AskRotate), Post: RequireReveal(Rotate)},
		{Path: ofAccount + "/reveal", File: "signing.html", Title: "Signing secret", Scope: reveal, Post: revealSigning},
		{Path: ofAccount + "/rotate", File: "signing.html", Title: "Rotate signing secret", Scope: model.ScopeAccountsManage, Get: RequireReveal(AskRotate), Post: RequireReveal(Rotate)},
	}
}

// Card is the section about the signing secret on the page of a profile, an endpoint or an account.
type Card struct {
	Reveal, Rotate       string // the URLs of the two actions
	CanReveal, CanRotate bool
}

// CardOf returns the [Card] for the page at the URL owner. rotate is the scope that rotating the
// secret requires, in addition to the scope to reveal it.
func CardOf(v *web.Visit, owner string, rotate model.Scope) Card {
	shows := v.Can(model.ScopeSigningReveal)
	return Card{owner + "/signing-secret/reveal", owner + "/signing-secret/rotate", shows, shows && v.Can(rotate)}
}

// RequireReveal wraps a handler that rotates a secret, and refuses callers who may not reveal the new
// one. Their receivers would reject every request once the overlap has ended.
func RequireReveal(handle func(*web.Visit) (*web.Answer, error)) func(*web.Visit) (*web.Answer, error) {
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

// signingView is the page that shows or rotates the signing secret of a profile or an account.
type signingView struct {
	client.SigningSecret
	Name, Back string // the ID of the profile or account, and the URL of its page
	Title      string // how the page names it: an endpoint by its URL
	OfAccount  bool
	OfEndpoint bool      // the profile is shown as an endpoint
	Form       *web.Form // nil when the secret is shown
	Overlaps   []web.Option
}

// Row returns the signing scheme of the secret. A scheme that only a newer node knows is shown as
// the standard one.
func (view signingView) Row() scheme.Scheme {
	row, ok := scheme.Find(view.Scheme, view.Header)
	if !ok {
		return scheme.All()[0]
	}
	return row
}

func signingOf(v *web.Visit) signingView {
	view := signingView{Name: v.Param("id"), OfAccount: v.Param("account") != ""}
	view.Back = web.At("/profiles/{}", view.Name)
	if view.OfEndpoint = strings.HasPrefix(v.Request.URL.Path, web.At("/endpoints/")); view.OfEndpoint {
		view.Back = web.At("/endpoints/{}", view.Name)
	}
	if view.OfAccount {
		view.Name = v.Param("account")
		view.Back = web.At("/accounts/{}", view.Name)
	}
	view.Title = view.Name
	return view
}

func (view signingView) under(a *web.Answer) *web.Answer {
	if view.OfEndpoint {
		a = a.Under("Endpoints", web.At("/endpoints"))
	} else if !view.OfAccount {
		a = a.Under("Notification profiles", web.At("/profiles"))
	}
	return a.Under(view.Title, view.Back)
}

// revealSigning shows the secret in the response to this POST, and nowhere else.
func revealSigning(v *web.Visit) (*web.Answer, error) {
	view := signingOf(v)
	show := v.API.SigningSecret
	if view.OfAccount {
		show = v.API.AccountSigningSecret
	}
	var err error
	if view.SigningSecret, err = show(v.Ctx(), view.Name); err != nil {
		return nil, err
	}
	return view.under(v.Show(view).Titled("Signing secret for %s", view.Title)), nil
}

func rotateSigningPage(v *web.Visit, f *web.Form) signingView {
	view := signingOf(v)
	view.Form, view.Overlaps = f, Overlaps("No overlap: stop using the previous secret immediately")
	// If the scheme cannot be read, the page offers an overlap, and the API refuses it if the
	// scheme allows none.
	var signing *client.ProfileSigning
	if view.OfAccount {
		d, _ := v.API.Catalogue().Defaults(v.Ctx(), client.Read{})
		signing = d.Signing
	} else if p, err := v.API.Profile(v.Ctx(), view.Name, client.Read{}); err == nil {
		signing = p.Signing
		if view.OfEndpoint {
			view.Title = cmp.Or(web.WebhookURL(p), view.Name)
		}
	}
	if signing != nil {
		view.Scheme, view.Header = signing.Scheme, signing.Header
	}
	return view
}

// AskRotate shows the form that rotates the signing secret of the profile, endpoint or account
// named in the URL. Wrap it in [RequireReveal].
func AskRotate(v *web.Visit) (*web.Answer, error) {
	f := web.NewForm()
	f.Set("overlap", OverlapDefault)
	view := rotateSigningPage(v, f)
	return view.under(v.Show(view).Titled("Rotate signing secret for %s", view.Title)), nil
}

// Rotate handles the form of [AskRotate]: it replaces the secret and redirects to the page of its
// owner. Wrap it in [RequireReveal].
func Rotate(v *web.Visit) (*web.Answer, error) {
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
	rotate := v.API.ReplaceSigningSecret
	if view.OfAccount {
		rotate = v.API.ReplaceAccountSigningSecret
	}
	if err := rotate(v.Ctx(), view.Name, model.NewSecret(f.Value("secretKey")), until); err != nil {
		a, err := v.Invalid(view, f, err, "overlap", "secretKey")
		if err != nil {
			return nil, err
		}
		return view.under(a.Titled("Rotate signing secret for %s", view.Title)), nil
	}
	return v.Done(view.Back, "The signing secret of %s was rotated. Reveal the new secret and update your endpoints.", view.Title), nil
}

// Overlaps returns the choices for how long the previous secret keeps signing. none is the label of
// the first choice, which is no overlap.
func Overlaps(none string) []web.Option {
	return []web.Option{{Value: "", Label: none}, {Value: "1h", Label: "1 hour"}, {Value: OverlapDefault, Label: "1 day"}, {Value: "168h", Label: "7 days"}, {Value: "720h", Label: "30 days"}}
}

// OverlapDefault is the preselected time for which the previous secret keeps signing.
const OverlapDefault = "24h"
