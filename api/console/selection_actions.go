package console

import (
	"context"
	"fmt"
	"strings"

	"example.com/belfry/api/client"
	"example.com/belfry/fsm/model"
)

// selectables are the lists with a selection, and their actions.
func selectables() []selectable {
	const setup, access = model.ScopeSubscriptionsManage, model.ScopeAccountsManage
	return []selectable{
		{"/subscriptions", "subscription", "subscriptions", setup, []bulkAction{
			{Verb: "Move", done: "moved", Icon: "hook", Effect: "New events go to the selected profile. Pending deliveries stay with the current profile.", ToProfile: true, do: moveSubscription},
			deleting("Their events are no longer delivered, and their pending deliveries are dropped.", "Also delete profiles and authentication settings that become unused", dropSubscription),
		}},
		{"/profiles", "profile", "profiles", setup, append(profileSwitches(),
			deleting("Their pending deliveries are dropped.", "Also delete authentication settings that become unused", dropProfile).unless(subscriptionsThrough),
		)},
		{"/authentication", "authentication setting", "authentication settings", setup, []bulkAction{
			deleting("Their secrets cannot be restored.", "", func(v *visit, _ *form, id string) error { return v.api.DeleteSecurity(v.ctx(), id) }).unless(func(r *reading, id string) (inUse, error) {
				return profilesUsing(r, client.ProfileFilter{AuthID: id}, list("/profiles", "authId", id))
			}),
		}},
		{"/certificates", "certificate", "certificates", setup, []bulkAction{
			deleting("Their private keys cannot be restored.", "", func(v *visit, _ *form, id string) error { return v.api.DeleteCertificate(v.ctx(), id) }).unless(func(r *reading, id string) (inUse, error) {
				return profilesUsing(r, client.ProfileFilter{ClientCertificateID: id}, list("/profiles", "clientCertificateId", id))
			}),
		}},
		{"/keys", "key", "keys", access, sparing(func(v *visit) string { return v.caller.KeyID }, append(
			switching("Requests with these keys are rejected while they are disabled.", func(v *visit, id string, on bool) (any, error) {
				return v.api.UpdateKey(v.ctx(), v.caller.AccountID, id, client.KeyUpdate{Disabled: model.Some(!on)})
			}),
			deleting("These keys stop working immediately.", "", func(v *visit, _ *form, id string) error { return v.api.DeleteKey(v.ctx(), v.caller.AccountID, id) }),
		))},
		{"/users", "user", "users", access, sparing(func(v *visit) string { return v.caller.Username }, append(
			switching("These users are signed out and cannot sign in while they are disabled.", func(v *visit, name string, on bool) (any, error) {
				return v.api.UpdateUser(v.ctx(), v.caller.AccountID, name, client.UserUpdate{Disabled: model.Some(!on)})
			}),
			deleting("These users are signed out immediately.", "", func(v *visit, _ *form, name string) error { return v.api.DeleteUser(v.ctx(), v.caller.AccountID, name) }),
		))},
		{"/accounts", "account", "accounts", model.ScopeAdminAccounts, sparing((*visit).ownAccount,
			switching("While these accounts are disabled, their API keys and users have no access and their deliveries are paused.", func(v *visit, id string, on bool) (any, error) {
				return v.api.UpdateAccount(v.ctx(), id, client.AccountUpdate{Disabled: model.Some(!on)})
			}),
		)},
	}
}

// deleting counts what is already gone as deleted.
func deleting(effect, unused string, del func(*visit, *form, string) error) bulkAction {
	return bulkAction{Verb: "Delete", done: "deleted", Icon: "trash", Effect: effect, Final: true, Unused: unused, do: func(v *visit, f *form, key string) error {
		if err := del(v, f, key); model.CodeOf(err) != model.CodeNotFound {
			return err
		}
		return nil
	}}
}

// unless is the action for the rows that nothing uses.
func (a bulkAction) unless(users func(*reading, string) (inUse, error)) bulkAction {
	a.users = users
	return a
}

func subscriptionsThrough(r *reading, profileID string) (inUse, error) {
	users, err := r.usersOf(profileID, 1)
	return inUse{users.Total, "subscription", "subscriptions", list("/subscriptions", "profileId", profileID)}, err
}

func profilesUsing(r *reading, f client.ProfileFilter, href string) (inUse, error) {
	users, err := r.profilesWith(f)
	return inUse{users.Total, "profile", "profiles", href}, err
}

// switching makes Enable and Disable; effect is that of Disable.
func switching(effect string, set func(v *visit, key string, on bool) (any, error)) []bulkAction {
	to := func(on bool) func(*visit, *form, string) error {
		return func(v *visit, _ *form, key string) error {
			_, err := set(v, key, on)
			return err
		}
	}
	return []bulkAction{
		{Verb: "Enable", done: "enabled", Icon: "play", Effect: "Access is restored immediately.", do: to(true)},
		{Verb: "Disable", done: "disabled", Icon: "pause", Effect: effect, do: to(false)},
	}
}

// sparing keeps a selection of all rows from locking the caller out.
func sparing(own func(*visit) string, actions []bulkAction) []bulkAction {
	for i, a := range actions {
		if a.Verb == "Enable" {
			continue
		}
		actions[i].do = func(v *visit, f *form, key string) error {
			if key == own(v) {
				return model.Errorf(model.CodeConflict, "this would sign you out: use its details page instead")
			}
			return a.do(v, f, key)
		}
	}
	return actions
}

// checkTarget says once, and not for every row, that the chosen profile does not exist.
func (v *visit) checkTarget(f *form) {
	id := f.Text("useProfile")
	if model.CheckID(id) == "" {
		if _, err := v.api.Profile(v.ctx(), id, client.Read{}); model.CodeOf(err) != model.CodeNotFound {
			return
		}
	}
	f.bad("useProfile", "No profile found with this ID. Choose one of the suggestions.")
}

func moveSubscription(v *visit, f *form, key string) error {
	channel, id, _ := strings.Cut(key, "/")
	var tag string
	s, err := v.api.Subscription(client.KeepETag(v.ctx(), &tag), channel, id, client.Read{})
	if err != nil {
		return err
	}
	s.SubscriptionID, s.Profile = "", client.Profile{ProfileID: f.Text("useProfile")}
	return v.ifUnchanged(tag, func(ctx context.Context) error {
		_, err := v.api.ReplaceSubscription(ctx, channel, id, s)
		return err
	})
}

func dropSubscription(v *visit, f *form, key string) error {
	channel, id, _ := strings.Cut(key, "/")
	s, err := v.api.Subscription(v.ctx(), channel, id, client.Read{})
	if err != nil {
		return err
	}
	if err := v.api.DeleteSubscription(v.ctx(), channel, id); err != nil {
		return err
	}
	return v.dropUnused(f, leftovers{s.Profile.ProfileID, authOf(s.Profile)})
}

func dropProfile(v *visit, f *form, id string) error {
	p, err := v.api.Profile(v.ctx(), id, client.Read{})
	if err != nil {
		return err
	}
	if err := v.api.DeleteProfile(v.ctx(), id); err != nil {
		return err
	}
	return v.dropUnused(f, leftovers{auth: authOf(p)})
}

// dropUnused deletes those of l that nothing else uses, if the form asks for it.
func (v *visit) dropUnused(f *form, l leftovers) error {
	if !f.Has(fieldUnused, "true") {
		return nil
	}
	if kept, err := v.sweep(l); err != nil && model.CodeOf(err) != model.CodeInUse {
		return fmt.Errorf("deleted, but its %s could not be deleted: %w", kept, err)
	}
	return nil
}
