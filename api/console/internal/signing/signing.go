package signing

import (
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
		{Path: ofProfile + "/rotate", File: "signing.html", Title: "Rotate signing secret", Scope: model.ScopeSubscriptionsManage, Get: IfShown(AskRotate), Post: IfShown(Rotate)},
		{Path: ofAccount + "/reveal", File: "signing.html", Title: "Signing secret", Scope: reveal, Post: revealSigning},
		{Path: ofAccount + "/rotate", File: "signing.html", Title: "Rotate signing secret", Scope: model.ScopeAccountsManage, Get: IfShown(AskRotate), Post: IfShown(Rotate)},
	}
}

// Card is the part about the signing secret on the page of its owner.
type Card struct {
	Reveal, Rotate       string // addresses
	CanReveal, CanRotate bool
}

func CardOf(v *web.Visit, owner string, rotate model.Scope) Card {
	shows := v.Can(model.ScopeSigningReveal)
	return Card{owner + "/signing-secret/reveal", owner + "/signing-secret/rotate", shows, shows && v.Can(rotate)}
}

// IfShown keeps the pages that rotate from those who cannot see the new secret: their
// receivers would refuse every request once the overlap has ended.
func IfShown(handle func(*web.Visit) (*web.Answer, error)) func(*web.Visit) (*web.Answer, error) {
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

// signingView is about the signing secret of a profile, or of an account.
type signingView struct {
	client.SigningSecret
	Name, Back string // of the owner, and its page
	OfAccount  bool
	OfEndpoint bool      // the profile is shown as one
	Form       *web.Form // nil: the secret is shown
	Overlaps   []web.Option
}

// Row is the scheme that the secret is for. One that only a newer node knows is shown as the standard.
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
	return view
}

func (view signingView) under(a *web.Answer) *web.Answer {
	if view.OfEndpoint {
		a = a.Under("Endpoints", web.At("/endpoints"))
	} else if !view.OfAccount {
		a = a.Under("Notification profiles", web.At("/profiles"))
	}
	return a.Under(view.Name, view.Back)
}

// revealSigning shows the secret on the page that answers, and nowhere else.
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
	return view.under(v.Show(view).Titled("Signing secret for %s", view.Name)), nil
}

func rotateSigningPage(v *web.Visit, f *web.Form) signingView {
	view := signingOf(v)
	view.Form, view.Overlaps = f, Overlaps("No overlap: stop using the previous secret immediately")
	// Without its scheme the page offers an overlap, and the node says if there can be none.
	var signing *client.ProfileSigning
	if view.OfAccount {
		d, _ := v.API.Catalogue().Defaults(v.Ctx(), client.Read{})
		signing = d.Signing
	} else if p, err := v.API.Profile(v.Ctx(), view.Name, client.Read{}); err == nil {
		signing = p.Signing
	}
	if signing != nil {
		view.Scheme, view.Header = signing.Scheme, signing.Header
	}
	return view
}

func AskRotate(v *web.Visit) (*web.Answer, error) {
	f := v.BlankForm()
	f.Set("overlap", OverlapDefault)
	view := rotateSigningPage(v, f)
	return view.under(v.Show(view).Titled("Rotate signing secret for %s", view.Name)), nil
}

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
		return view.under(a.Titled("Rotate signing secret for %s", view.Name)), nil
	}
	return v.Done(view.Back, "The signing secret of %s was rotated. Reveal the new secret and update your endpoints.", view.Name), nil
}

// Overlaps lists the choices of how long the previous secret keeps signing. none labels the first one, no overlap.
func Overlaps(none string) []web.Option {
	return []web.Option{{Value: "", Label: none}, {Value: "1h", Label: "1 hour"}, {Value: OverlapDefault, Label: "1 day"}, {Value: "168h", Label: "7 days"}, {Value: "720h", Label: "30 days"}}
}

// OverlapDefault is how long the key before signs too, unless another time is
// chosen.
const OverlapDefault = "24h"
