package console

import (
	"context"

	"example.com/belfry/api/client"
	"example.com/belfry/fsm/model"
)

const defaultsPath = "/profile-defaults"

func defaultsScreens() []screen {
	return []screen{{
		path: defaultsPath, file: "defaults.html", title: "Profile defaults", scope: model.ScopeSubscriptionsRead, postScope: model.ScopeAdminAccounts, only: operators,
		get: showDefaults, post: changeDefaults,
	}}
}

// defaultsView is the page of the platform's defaults for new profiles.
type defaultsView struct {
	routingField
	Form   *form
	Fields profileFields
}

var defaultsFields = []string{fieldScheme, fieldSignatureHeader, "retry.policy", "retry.schedule", "retry.maxAttempts", "retry.maxAge", "userAgent", "headerPrefix", "routing"}

// fillDefaults sets the fields that the platform has defaults for.
func fillDefaults(f *form, prefix string, d client.ProfileDefaults) {
	fillSigning(f, prefix, d.Signing)
	fillRetry(f, prefix, d.Retry)
	f.set(prefix+"userAgent", d.UserAgent)
	f.set(prefix+"headerPrefix", d.HeaderPrefix)
	fillRouting(f, d.Routing)
}

func defaultsOf(f *form) client.ProfileDefaults {
	return client.ProfileDefaults{Signing: f.signing(""), Retry: f.retry(""), UserAgent: f.Text("userAgent"), HeaderPrefix: f.Text("headerPrefix"), Routing: model.Routing(f.Text("routing"))}
}

// profileDefaults are those of the platform. An API without any has none.
func (v *visit) profileDefaults() (client.ProfileDefaults, error) {
	d, err := v.api.Catalogue().Defaults(v.ctx(), client.Read{Stale: true})
	if model.CodeOf(err) == model.CodeNotFound {
		err = nil
	}
	return d, err
}

func newDefaultsView(f *form) defaultsView {
	return defaultsView{Form: f, Fields: profileFields{Form: f, OfDefaults: true}}
}

func showDefaults(v *visit) (*answer, error) {
	f, tag := v.blank(), ""
	d, err := v.api.Catalogue().Defaults(client.KeepETag(v.ctx(), &tag), client.Read{})
	if err != nil {
		return nil, err
	}
	fillDefaults(f, "", d)
	f.set(fieldVersion, tag)
	return v.show(newDefaultsView(f)).under("Notification profiles", at("/profiles")), nil
}

func changeDefaults(v *visit) (*answer, error) {
	f, api := v.form(), v.api.Catalogue()
	stored, err := api.Defaults(v.ctx(), client.Read{})
	if err == nil {
		d := edited(f, stored, func(f *form) { fillDefaults(f, "", stored) }, defaultsOf)
		err = v.saveIfValid(f, func(ctx context.Context) error {
			_, err := api.SetDefaults(ctx, d)
			return err
		}, func(ctx context.Context, now *form) error {
			d, err := api.Defaults(ctx, client.Read{})
			fillDefaults(now, "", d)
			return err
		})
	}
	if err == nil {
		return v.done(at(defaultsPath), "The defaults were saved. They apply to profiles created from now on."), nil
	}
	a, err := v.invalid(newDefaultsView(f), f, err, defaultsFields...)
	if err != nil {
		return nil, err
	}
	return a.under("Notification profiles", at("/profiles")), nil
}
