package console

import (
	"time"

	"example.com/belfry/api/client"
	"example.com/belfry/api/internal/wire"
	"example.com/belfry/fsm/model"
	"example.com/belfry/fsm/model/scheme"
)

func signingScreens() []screen {
	const ofProfile, ofAccount, reveal = "/profiles/{id}/signing-secret", "/accounts/{account}/signing-secret", model.ScopeSigningReveal
	return []screen{
		{path: ofProfile + "/reveal", file: "signing.html", title: "Signing secret", scope: reveal, post: revealSigning},
		{path: ofProfile + "/rotate", file: "signing.html", title: "Rotate signing secret", scope: model.ScopeSubscriptionsManage, get: ifShown(askRotateSigning), post: ifShown(rotateSigning)},
		{path: ofAccount + "/reveal", file: "signing.html", title: "Signing secret", scope: reveal, post: revealSigning},
		{path: ofAccount + "/rotate", file: "signing.html", title: "Rotate signing secret", scope: model.ScopeAccountsManage, get: ifShown(askRotateSigning), post: ifShown(rotateSigning)},
	}
}

// signingCard is the part about the signing secret on the page of its owner.
type signingCard struct {
	Reveal, Rotate       string // addresses
	CanReveal, CanRotate bool
}

func (v *visit) signingCard(owner string, rotate model.Scope) signingCard {
	shows := v.can(model.ScopeSigningReveal)
	return signingCard{owner + "/signing-secret/reveal", owner + "/signing-secret/rotate", shows, shows && v.can(rotate)}
}

// ifShown keeps the pages that rotate from those who cannot see the new secret: their
// receivers would refuse every request once the overlap has ended.
func ifShown(handle func(*visit) (*answer, error)) func(*visit) (*answer, error) {
	return func(v *visit) (*answer, error) {
		switch {
		case v.can(model.ScopeSigningReveal):
			return handle(v)
		case v.inPortal():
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
	OfEndpoint bool  // the profile is shown as one
	Form       *form // nil: the secret is shown
	Overlaps   []option
}

// Row is the scheme that the secret is for. One that only a newer node knows is shown as the standard.
func (view signingView) Row() scheme.Scheme {
	row, ok := scheme.Find(view.Scheme, view.Header)
	if !ok {
		return scheme.All()[0]
	}
	return row
}

func (v *visit) signingOf() signingView {
	view := signingView{Name: v.param("id"), OfAccount: v.param("account") != ""}
	view.Back = at("/profiles/{}", view.Name)
	if view.OfEndpoint = within(v.screen.path, "/endpoints"); view.OfEndpoint {
		view.Back = at("/endpoints/{}", view.Name)
	}
	if view.OfAccount {
		view.Name = v.param("account")
		view.Back = at("/accounts/{}", view.Name)
	}
	return view
}

func (view signingView) under(a *answer) *answer {
	if view.OfEndpoint {
		a = a.under("Endpoints", at("/endpoints"))
	} else if !view.OfAccount {
		a = a.under("Notification profiles", at("/profiles"))
	}
	return a.under(view.Name, view.Back)
}

// revealSigning shows the secret on the page that answers, and nowhere else.
func revealSigning(v *visit) (*answer, error) {
	view := v.signingOf()
	show := v.api.SigningSecret
	if view.OfAccount {
		show = v.api.AccountSigningSecret
	}
	var err error
	if view.SigningSecret, err = show(v.ctx(), view.Name); err != nil {
		return nil, err
	}
	return view.under(v.show(view).titled("Signing secret for %s", view.Name)), nil
}

func (v *visit) rotateSigningPage(f *form) signingView {
	view := v.signingOf()
	view.Form, view.Overlaps = f, v.rotatePage(f).Overlaps
	view.Overlaps[0].Label = "No overlap: stop using the previous secret immediately"
	// Without its scheme the page offers an overlap, and the node says if there can be none.
	var signing *wire.ProfileSigning
	if view.OfAccount {
		d, _ := v.api.Catalogue().Defaults(v.ctx(), client.Read{})
		signing = d.Signing
	} else if p, err := v.api.Profile(v.ctx(), view.Name, client.Read{}); err == nil {
		signing = p.Signing
	}
	if signing != nil {
		view.Scheme, view.Header = signing.Scheme, signing.Header
	}
	return view
}

func askRotateSigning(v *visit) (*answer, error) {
	f := v.blank()
	f.set("overlap", overlapDefault)
	view := v.rotateSigningPage(f)
	return view.under(v.show(view).titled("Rotate signing secret for %s", view.Name)), nil
}

func rotateSigning(v *visit) (*answer, error) {
	f := v.form()
	view := v.rotateSigningPage(f)
	var until time.Time
	if s := f.Text("overlap"); s != "" {
		d, err := time.ParseDuration(s)
		if err != nil || !has(view.Overlaps, s) {
			return nil, model.Errorf(model.CodeInvalid, "select one of the listed overlap periods")
		}
		until = v.c.now().Add(d).UTC().Truncate(time.Second)
	}
	rotate := v.api.ReplaceSigningSecret
	if view.OfAccount {
		rotate = v.api.ReplaceAccountSigningSecret
	}
	if err := rotate(v.ctx(), view.Name, model.NewSecret(f.Value("secretKey")), until); err != nil {
		a, err := v.invalid(view, f, err, "overlap", "secretKey")
		if err != nil {
			return nil, err
		}
		return view.under(a.titled("Rotate signing secret for %s", view.Name)), nil
	}
	return v.done(view.Back, "The signing secret of %s was rotated. Reveal the new secret and update your endpoints.", view.Name), nil
}
