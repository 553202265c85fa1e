package setup

import (
	"cmp"
	"fmt"
	"strings"

	"example.com/belfry/api/client"
	"example.com/belfry/api/console/internal/web"
	"example.com/belfry/fsm/model"
)

// selectables returns the lists that have bulk actions.
func selectables() []selectable {
	const setup, access = model.ScopeSubscriptionsManage, model.ScopeAccountsManage
	return []selectable{
		{"/subscriptions", "subscription", "subscriptions", setup, []bulkAction{
			{Verb: "Move", done: "moved", Icon: "hook", Effect: "New events go to the selected profile. Pending deliveries stay with the current profile.", ToProfile: true, do: moveSubscription},
			deleting("Their events are no longer delivered. Their pending deliveries become dead letters, unless another subscription of the profile matches them.", "Also delete profiles and authentication settings that become unused", dropSubscription),
		}},
		{"/profiles", "profile", "profiles", setup, append(profileSwitches(),
			deleting("Their pending deliveries are dropped.", "Also delete authentication settings that become unused", dropProfile).unless(subscriptionsThrough),
		)},
		{"/authentication", "authentication setting", "authentication settings", setup, []bulkAction{
			deleting("Their secrets cannot be restored.", "", func(v *web.Visit, _ *web.Form, id string) error { return v.API.DeleteSecurity(v.Ctx(), id) }).unless(func(r *reading, id string) (inUse, error) {
				return profilesUsing(r, client.ProfileFilter{AuthID: id}, cmp.Or(usersList(r.v, "authId", id), web.At("/authentication/{}", id)))
			}),
		}},
		{"/certificates", "certificate", "certificates", setup, []bulkAction{
			deleting("Their private keys cannot be restored.", "", func(v *web.Visit, _ *web.Form, id string) error { return v.API.DeleteCertificate(v.Ctx(), id) }).unless(func(r *reading, id string) (inUse, error) {
				return profilesUsing(r, client.ProfileFilter{ClientCertificateID: id}, cmp.Or(usersList(r.v, "clientCertificateId", id), web.At("/certificates/{}", id)))
			}),
		}},
		{"/keys", "key", "keys", access, sparing(func(v *web.Visit) string { return v.Caller.KeyID }, append(
			switching("Requests with these keys are rejected while they are disabled.", func(v *web.Visit, id string, on bool) (any, error) {
				return v.API.UpdateKey(v.Ctx(), v.Caller.AccountID, id, client.KeyUpdate{Disabled: model.Some(!on)})
			}),
			deleting("These keys stop working immediately.", "", func(v *web.Visit, _ *web.Form, id string) error {
				return v.API.DeleteKey(v.Ctx(), v.Caller.AccountID, id)
			}),
		))},
		{"/users", "user", "users", access, sparing(func(v *web.Visit) string { return v.Caller.Username }, append(
			switching("These users are signed out and cannot sign in while they are disabled. API keys that they created keep working: each user's page lists them.", func(v *web.Visit, name string, on bool) (any, error) {
				return v.API.UpdateUser(v.Ctx(), v.Caller.AccountID, name, client.UserUpdate{Disabled: model.Some(!on)})
			}),
			deletingUsers(),
		))},
		{"/accounts", "account", "accounts", model.ScopeAdminAccounts, sparing((*web.Visit).OwnAccount,
			switching("While these accounts are disabled, their API keys and users have no access and their deliveries are paused.", func(v *web.Visit, id string, on bool) (any, error) {
				return v.API.UpdateAccount(v.Ctx(), id, client.AccountUpdate{Disabled: model.Some(!on)})
			}),
		)},
	}
}

// deleting returns a Delete action. A row that no longer exists counts as deleted.
func deleting(effect, unused string, del func(*web.Visit, *web.Form, string) error) bulkAction {
	return bulkAction{Verb: "Delete", done: "deleted", Icon: "trash", Effect: effect, Final: true, Unused: unused, do: func(v *web.Visit, f *web.Form, key string) error {
		if err := del(v, f, key); model.CodeOf(err) != model.CodeNotFound {
			return err
		}
		return nil
	}}
}

// unless returns the action restricted to the rows for which users finds no use.
func (a bulkAction) unless(users func(*reading, string) (inUse, error)) bulkAction {
	a.users = users
	return a
}

func subscriptionsThrough(r *reading, profileID string) (inUse, error) {
	users, err := r.usersOf(profileID, 1)
	return inUse{users.Total, "subscription", "subscriptions", web.ListAddress("/subscriptions", "profileId", profileID)}, err
}

// deletingUsers keeps a user whose keys would be forgotten. The user's own page lists them, and can delete the user.
func deletingUsers() bulkAction {
	a := deleting("These users are signed out immediately. Users of single sign-on can sign in again: disable those instead.", "", func(v *web.Visit, _ *web.Form, name string) error {
		return v.API.DeleteUser(v.Ctx(), v.Caller.AccountID, name)
	}).unless(keysCreatedBy)
	a.WhyKept = "Users who have created API keys are not deleted here, because the keys would keep working. Delete each on their own page, which lists the keys."
	a.KeptBecause = "has created"
	return a
}

func keysCreatedBy(r *reading, name string) (inUse, error) {
	keys, err := r.v.API.UserKeys(r.v.Ctx(), r.v.Caller.AccountID, name, client.Read{Size: 1})
	return inUse{keys.Paging.TotalResults, "API key", "API keys", web.At("/users/{}", name)}, err
}

func profilesUsing(r *reading, f client.ProfileFilter, href string) (inUse, error) {
	users, err := r.profilesWith(f)
	return inUse{users.Total, web.ProfileWord(r.v), web.ProfileWord(r.v) + "s", href}, err
}

// switching returns the actions Enable and Disable. effect describes Disable.
func switching(effect string, set func(v *web.Visit, key string, on bool) (any, error)) []bulkAction {
	to := func(on bool) func(*web.Visit, *web.Form, string) error {
		return func(v *web.Visit, _ *web.Form, key string) error {
			_, err := set(v, key, on)
			return err
		}
	}
	return []bulkAction{
		{Verb: "Enable", done: "enabled", Icon: "play", Effect: "Access is restored immediately.", do: to(true)},
		{Verb: "Disable", done: "disabled", Icon: "pause", Effect: effect, do: to(false)},
	}
}

// sparing makes every action but Enable fail for the caller's own key, user or account, so that
// selecting all rows cannot lock the caller out.
func sparing(own func(*web.Visit) string, actions []bulkAction) []bulkAction {
	for i, a := range actions {
		if a.Verb == "Enable" {
			continue
		}
		actions[i].do = func(v *web.Visit, f *web.Form, key string) error {
			if key == own(v) {
				return model.Errorf(model.CodeConflict, "this would sign you out: use its details page instead")
			}
			return a.do(v, f, key)
		}
	}
	return actions
}

// checkTarget adds a form error if the chosen profile does not exist, so that it is reported once
// instead of for every row.
func checkTarget(v *web.Visit, f *web.Form) {
	id := f.Text("useProfile")
	if model.CheckID(id) == "" {
		if _, err := v.API.Profile(v.Ctx(), id, client.Read{}); model.CodeOf(err) != model.CodeNotFound {
			return
		}
	}
	f.AddError("useProfile", "No profile found with this ID. Choose one of the suggestions.")
}

func moveSubscription(v *web.Visit, f *web.Form, key string) error {
	channel, id, _ := strings.Cut(key, "/")
	var tag string
	s, err := v.API.Subscription(client.KeepETag(v.Ctx(), &tag), channel, id, client.Read{})
	if err != nil {
		return err
	}
	stored := s
	s.SubscriptionID, s.Profile = "", client.Profile{ProfileID: f.Text("useProfile")}
	_, err = v.API.ReplaceSubscription(client.IfMatch(v.Ctx(), tag), channel, id, grouped(v, channel, s, &stored))
	return err
}

func dropSubscription(v *web.Visit, f *web.Form, key string) error {
	channel, id, _ := strings.Cut(key, "/")
	s, err := v.API.Subscription(v.Ctx(), channel, id, client.Read{})
	if err != nil {
		return err
	}
	if err := v.API.DeleteSubscription(v.Ctx(), channel, id); err != nil {
		return err
	}
	return dropUnused(v, f, leftovers{s.Profile.ProfileID, authOf(s.Profile)})
}

func dropProfile(v *web.Visit, f *web.Form, id string) error {
	p, err := v.API.Profile(v.Ctx(), id, client.Read{})
	if err != nil {
		return err
	}
	if err := v.API.DeleteProfile(v.Ctx(), id); err != nil {
		return err
	}
	return dropUnused(v, f, leftovers{auth: authOf(p)})
}

// dropUnused deletes the objects in l that nothing else uses, if the form asks for it.
func dropUnused(v *web.Visit, f *web.Form, l leftovers) error {
	if !f.Has(fieldUnused, "true") {
		return nil
	}
	if kept, err := sweep(v, l); err != nil && model.CodeOf(err) != model.CodeInUse {
		return fmt.Errorf("deleted, but its %s could not be deleted: %w", kept, err)
	}
	return nil
}
