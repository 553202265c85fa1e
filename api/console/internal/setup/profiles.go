package setup

import (
	"cmp"
	"context"

	"example.com/belfry/api/client"
	"example.com/belfry/api/console/internal/format"
	"example.com/belfry/api/console/internal/web"
	"example.com/belfry/fsm/model"
)

func profileScreens() []web.Screen {
	const read, manage = model.ScopeSubscriptionsRead, model.ScopeSubscriptionsManage
	return []web.Screen{
		{
			Path: "/profiles", File: "profiles.html", Title: "Notification profiles", Scope: read, OrScope: model.ScopeEventsRead, ForOperators: true, Get: listProfiles,
		},
		{Path: "/new-profile", File: "profile_form.html", Title: "New notification profile", Scope: manage, ForOperators: true, Get: newProfile, Post: createProfile},
		{Path: "/profiles/{id}/edit", File: "profile_form.html", Title: "Edit profile", Scope: manage, Get: editProfile, Post: changeProfile},
		{Path: "/profiles/{id}/delete", File: "setup_delete.html", Title: "Delete", Scope: manage, Get: askDeleteProfile, Post: deleteProfile},
		{Path: "/profiles/{id}/disable", File: "confirm.html", Title: "Disable", Scope: manage, Get: askDisableProfile, Post: disableProfile},
	}
}

// profileFormView is the page that creates or edits a profile.
type profileFormView struct {
	place
	Form   *web.Form
	Fields profileFields
}

// profilePage builds the form's view with the values in f.
func profilePage(v *web.Visit, f *web.Form, edit bool) (profileFormView, error) {
	view := profileFormView{place: profilePlace(v), Form: f, Fields: profileFields{Form: f, Edit: edit, CanTry: v.Can(model.ScopeEventsRead)}}
	return view, newReading(v).offered(&view.Fields)
}

func newProfile(v *web.Visit) (*web.Answer, error) {
	f := web.NewForm()
	if err := defaultProfile(v, f, ""); err != nil {
		return nil, err
	}
	if ofEndpoint(v) {
		f.Set("delivery", string(model.DeliveryPull))
	}
	view, err := profilePage(v, f, false)
	if err != nil {
		return nil, err
	}
	return view.put(v.Show(view)), nil
}

func createProfile(v *web.Visit) (*web.Answer, error) {
	f := v.Form()
	if err := takeAuthorities(v, f); err != nil {
		return nil, err
	}
	proposeProfile(v, f, "")
	p := profileOf(f, "")
	var err error
	if !f.Failed() {
		if p, err = v.API.CreateProfile(v.Ctx(), p); err == nil && ofEndpoint(v) {
			return v.Done(web.At("/endpoints/{}/edit", p.ProfileID), "The endpoint was added. Now select its events."), nil
		} else if err == nil {
			return v.Done(web.SettingsHref(v, p.ProfileID), "The profile %s was created.", p.ProfileID), nil
		}
	}
	return profileAgain(v, f, false, err)
}

// profileAgain shows the form again with its errors.
func profileAgain(v *web.Visit, f *web.Form, edit bool, err error) (*web.Answer, error) {
	if f.Text("securityMode") == modeExisting {
		err = web.MoveErrors(err, "security.authId", "useSecurity")
	}
	forgetSecrets(f, "security.", false)
	forgetKeys(f, "")
	view, failed := profilePage(v, f, edit)
	if failed != nil {
		return nil, failed
	}
	a, err := v.Invalid(view, f, cmp.Or[error](err, web.ErrNotSent), profileFieldNames("")...)
	return view.put(a), err
}

func editProfile(v *web.Visit) (*web.Answer, error) {
	f, tag := web.NewForm(), ""
	p, err := v.API.Profile(client.KeepETag(v.Ctx(), &tag), v.Param("id"), client.Read{})
	if err != nil {
		return nil, err
	}
	fillProfile(f, p)
	f.Set(web.FieldVersion, tag)
	view, err := profilePage(v, f, true)
	if err != nil {
		return nil, err
	}
	return view.put(v.Show(view)), nil
}

func changeProfile(v *web.Visit) (*web.Answer, error) {
	f, id := v.Form(), v.Param("id")
	if err := takeAuthorities(v, f); err != nil {
		return nil, err
	}
	u, err := editedProfile(v, f, id)
	if err == nil && !f.Failed() {
		err = v.Save(f, func(ctx context.Context) error {
			_, err := v.API.UpdateProfile(ctx, id, u)
			return err
		}, func(ctx context.Context, now *web.Form) error {
			p, err := v.API.Profile(ctx, id, client.Read{})
			fillProfile(now, p)
			return err
		})
		if err == nil && ofEndpoint(v) {
			return v.Done(web.SettingsHref(v, id), "The settings were saved."), nil
		} else if err == nil {
			return v.Done(web.SettingsHref(v, id), "The profile %s was saved.", id), nil
		}
	}
	return profileAgain(v, f, true, err)
}

// profileQuestion returns the confirmation and the picture shown before a profile is deleted.
func profileQuestion(v *web.Visit) (web.Confirmation, *picture, error) {
	r := newReading(v)
	p, err := v.API.Profile(v.Ctx(), v.Param("id"), r.part(0, 0))
	if err != nil {
		return web.Confirmation{}, nil, err
	}
	users, err := r.usersOf(p.ProfileID, usersShown)
	if err != nil {
		return web.Confirmation{}, nil, err
	}
	k := web.Confirmation{
		Question: "Delete profile " + p.ProfileID + "?", Name: p.ProfileID, Verb: "Delete profile", Cancel: web.At("/profiles/{}", p.ProfileID),
		Effects: []string{"Its pending deliveries are dropped."},
	}
	auth, err := r.lastUse(p)
	if err != nil {
		return web.Confirmation{}, nil, err
	}
	k.Unused = leftovers{auth: auth}.offer()
	if id := authOf(p); id != auth {
		k.Effects = append(k.Effects, "The authentication setting "+id+" is kept for other profiles.")
	}
	if p.ClientCertificateID != "" {
		k.Effects = append(k.Effects, "The certificate "+p.ClientCertificateID+" is kept.")
	}
	if users.Total > 0 {
		k.Effects = nil
		k.Refused = "This profile is used by " + format.Plural(users.Total, "subscription", "subscriptions") + ". Move them to another profile or delete them first:"
	}
	for _, s := range users.Rows {
		k.Referrers = append(k.Referrers, web.Link{Label: web.ChannelName(s.Channel) + " · " + s.SubscriptionID, Href: s.Href()})
	}
	if users.Total > len(users.Rows) {
		k.Referrers = append(k.Referrers, web.Link{Label: "View all " + format.Number(users.Total), Href: web.ListAddress("/subscriptions", "profileId", p.ProfileID)})
	}
	return k, pictureOf(p, users, focus{kindProfile, p.ProfileID}), nil
}

func askDeleteProfile(v *web.Visit) (*web.Answer, error) {
	k, picture, err := profileQuestion(v)
	if err != nil {
		return nil, err
	}
	return askDeletion(v, k, picture), nil
}

func deleteProfile(v *web.Visit) (*web.Answer, error) {
	id := v.Param("id")
	k := web.Confirmation{Question: "Delete profile " + id + "?", Name: id, Verb: "Delete profile", Cancel: web.At("/profiles/{}", id)}
	return confirmDeletion(v, k, web.At("/profiles"), "The profile "+id+" was deleted.", func() error { return v.API.DeleteProfile(v.Ctx(), id) })
}
