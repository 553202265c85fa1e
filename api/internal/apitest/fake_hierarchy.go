package apitest

import (
	"context"

	"example.com/belfry/fsm/model"
)

func taken(field string) error {
	return &model.Error{Code: model.CodeExists, Field: field, Message: "exists: to use it, give its id and nothing else"}
}

func (f *FakeConfig) refs(subID, account, profileID string) model.Refs {
	return model.Refs{SubscriptionID: subID, ProfileID: profileID, SecurityID: f.Profiles[JoinPath(account, profileID)].SecurityID}
}

// CreateSubscription implements rest.ConfigWriter.
func (f *FakeConfig) CreateSubscription(_ context.Context, by model.Actor, d model.SubscriptionDraft) (refs model.Refs, err error) {
	err = f.change(by, d.Account, "subscription.create", d.ID, func(m model.Meta) error {
		var v model.Violations
		f.validateSubscription(d.Subscription, &v)
		if err := v.Err(); err != nil {
			return err
		}
		if _, ok := f.Subs[JoinPath(d.Account, d.Channel, d.ID)]; ok {
			return taken("subscriptionId")
		}
		if d.Profile != nil {
			if err := f.putProfile(*d.Profile, m, "profile."); err != nil {
				return err
			}
			d.ProfileID = d.Profile.ID
		} else if _, ok := f.Profiles[JoinPath(d.Account, d.ProfileID)]; !ok {
			return model.Invalid("profile.profileId", "this id is unknown: correct it, or create it first")
		}
		d.Meta = m
		f.Subs[JoinPath(d.Account, d.Channel, d.ID)] = d.Subscription
		refs = f.refs(d.ID, d.Account, d.ProfileID)
		return nil
	})
	return refs, err
}

// ReplaceSubscription implements rest.ConfigWriter.
func (f *FakeConfig) ReplaceSubscription(_ context.Context, by model.Actor, s model.Subscription) (refs model.Refs, err error) {
	err = f.change(by, s.Account, "subscription.update", s.ID, func(m model.Meta) error {
		old, ok := f.Subs[JoinPath(s.Account, s.Channel, s.ID)]
		if !ok {
			return model.Errorf(model.CodeNotFound, "there is no subscription %s", s.ID)
		}
		if _, ok := f.Profiles[JoinPath(s.Account, s.ProfileID)]; !ok {
			return model.Invalid("profile.profileId", "this id is unknown: correct it, or create it first")
		}
		s.Meta = old.Meta
		s.UpdatedAt, s.UpdatedIndex = m.UpdatedAt, m.UpdatedIndex
		f.Subs[JoinPath(s.Account, s.Channel, s.ID)] = s
		refs = f.refs(s.ID, s.Account, s.ProfileID)
		return nil
	})
	return refs, err
}

// DeleteSubscription implements rest.ConfigWriter.
func (f *FakeConfig) DeleteSubscription(_ context.Context, by model.Actor, account, channel, id string) (refs model.Refs, err error) {
	err = f.change(by, account, "subscription.delete", id, func(model.Meta) error {
		s, ok := f.Subs[JoinPath(account, channel, id)]
		if !ok {
			return model.Errorf(model.CodeNotFound, "there is no subscription %s", id)
		}
		delete(f.Subs, JoinPath(account, channel, id))
		refs = f.refs(id, account, s.ProfileID)
		return nil
	})
	return refs, err
}

// referred checks what a profile names.
func (f *FakeConfig) referred(p model.Profile, prefix string) error {
	if _, ok := f.StoredSecurity[JoinPath(p.Account, p.SecurityID)]; p.SecurityID != "" && !ok {
		return model.Invalid(prefix+"security.authId", "there are no security settings with this id")
	}
	if _, ok := f.Certs[JoinPath(p.Account, p.CertificateID)]; p.CertificateID != "" && !ok {
		return model.Invalid(prefix+"clientCertificateId", "there is no certificate with this id")
	}
	return nil
}

// putProfile checks a new profile with its setting and then writes both.
func (f *FakeConfig) putProfile(d model.ProfileDraft, m model.Meta, prefix string) error {
	var v model.Violations
	model.ValidateProfile(d.Profile, prefix, &v)
	if err := v.Err(); err != nil {
		return err
	}
	if _, ok := f.Profiles[JoinPath(d.Account, d.ID)]; ok {
		return taken(prefix + "profileId")
	}
	if err := f.referred(d.Profile, prefix); err != nil {
		return err
	}
	if d.Security != nil {
		if err := f.putSecurity(*d.Security, m, prefix+"security."); err != nil {
			return err
		}
		d.SecurityID = d.Security.ID
	}
	d.Meta = m
	f.Profiles[JoinPath(d.Account, d.ID)] = d.Profile
	return nil
}

// CreateProfile implements rest.ConfigWriter.
func (f *FakeConfig) CreateProfile(_ context.Context, by model.Actor, d model.ProfileDraft) (refs model.Refs, err error) {
	err = f.change(by, d.Account, "profile.create", d.ID, func(m model.Meta) error {
		if err := f.putProfile(d, m, ""); err != nil {
			return err
		}
		refs = f.refs("", d.Account, d.ID)
		return nil
	})
	return refs, err
}

// UpdateProfile implements rest.ConfigWriter.
func (f *FakeConfig) UpdateProfile(_ context.Context, by model.Actor, account, id string, p model.ProfilePatch) (refs model.Refs, err error) {
	err = f.change(by, account, "profile.update", id, func(m model.Meta) error {
		o, ok := f.Profiles[JoinPath(account, id)]
		if !ok {
			return model.Errorf(model.CodeNotFound, "there is no profile %s", id)
		}
		o = p.Apply(o)
		var v model.Violations
		model.ValidateProfile(o, "", &v)
		if err := v.Err(); err != nil {
			return err
		}
		if err := f.referred(o, ""); err != nil {
			return err
		}
		o.UpdatedAt, o.UpdatedIndex = m.UpdatedAt, m.UpdatedIndex
		f.Profiles[JoinPath(account, id)] = o
		refs = f.refs("", account, id)
		return nil
	})
	return refs, err
}

// DeleteProfile implements rest.ConfigWriter.
func (f *FakeConfig) DeleteProfile(_ context.Context, by model.Actor, account, id string) (refs model.Refs, err error) {
	err = f.change(by, account, "profile.delete", id, func(model.Meta) error {
		if _, ok := f.Profiles[JoinPath(account, id)]; !ok {
			return model.Errorf(model.CodeNotFound, "there is no profile %s", id)
		}
		for _, s := range f.Subs {
			if s.Account == account && s.ProfileID == id {
				return model.Errorf(model.CodeInUse, "the profile %s is used by the subscription %s/%s", id, s.Channel, s.ID)
			}
		}
		refs = f.refs("", account, id)
		delete(f.Profiles, JoinPath(account, id))
		return nil
	})
	return refs, err
}
