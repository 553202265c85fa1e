package fsm

import (
	"cmp"
	"maps"
	"slices"

	"example.com/belfry/fsm/model"
)

// NewProfile is a profile to create, with the setting that is created with it
// or nil.
type NewProfile struct {
	Profile  model.Profile   `json:"profile"`
	Security *model.Security `json:"security,omitempty"`
}

// The commands of subscriptions.
type (
	// CreateSubscription creates a subscription and, when Profile is set, its
	// profile and security setting: all or nothing.
	CreateSubscription struct {
		Header
		Subscription model.Subscription `json:"subscription"`
		Profile      *NewProfile        `json:"profile,omitempty"`
	}
	// ReplaceSubscription replaces all but the identity of a subscription.
	ReplaceSubscription struct {
		Header
		Subscription model.Subscription `json:"subscription"`
	}
	// DeleteSubscription deletes a subscription and leaves its profile.
	DeleteSubscription struct {
		Header
		Account string `json:"account"`
		Channel string `json:"channel"`
		ID      string `json:"id"`
	}
)

// The commands of profiles.
type (
	// CreateProfile creates a profile, with its security setting when set.
	CreateProfile struct {
		Header
		NewProfile
	}
	// UpdateProfile changes a profile: absent members stay, null clears.
	UpdateProfile struct {
		Header
		Account string             `json:"account"`
		ID      string             `json:"id"`
		Patch   model.ProfilePatch `json:"patch"`
	}
	// DeleteProfile deletes a profile that no subscription uses.
	DeleteProfile struct {
		Header
		Account string `json:"account"`
		ID      string `json:"id"`
	}
)

func (CreateSubscription) tag() tag  { return tagCreateSubscription }
func (ReplaceSubscription) tag() tag { return tagReplaceSubscription }
func (DeleteSubscription) tag() tag  { return tagDeleteSubscription }
func (CreateProfile) tag() tag       { return tagCreateProfile }
func (UpdateProfile) tag() tag       { return tagUpdateProfile }
func (DeleteProfile) tag() tag       { return tagDeleteProfile }

func (c CreateSubscription) record() (account, action, object string) {
	return c.Subscription.Account, "subscription.create", c.Subscription.Channel + "/" + c.Subscription.ID
}

func (c ReplaceSubscription) record() (account, action, object string) {
	return c.Subscription.Account, "subscription.update", c.Subscription.Channel + "/" + c.Subscription.ID
}

func (c DeleteSubscription) record() (account, action, object string) {
	return c.Account, "subscription.delete", c.Channel + "/" + c.ID
}

func (c CreateProfile) record() (account, action, object string) {
	return c.Profile.Account, "profile.create", c.Profile.ID
}

func (c UpdateProfile) record() (account, action, object string) {
	//mutant:audit-forgotten
	return c.Account, "profile.update", c.ID
}

func (c DeleteProfile) record() (account, action, object string) {
	return c.Account, "profile.delete", c.ID
}

func (c CreateSubscription) apply(t *txn) (any, error) {
	s := c.Subscription
	if err := t.account(s.Account); err != nil {
		return nil, err
	}
	if err := cmp.Or(subscriptionWithin(t.level(), &s), t.checkSubscribed(s, nil), t.checkAllAccounts(s)); err != nil {
		return nil, err
	}
	if subscriptions.has(t.tx, subscriptions.key(&s)) {
		return nil, &model.Error{Code: model.CodeExists, Field: "subscriptionId", Message: "a subscription with this id already exists on this channel"}
	}
	if err := t.room(s.Account, model.QuotaSubscriptions, "subscriptionId"); err != nil {
		return nil, err
	}
	refs := model.Refs{SubscriptionID: s.ID, ProfileID: s.ProfileID}
	if c.Profile == nil {
		p, err := t.referredProfile(s)
		if err != nil {
			return nil, err
		}
		refs.SecurityID = p.SecurityID
	} else {
		np := *c.Profile
		if np.Profile.Account != s.Account || s.ProfileID != "" && s.ProfileID != np.Profile.ID {
			return nil, model.Invalid("profile.profileId", "must be the id of the new profile")
		}
		if err := t.checkNewProfile(np, "profile"); err != nil {
			return nil, err
		}
		s.ProfileID = np.Profile.ID
		refs.ProfileID, refs.SecurityID = np.Profile.ID, t.insertProfile(np)
	}
	t.isolateListener(&s)
	t.endCustomerLinks(s)
	insert(t, subscriptions, &s)
	t.recount(s.Channel, nil, &s)
	t.relink(refProfile, s.Account, s.Channel+"\x00"+s.ID, "", s.ProfileID)
	return refs, nil
}

func (t *txn) referredProfile(s model.Subscription) (model.Profile, error) {
	p, ok := profiles.get(t.tx, key(s.Account, s.ProfileID))
	if !ok {
		return p, model.Invalid("profile.profileId", "this id is unknown: correct it, or create it first")
	}
	return p, nil
}

func (c ReplaceSubscription) apply(t *txn) (any, error) {
	s := c.Subscription
	old, err := target(t, subscriptions, s.Account, s.Channel, s.ID)
	if err != nil {
		return nil, err
	}
	if err := cmp.Or(subscriptionWithin(t.level(), &s), t.checkSubscribed(s, &old), t.checkAllAccounts(s), t.checkAllAccounts(old)); err != nil {
		return nil, err
	}
	p, err := t.referredProfile(s)
	if err != nil {
		return nil, err
	}
	t.relink(refProfile, s.Account, s.Channel+"\x00"+s.ID, old.ProfileID, s.ProfileID)
	t.endCustomerLinks(s)
	s.Rerouted = (model.Moment{})
	if t.level() >= model.LevelFive && sameRouting(old, s) {
		s.Rerouted = old.RoutesSince()
	}
	update(t, subscriptions, &s, old.Meta)
	t.recount(s.Channel, &old, &s)
	return model.Refs{SubscriptionID: s.ID, ProfileID: p.ID, SecurityID: p.SecurityID}, nil
}

func (c DeleteSubscription) apply(t *txn) (any, error) {
	s, err := target(t, subscriptions, c.Account, c.Channel, c.ID)
	if err != nil {
		return nil, err
	}
	if err := t.checkAllAccounts(s); err != nil {
		return nil, err
	}
	p, _ := profiles.get(t.tx, key(s.Account, s.ProfileID))
	remove(t, subscriptions, &s)
	t.recount(s.Channel, &s, nil)
	t.relink(refProfile, s.Account, s.Channel+"\x00"+s.ID, s.ProfileID, "")
	return model.Refs{SubscriptionID: s.ID, ProfileID: s.ProfileID, SecurityID: p.SecurityID}, nil
}

func (c CreateProfile) apply(t *txn) (any, error) {
	if err := t.account(c.Profile.Account); err != nil {
		return nil, err
	}
	if err := t.checkNewProfile(c.NewProfile, ""); err != nil {
		return nil, err
	}
	return model.Refs{ProfileID: c.Profile.ID, SecurityID: t.insertProfile(c.NewProfile)}, nil
}

// at puts a member's name behind the path of its object.
func at(path, name string) string {
	if path == "" {
		return name
	}
	return path + "." + name
}

// maxURL is the longest URL of a webhook: release 0.1 refuses what is longer
// than its own limit, and all nodes must say the same.
func (t *txn) maxURL() int {
	if t.level() < model.LevelTwo {
		return model.MaxURLReleased
	}
	return model.MaxURLLength
}

// checkNewProfile holds the rules of creating a profile and the setting that
// comes with it; path is where the profile is in the request.
func (t *txn) checkNewProfile(np NewProfile, path string) error {
	p := np.Profile
	if err := t.allowsProfile(&p, path); err != nil {
		return err
	}
	p.Defaults = recordedDefaults(readDefaults(t.tx))
	var v model.Violations
	model.ValidateProfileURL(p, path, t.maxURL(), &v)
	if np.Security != nil {
		model.ValidateSecurity(*np.Security, nil, at(path, "security"), &v)
	}
	if err := v.Err(); err != nil {
		return err
	}
	if profiles.has(t.tx, profiles.key(&p)) {
		message := "this id is already in use: choose another one"
		if path != "" { // inside a subscription
			message += ", or send only the id to reuse what has it"
		}
		return &model.Error{Code: model.CodeExists, Field: at(path, "profileId"), Message: message}
	}
	if err := t.room(p.Account, model.QuotaProfiles, at(path, "profileId")); err != nil {
		return err
	}
	if np.Security != nil {
		if np.Security.Account != p.Account || p.SecurityID != "" && p.SecurityID != np.Security.ID {
			return model.Invalid(at(path, "security.authId"), "must be the id of the new authentication settings")
		}
		if err := t.checkNewSecurity(*np.Security, at(path, "security")); err != nil {
			return err
		}
		if err := cmp.Or(bound(*np.Security, p.URL, path), apart(*np.Security, p, path)); err != nil {
			return err
		}
		p.SecurityID = ""
	}
	if err := t.referred(p, path); err != nil {
		return err
	}
	return cmp.Or(t.bound(p, path), t.apart(p, path), t.signs(p, np.Security, path))
}

// referred checks that what a profile names exists.
func (t *txn) referred(p model.Profile, path string) error {
	if p.SecurityID != "" && !securities.has(t.tx, key(p.Account, p.SecurityID)) {
		return model.Invalid(at(path, "security.authId"), "there are no authentication settings with this id")
	}
	if p.CertificateID != "" && !certificates.has(t.tx, key(p.Account, p.CertificateID)) {
		return model.Invalid(at(path, "clientCertificateId"), "there is no certificate with this id")
	}
	return nil
}

// insertProfile writes what checkNewProfile allowed and returns the id of the
// profile's setting.
func (t *txn) insertProfile(np NewProfile) string {
	p := np.Profile
	p.Defaults = recordedDefaults(readDefaults(t.tx))
	if np.Security != nil {
		p.SecurityID = np.Security.ID
		insert(t, securities, new(*np.Security))
	} else {
		t.sends(p)
	}
	t.switched(model.Profile{}, &p, model.ProfilePatch{})
	if t.level() >= model.LevelThree { // after a restore a namesake can be created at the same index
		p.Signing.RotatedAt = t.at()
	}
	insert(t, profiles, &p)
	t.relink(refSecurity, p.Account, p.ID, "", p.SecurityID)
	t.relink(refCertificate, p.Account, p.ID, "", p.CertificateID)
	return p.SecurityID
}

func (c UpdateProfile) apply(t *txn) (any, error) {
	old, err := target(t, profiles, c.Account, c.ID)
	if err != nil {
		return nil, err
	}
	p := c.Patch.Apply(old)
	if err := cmp.Or(t.checkAllAccountsProfile(old), t.allowsProfile(&p, "")); err != nil {
		return nil, err
	}
	t.switched(old, &p, c.Patch)
	var v model.Violations
	model.ValidateProfileURL(p, "", t.maxURL(), &v)
	if err := v.Err(); err != nil {
		return nil, err
	}
	if err := t.referred(p, ""); err != nil {
		return nil, err
	}
	if p.URL != old.URL || p.SecurityID != old.SecurityID {
		if err := t.bound(p, ""); err != nil {
			return nil, err
		}
	}
	if p.SecurityID != old.SecurityID || !maps.Equal(p.ComputedHeaders, old.ComputedHeaders) {
		if err := t.apart(p, ""); err != nil {
			return nil, err
		}
	}
	if err := t.signs(p, nil, ""); err != nil {
		return nil, err
	}
	t.sends(p)
	t.relink(refSecurity, p.Account, p.ID, old.SecurityID, p.SecurityID)
	t.relink(refCertificate, p.Account, p.ID, old.CertificateID, p.CertificateID)
	update(t, profiles, &p, old.Meta)
	return model.Refs{ProfileID: p.ID, SecurityID: p.SecurityID}, nil
}

// replacedHeader returns a computed header of p that the authentication setting would replace, or "".
func replacedHeader(s model.Security, p model.Profile) string {
	for _, name := range slices.Sorted(maps.Keys(p.ComputedHeaders)) {
		if s.SetsHeader(name) {
			return name
		}
	}
	return ""
}

// apart rejects a profile that has such a header.
func apart(s model.Security, p model.Profile, path string) error {
	if name := replacedHeader(s, p); name != "" {
		return model.Invalid(at(path, "computedHeaders."+name), "is set by the authentication setting %s: use another name", s.ID)
	}
	return nil
}

func (t *txn) apart(p model.Profile, path string) error {
	if len(p.ComputedHeaders) == 0 {
		return nil
	}
	s, _ := securities.get(t.tx, key(p.Account, p.SecurityID))
	return apart(s, p, path)
}

func (c DeleteProfile) apply(t *txn) (any, error) {
	p, err := target(t, profiles, c.Account, c.ID)
	if err != nil {
		return nil, err
	}
	if err := t.unused(refProfile, p.Account, p.ID, "subscription"); err != nil {
		return nil, err
	}
	remove(t, profiles, &p)
	t.relink(refSecurity, p.Account, p.ID, p.SecurityID, "")
	t.relink(refCertificate, p.Account, p.ID, p.CertificateID, "")
	return model.Refs{ProfileID: p.ID, SecurityID: p.SecurityID}, nil
}
