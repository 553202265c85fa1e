package subscriptions

import (
	"cmp"
	"maps"
	"reflect"
	"slices"
	"strings"

	"example.com/belfry/api/certfile"
	"example.com/belfry/api/client"
	"example.com/belfry/api/internal/rest"
	"example.com/belfry/api/internal/wire"
	"example.com/belfry/fsm/model"
)

// declared turns the objects of a configuration into changes of what is stored.
type declared struct {
	h       *configurationHandler
	r       *rest.Request
	ids     map[string]string // where each object is: kind and id
	auth    map[string]string // the authId that the request gives each profile
	changes []model.ObjectChange
	// catalogue is as it will be after the changes.
	catalogue *model.Catalogue
	files     certfile.Reader
	v         model.Violations
	err       error // of the store
}

func (h *configurationHandler) declare(r *rest.Request) *declared {
	return &declared{h: h, r: r, ids: map[string]string{}, auth: map[string]string{}, catalogue: r.Catalogue()}
}

// result returns the planned changes, or the violations that were found.
func (d *declared) result() ([]model.ObjectChange, error) {
	d.r.Header().Del(rest.HeaderIgnored) // d has refused such events
	if d.err != nil {
		return nil, d.err
	}
	return d.changes, d.v.Err()
}

// add notes a change, unless the object was there before.
func (d *declared) add(c model.ObjectChange) {
	c.Account = d.r.Caller.Account
	d.changes = append(d.changes, c)
}

// take reports whether an object is to be looked at: it is, once. old is what is stored;
// err says whether it is.
func take[T any](d *declared, at, idMember, kind, id string, read func() (T, error)) (old T, exists, ok bool) {
	if msg := model.CheckID(id); msg != "" {
		d.v.Add(at+"."+idMember, "%s", msg)
		return old, false, false
	}
	if first, twice := d.ids[kind+" "+id]; twice {
		d.v.Add(at+"."+idMember, "is a duplicate of %s", first)
		return old, false, false
	}
	d.ids[kind+" "+id] = at
	old, err := read()
	if err != nil && model.CodeOf(err) != model.CodeNotFound {
		d.err = err
		return old, false, false
	}
	return old, err == nil, true
}

// inside records what check finds behind the place of the object.
func (d *declared) inside(at string, check func(v *model.Violations)) {
	var v model.Violations
	check(&v)
	for _, x := range violations(v) {
		d.v.Add(at+"."+x.Field, "%s", x.Message)
	}
}

func (d *declared) security(at string, in securityIn) {
	old, exists, ok := take(d, at, "authId", kindSecurity, in.AuthID, func() (model.Security, error) { return d.h.reader.Security(d.r.Caller.Account, in.AuthID) })
	if !ok {
		return
	}
	c := model.ObjectChange{At: at, Entity: model.EntitySecurity, ID: in.AuthID}
	if !exists {
		x := d.h.drafts.securityDraft(d.r, in, at+".", &d.v)
		c.Security = &x
		d.add(c)
		return
	}
	d.inside(at, func(v *model.Violations) {
		if !rest.Given(in.Type) {
			v.Add("type", "must not be null or absent")
			return
		}
		t := credentialsType(v, "type", in.Type.Value)
		if t == "" {
			return
		}
		creds := wholeCredentials(in.Credentials.Value)
		if u := &creds.TokenURL; rest.Given(*u) && t == model.CredentialsOAuth && old.TokenURL != u.Value {
			typedAddress(&u.Value, "credentials.tokenUrl", v)
		}
		p := d.h.drafts.securityPatch(t, creds, old.TokenURL, v)
		checkNewCredentials(old, t, p, v)
		p.Type, p.Hosts = model.Some(t), hostsOf(cleared(in.Hosts))
		c.SecurityPatch, c.Seen = &p, old.Version()
	})
	d.add(c)
}

// cleared reads a member that is absent as null: it gets its default.
func cleared[T any](o model.Opt[T]) model.Opt[T] {
	if !o.Set {
		return model.Null[T]()
	}
	return o
}

// wholeCredentials are credentials of which nothing stays but secrets.
func wholeCredentials(in credentialsIn) credentialsIn {
	for _, o := range []*model.Opt[string]{
		&in.Username, &in.Algorithm, &in.HeaderName, &in.Encoding, &in.TokenURL, &in.GrantType, &in.ClientID, &in.Scope, &in.Resource, &in.Audience, &in.ClientAuthMethod,
	} {
		*o = cleared(*o)
	}
	in.Parameters = cleared(in.Parameters)
	return in
}

func (d *declared) certificate(at string, in declaredCertificate) {
	r := d.r
	old, exists, ok := take(d, at, "certificateId", kindCertificates, in.CertificateID, func() (model.Certificate, error) {
		return d.h.reader.Certificate(r.Caller.Account, in.CertificateID)
	})
	switch {
	case !ok, exists && in.Content == "":
		return
	case in.Content == "":
		d.v.Add(at+".certificateContent", "must not be empty: there is no certificate %s yet", in.CertificateID)
		return
	}
	u, err := d.h.drafts.readCertificate(r, &d.files, in.CertificateID, in.Content, in.Passphrase)
	if err != nil {
		e, _ := rest.AsError(err)
		for _, x := range e.Violations() {
			d.v.Add(at+"."+x.Field, "%s", x.Message)
		}
		if len(e.Violations()) == 0 {
			d.v.Add(at, "%s", e.Message)
		}
		return
	}
	if exists {
		if !certfile.SameChain(u.Certificate.ChainPEM, old.ChainPEM) {
			d.v.Add(at+".certificateContent", "differs from the stored certificate, which cannot be changed: give the new certificate a new id and use that in the profiles")
		}
		return
	}
	warnOfUpload(r, u)
	d.add(model.ObjectChange{At: at, Entity: model.EntityCertificate, ID: in.CertificateID, Certificate: &u.CertificateDraft})
}

func (d *declared) profile(at string, in profileIn) {
	account := d.r.Caller.Account
	old, exists, ok := take(d, at, "profileId", kindProfiles, in.ProfileID, func() (model.Profile, error) { return d.h.reader.Profile(account, in.ProfileID) })
	if !ok {
		return
	}
	if x := in.Security.Value; rest.Given(x.Type) || rest.Given(x.Credentials) || rest.Given(x.Hosts) {
		d.v.Add(at+".security", "must contain only authId: define the authentication settings in %s", kindSecurity)
		return
	}
	d.auth[in.ProfileID] = in.Security.Value.AuthID
	c := model.ObjectChange{At: at, Entity: model.EntityProfile, ID: in.ProfileID}
	if !exists {
		if in.Signing.Value.Secret.Value == model.SecretMask {
			d.v.Add(at+".signing.secret", `has no value, which a new profile needs: supply it ("belfry export --signing-secrets" includes it), or remove the field to get a generated secret`)
			return
		}
		x := d.h.drafts.profileDraft(d.r, in, at+".", &d.v).Profile
		c.Profile = &x
		d.add(c)
		return
	}
	d.inside(at, func(v *model.Violations) {
		if in.Webhook.Value.NotifyURL.Value != old.URL {
			typedURL(&in, "", v)
		}
		p := d.h.drafts.profilePatch(d.r, wholeProfile(in, old), old, v)
		keepDefaults(&p, old)
		warnOfLostOverlap(d.r, old, p, d.h.drafts.now())
		model.CheckNewHeaders(p.Headers.Value, old.Headers, "", v)
		c.ProfilePatch, c.Seen = &p, old.Version()
	})
	d.add(c)
}

// keepDefaults leaves members alone that differ only in whether their default is spelled
// out. Nobody can see that, and an export would differ from what it was made of.
func keepDefaults(p *model.ProfilePatch, old model.Profile) {
	keepDefault(&p.ContentType, old.ContentType, model.DefaultContentType)
	keepRecorded(p, old)
	for _, f := range wire.PlainFields {
		if o, ok := reflect.TypeAssert[*model.Opt[int]](f.In(p).Addr()); ok && f.Default != 0 {
			keepDefault(o, int(f.Of(&old).Int()), f.Default)
		}
	}
	without := *p
	without.FormStyle = (model.Opt[string]{})
	if without.Apply(old).Effective().FormStyle == p.Apply(old).Effective().FormStyle {
		*p = without
	}
}

func keepDefault[T comparable](o *model.Opt[T], old, usual T) {
	if o.Value != old && cmp.Or(o.Value, usual) == cmp.Or(old, usual) {
		*o = model.Opt[T]{}
	}
}

// wholeProfile is a profile of which nothing stays. One that belfry has disabled, because its
// webhook answered 410, is enabled only if that is said.
func wholeProfile(in profileIn, old model.Profile) profileIn {
	enabled := in.Enabled
	for _, o := range in.opts() {
		if set := o.FieldByName("Set"); !set.Bool() {
			set.SetBool(true)
			o.FieldByName("Null").SetBool(true)
		}
	}
	in.Webhook.Value.ContentType = cleared(in.Webhook.Value.ContentType)
	if disabled := rest.Given(enabled) && !enabled.Value; disabled == old.Disabled || !enabled.Set && old.DisabledReason != "" {
		in.Enabled = model.Opt[bool]{} // the reason stays too
	}
	return in
}

func (d *declared) subscription(at string, in declaredSubscriptionIn) {
	r := d.r
	channel, ok := d.catalogue.Channel(in.Channel)
	if !ok {
		d.v.Add(at+".channel", "must be a known channel, such as SMS")
		return
	}
	old, exists, ok := take(d, at, "subscriptionId", kindSubscriptions+" "+in.Channel, in.SubscriptionID, func() (model.Subscription, error) {
		return d.h.reader.Subscription(r.Caller.Account, in.Channel, in.SubscriptionID)
	})
	if !ok {
		return
	}
	c := model.ObjectChange{At: at, Entity: model.EntitySubscription, Channel: in.Channel, ID: in.SubscriptionID}
	d.inside(at, func(v *model.Violations) {
		for i, e := range in.Events {
			if wrong := checkSubscribable(channel, rest.Trimmed(e.event)); wrong != "" {
				v.Add(rest.ItemPath("events", i), "%s", wrong)
			}
		}
		if v.Err() != nil {
			return
		}
		x := d.h.drafts.subscription(r, channel, in.subscriptionMembers, in.SubscriptionID, old, v)
		rest.CheckNewID(v, "profile.profileId", in.Profile.ProfileID)
		x.ProfileID = in.Profile.ProfileID
		// Responses repeat the authId of the profile. Any other would be a change that is not made.
		if s := in.Profile.Security; s != nil && !d.hasAuth(x.ProfileID, s.AuthID) && !d.hasAuth(old.ProfileID, s.AuthID) {
			v.Add("profile.security.authId", "must be that of the profile, or absent: change it in the profile")
		}
		// What this configuration archives is still open to its own subscriptions.
		stored, _ := r.Catalogue().Channel(in.Channel)
		c.AllowArchived = addsArchived(channel, x, old) && (in.AllowArchived || !addsArchived(stored, x, old))
		c.Subscription = &x
		if exists {
			c.Seen = old.Version()
		}
	})
	d.add(c)
}

// hasAuth reports whether a profile uses these authentication settings before or after the changes.
func (d *declared) hasAuth(profileID, authID string) bool {
	return d.auth[profileID] == authID || authOf(d.h.reader, d.r.Caller.Account, profileID) == authID
}

// endpoint plans the changes of one profile and its subscriptions. It touches no other profile's subscriptions.
func (d *declared) endpoint(e endpoint, in endpointIn) {
	if rest.Given(in.Profile) {
		d.inside("profile", func(v *model.Violations) {
			if cmp.Or(in.Profile.Value.ProfileID, e.profile.ID) != e.profile.ID {
				v.Add("profileId", "must be the id in the path, or absent: a profile cannot be renamed")
			}
			d.auth[e.profile.ID] = in.Profile.Value.Security.Value.AuthID
			p := d.h.drafts.profileUpdate(d.r, in.Profile.Value, e.profile, v)
			d.add(model.ObjectChange{At: "profile", Entity: model.EntityProfile, ID: e.profile.ID, Seen: e.profile.Version(), ProfilePatch: &p})
		})
	}
	if max(len(in.Subscriptions), len(in.Remove)) > model.MaxEndpointSubscriptions {
		d.v.Add(kindSubscriptions, "must have at most %d items, and so must remove", model.MaxEndpointSubscriptions)
		return
	}
	own := map[client.SubscriptionRef]model.Subscription{}
	for _, s := range e.subs {
		own[client.SubscriptionRef{Channel: s.Channel, SubscriptionID: s.ID}] = s
	}
	for i, x := range in.Subscriptions {
		at, before := rest.ItemPath(kindSubscriptions, i), len(d.changes)
		if x.Profile.ProfileID != e.profile.ID {
			d.v.Add(at+".profile.profileId", "must be the id in the path")
		}
		d.subscription(at, x)
		if _, ours := own[client.SubscriptionRef{Channel: x.Channel, SubscriptionID: x.SubscriptionID}]; !ours && len(d.changes) > before && d.changes[before].Seen != 0 {
			d.v.Add(at+".subscriptionId", "belongs to a subscription of another endpoint: choose another id")
		}
	}
	for i, ref := range in.Remove {
		at, id := rest.ItemPath("remove", i), kindSubscriptions+" "+ref.Channel+" "+ref.SubscriptionID
		if first, twice := d.ids[id]; twice {
			d.v.Add(at, "is a duplicate of %s", first)
		} else if s, ours := own[ref]; ours {
			d.ids[id] = at
			d.remove(at, s)
		}
	}
}

func (d *declared) remove(at string, s model.Subscription) {
	d.add(model.ObjectChange{At: at, Entity: model.EntitySubscription, Channel: s.Channel, ID: s.ID, Seen: s.Version()})
}

// addsArchived reports whether s uses an archived channel or event type that old, which may be zero, does not.
func addsArchived(c model.Channel, s, old model.Subscription) bool {
	return c.Declared.Archived && old.ID == "" || slices.ContainsFunc(s.Events, func(e model.EventRef) bool {
		return c.Has(e.Event) && c.Archived(e.Event) && !slices.ContainsFunc(old.Events, func(had model.EventRef) bool { return had.Event == e.Event })
	})
}

// routing plans a change of the account's routing, unless to is empty.
func (d *declared) routing(to model.Routing) {
	to.Validate(kindRouting, &d.v)
	if to == "" || !d.v.Empty() {
		return
	}
	switch a, err := d.h.reader.Account(d.r.Caller.Account); {
	case err != nil:
		d.err = err
	case to == cmp.Or(a.Routing, model.RoutingAll):
	case !model.ScopeAdminAccounts.Allows(d.r.Caller.Scopes):
		d.err = model.Errorf(model.CodeForbidden, "the configuration would change the account's routing, which requires the %s scope: ask an operator to run \"belfry update account %s --routing %s\"", model.ScopeAdminAccounts, a.ID, to)
	default:
		d.add(model.ObjectChange{At: kindRouting, Entity: model.EntityAccount, ID: a.ID, Routing: to})
	}
}

// prune deletes what the configuration does not have of a kind.
func (d *declared) prune(kind, at string) error {
	account, o := d.r.Caller.Account, d.h.reader
	switch kind {
	case kindSubscriptions:
		return others(d, kindSubscriptions, func(x model.Subscription) model.ObjectChange {
			return model.ObjectChange{Entity: model.EntitySubscription, Channel: x.Channel, ID: x.ID, Seen: x.Version()}
		}, func(before uint64) (model.Part[model.Subscription], error) {
			return o.SubscriptionsBefore(account, "", model.SubscriptionFilter{}, before, model.MaxPageSize)
		})
	case kindProfiles:
		return others(d, kindProfiles, func(x model.Profile) model.ObjectChange {
			return model.ObjectChange{Entity: model.EntityProfile, ID: x.ID, Seen: x.Version()}
		}, func(before uint64) (model.Part[model.Profile], error) {
			return o.ProfilesBefore(account, model.ProfileFilter{}, before, model.MaxPageSize)
		})
	case kindSecurity:
		return others(d, kindSecurity, func(x model.Security) model.ObjectChange {
			return model.ObjectChange{Entity: model.EntitySecurity, ID: x.ID, Seen: x.Version()}
		}, func(before uint64) (model.Part[model.Security], error) {
			return o.SecurityBefore(account, model.SecurityFilter{}, before, model.MaxPageSize)
		})
	case kindCertificates:
		return others(d, kindCertificates, func(x model.Certificate) model.ObjectChange {
			return model.ObjectChange{Entity: model.EntityCertificate, ID: x.ID, Seen: x.Version()}
		}, func(before uint64) (model.Part[model.Certificate], error) {
			return o.CertificatesBefore(account, model.CertificateFilter{}, before, model.MaxPageSize)
		})
	}
	d.v.Add(at, "must be one of %s, %s, %s, %s", kindSecurity, kindCertificates, kindProfiles, kindSubscriptions)
	return nil
}

// others deletes the objects of a list that the configuration does not have.
func others[T any](d *declared, kind string, deletion func(T) model.ObjectChange, part func(before uint64) (model.Part[T], error)) error {
	for before, more := uint64(0), true; more; more = before != 0 {
		p, err := part(before)
		if err != nil {
			return err
		}
		for _, x := range p.Items {
			c := deletion(x)
			if _, stays := d.ids[strings.TrimSpace(kind+" "+c.Channel)+" "+c.ID]; !stays {
				c.At = "prune"
				d.add(c)
			}
		}
		before = p.Next
	}
	return nil
}

// sortedMembers are the names of the members of two versions.
func sortedMembers(a, b map[string]any) []string {
	names := maps.Clone(a)
	maps.Copy(names, b)
	return slices.Sorted(maps.Keys(names))
}
