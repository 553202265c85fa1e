package setup

import (
	"context"

	"example.com/belfry/api/client"
	"example.com/belfry/api/console/internal/access"
	"example.com/belfry/api/console/internal/web"
	"example.com/belfry/fsm/model"
)

const defaultsPath = "/profile-defaults"

func defaultsScreens() []web.Screen {
	return []web.Screen{{
		Path: defaultsPath, File: "defaults.html", Title: "Profile defaults", Scope: model.ScopeSubscriptionsRead, PostScope: model.ScopeAdminAccounts, Only: web.Operators,
		Get: showDefaults, Post: changeDefaults,
	}}
}

// defaultsView is the page of the platform's defaults for new profiles.
type defaultsView struct {
	access.RoutingField
	Form   *web.Form
	Fields profileFields
}

var defaultsFields = []string{fieldScheme, fieldSignatureHeader, "retry.policy", "retry.schedule", "retry.maxAttempts", "retry.maxAge", "userAgent", "headerPrefix", "routing", "disableAfterDays"}

// fillDefaults sets the fields that the platform has defaults for.
func fillDefaults(f *web.Form, prefix string, d client.ProfileDefaults) {
	fillSigning(f, prefix, d.Signing)
	fillRetry(f, prefix, d.Retry)
	f.Set(prefix+"userAgent", d.UserAgent)
	f.Set(prefix+"headerPrefix", d.HeaderPrefix)
	f.SetNumber("disableAfterDays", d.DisableAfterDays)
	if d.NeverDisable {
		f.Set("disableAfterDays", "0")
	}
	access.FillRouting(f, d.Routing)
}

func defaultsOf(f *web.Form) client.ProfileDefaults {
	d := client.ProfileDefaults{
		Signing: signingField(f, ""), Retry: retryOf(f, ""), UserAgent: f.Text("userAgent"), HeaderPrefix: f.Text("headerPrefix"),
		Routing: model.Routing(f.Text("routing")), NeverDisable: f.Text("disableAfterDays") == "0",
	}
	if !d.NeverDisable {
		d.DisableAfterDays = f.Number("disableAfterDays")
	}
	return d
}

// profileDefaults returns the platform's defaults for new profiles.
func profileDefaults(v *web.Visit) (client.ProfileDefaults, error) {
	return v.API.Catalogue().Defaults(v.Ctx(), client.Read{Stale: true})
}

func newDefaultsView(f *web.Form) defaultsView {
	return defaultsView{Form: f, Fields: profileFields{Form: f, OfDefaults: true}}
}

func showDefaults(v *web.Visit) (*web.Answer, error) {
	f, tag := web.NewForm(), ""
	d, err := v.API.Catalogue().Defaults(client.KeepETag(v.Ctx(), &tag), client.Read{})
	if err != nil {
		return nil, err
	}
	fillDefaults(f, "", d)
	f.Set(web.FieldVersion, tag)
	return v.Show(newDefaultsView(f)).Under("Notification profiles", web.At("/profiles")), nil
}

func changeDefaults(v *web.Visit) (*web.Answer, error) {
	f, api := v.Form(), v.API.Catalogue()
	stored, err := api.Defaults(v.Ctx(), client.Read{})
	if err == nil {
		d := web.Edited(f, stored, func(f *web.Form) { fillDefaults(f, "", stored) }, defaultsOf)
		err = v.SaveIfValid(f, func(ctx context.Context) error {
			_, err := api.SetDefaults(ctx, d)
			return err
		}, func(ctx context.Context, now *web.Form) error {
			d, err := api.Defaults(ctx, client.Read{})
			fillDefaults(now, "", d)
			return err
		})
	}
	if err == nil {
		return v.Done(web.At(defaultsPath), "The defaults were saved. Signing, headers and retries apply to profiles created from now on."), nil
	}
	a, err := v.Invalid(newDefaultsView(f), f, err, defaultsFields...)
	return a.Under("Notification profiles", web.At("/profiles")), err
}
