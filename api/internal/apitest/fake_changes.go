package apitest

import (
	"context"
	"encoding/json"
	"maps"

	"example.com/belfry/api/internal/rest"
	"example.com/belfry/fsm/model"
)

// kept is what FakeConfig goes back to.
type kept struct {
	subs     map[string]model.Subscription
	profiles map[string]model.Profile
	security map[string]model.Security
	certs    map[string]model.Certificate
	audit    int
}

// Together implements rest.ConfigWriter, one by one and in the order given, which must be one that
// works.
func (f *FakeConfig) Together(ctx context.Context, by model.Actor, changes []model.ObjectChange, agree func([]model.ObjectOutcome) error, dry bool) ([]model.ObjectOutcome, error) {
	was := kept{maps.Clone(f.Subs), maps.Clone(f.Profiles), maps.Clone(f.StoredSecurity), maps.Clone(f.Certs), len(f.Audit)}
	back := func() {
		f.Subs, f.Profiles, f.StoredSecurity, f.Certs, f.Audit = was.subs, was.profiles, was.security, was.certs, f.Audit[:was.audit]
	}
	var out []model.ObjectOutcome
	for _, c := range changes {
		if c.Endpoint { // nothing changes the fake between a read and this
			continue
		}
		o := model.ObjectOutcome{Entity: c.Entity, Account: c.Account, Channel: c.Channel, ID: c.ID, Before: f.object(c)}
		if err := f.one(ctx, by, c); err != nil {
			back()
			e, _ := rest.AsError(err)
			placed := *e
			placed.Field, placed.Fields = "", []model.FieldError{{Field: c.At, Message: e.Error()}}
			return nil, &placed
		}
		if o.After = f.object(c); !sameObject(o.Before, o.After) {
			out = append(out, o)
		}
	}
	if agree != nil {
		if err := agree(out); err != nil {
			back()
			return nil, err
		}
	}
	if dry {
		back()
	}
	return out, nil
}

func (f *FakeConfig) object(c model.ObjectChange) any {
	var v any
	var err error
	switch c.Entity { //nolint:exhaustive // the others are no part of it
	case model.EntitySubscription:
		v, err = f.Subscription(c.Account, c.Channel, c.ID)
	case model.EntityProfile:
		v, err = f.Profile(c.Account, c.ID)
	case model.EntitySecurity:
		v, err = f.Security(c.Account, c.ID)
	case model.EntityCertificate:
		v, err = f.Certificate(c.Account, c.ID)
	}
	if err != nil {
		return nil
	}
	return v
}

// sameObject compares without the times and indexes of the last change.
func sameObject(a, b any) bool {
	text := func(v any) string {
		m := map[string]any{}
		if json.Unmarshal(Must(json.Marshal(v)), &m) != nil || v == nil {
			return ""
		}
		delete(m, "updatedAt")
		delete(m, "updatedIndex")
		return string(Must(json.Marshal(m)))
	}
	return text(a) == text(b)
}

func (f *FakeConfig) one(ctx context.Context, by model.Actor, c model.ObjectChange) (err error) {
	switch {
	case c.ChannelChange != nil:
		err = fakeChannels{f}.Change(ctx, by, *c.ChannelChange)
	case c.HideBuiltIn != nil && *c.HideBuiltIn:
		f.Catalogue.Store(f.Catalogue.Load().Hiding())
	case c.Certificate != nil:
		_, err = f.CreateCertificate(ctx, by, c.Certificate.Certificate, c.Certificate.Key)
	case c.Security != nil:
		_, err = f.CreateSecurity(ctx, by, *c.Security)
	case c.SecurityPatch != nil:
		_, err = f.UpdateSecurity(ctx, by, c.Account, c.ID, *c.SecurityPatch)
	case c.Profile != nil:
		_, err = f.CreateProfile(ctx, by, model.ProfileDraft{Profile: *c.Profile})
	case c.ProfilePatch != nil:
		_, err = f.UpdateProfile(ctx, by, c.Account, c.ID, *c.ProfilePatch)
	case c.Subscription != nil && c.Seen == 0:
		_, err = f.CreateSubscription(ctx, by, model.SubscriptionDraft{Subscription: *c.Subscription})
	case c.Subscription != nil:
		_, err = f.ReplaceSubscription(ctx, by, *c.Subscription)
	case c.Entity == model.EntitySubscription:
		_, err = f.DeleteSubscription(ctx, by, c.Account, c.Channel, c.ID)
	case c.Entity == model.EntityProfile:
		_, err = f.DeleteProfile(ctx, by, c.Account, c.ID)
	case c.Entity == model.EntitySecurity:
		_, err = f.DeleteSecurity(ctx, by, c.Account, c.ID)
	default:
		err = f.DeleteCertificate(ctx, by, c.Account, c.ID)
	}
	return err
}
