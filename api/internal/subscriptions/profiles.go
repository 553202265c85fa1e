package subscriptions

import (
	"cmp"
	"maps"
	"net/http"
	"reflect"
	"slices"

	"example.com/belfry/api/certfile"
	"example.com/belfry/api/client"
	"example.com/belfry/api/internal/rest"
	"example.com/belfry/api/internal/strictjson"
	"example.com/belfry/api/internal/wire"
	"example.com/belfry/dispatch/expr"
	"example.com/belfry/fsm/model"
)

// warningOtherSecret is the warning for a profile that is created with a masked signing secret.
const warningOtherSecret = "signing.secret has no value, so a new secret is generated and receivers that verify with the old one will reject requests"

// profileHandler serves notification profiles, and the events that they missed.
type profileHandler struct {
	reader       rest.ConfigReader
	writer       rest.ConfigWriter
	opener       rest.Opener
	lists        *rest.Lister
	drafts       *drafter
	warnings     *warner
	missedEvents rest.Resender
}

func (h *profileHandler) routes() []rest.Route {
	const list, one = rest.ContractPrefix + "/profiles", rest.ContractPrefix + "/profiles/{profileId}"
	const manage, read = model.ScopeSubscriptionsManage, model.ScopeSubscriptionsRead
	return []rest.Route{
		{Method: http.MethodGet, Path: list, Scope: read, Surface: rest.SurfaceContract, Linearize: true, Handle: h.listProfiles},
		{Method: http.MethodPost, Path: list, Scope: manage, Surface: rest.SurfaceContract, Handle: h.createProfile},
		{Method: http.MethodGet, Path: one, Scope: read, Surface: rest.SurfaceContract, Linearize: true, Handle: h.getProfile},
		{Method: http.MethodPut, Path: one, Scope: manage, Surface: rest.SurfaceContract, Handle: h.updateProfile},
		{Method: http.MethodDelete, Path: one, Scope: manage, Surface: rest.SurfaceContract, Handle: h.deleteProfile},
	}
}

func (h *profileHandler) listProfiles(r *rest.Request) error {
	l, err := h.lists.Listing(r)
	if err != nil {
		return err
	}
	var v model.Violations
	f := model.ProfileFilter{Search: r.SearchText(&v), SecurityID: r.IDFilter("authId", &v), CertificateID: r.IDFilter("clientCertificateId", &v)}
	if err := v.Err(); err != nil {
		return err
	}
	reveal := r.MayReveal()
	shown := func(p model.Profile) profileOut { return h.profileWire(p, reveal) }
	if r.Sorts() {
		return rest.RespondSorted(r, l, shown, func(o model.Order) (model.Page[model.Profile], error) {
			return h.reader.SortedProfiles(r.Caller.Account, f, o)
		}, model.SortURL, model.SortHealth, model.SortLastDelivery)
	}
	return rest.RespondList(r, l, shown, func(page, size int) (model.Page[model.Profile], error) {
		return h.reader.ListProfiles(r.Caller.Account, f, page, size)
	}, func(before uint64, size int) (model.Part[model.Profile], error) {
		return h.reader.ProfilesBefore(r.Caller.Account, f, before, size)
	})
}

func (h *profileHandler) getProfile(r *rest.Request) error {
	p, err := h.reader.Profile(r.Caller.Account, r.Param("profileId"))
	if err != nil {
		return err
	}
	h.warnings.Review(r, model.EntityProfile, "", p.ID)
	return r.Object(p, h.profileWire(p, r.MayReveal()))
}

func (h *profileHandler) createProfile(r *rest.Request) error {
	var in profileIn
	if err := r.Decode(&in); err != nil {
		return err
	}
	var v model.Violations
	d := h.drafts.profileDraft(r, in, "", &v)
	if err := v.Err(); err != nil {
		return err
	}
	ctx, cancel := r.WriteContext()
	defer cancel()
	refs, err := h.writer.CreateProfile(ctx, r.Caller.Actor, d)
	if err != nil {
		return err
	}
	h.warnings.Review(r, model.EntityProfile, "", refs.ProfileID)
	r.Header().Set("Location", rest.ContractPrefix+"/profiles/"+refs.ProfileID)
	return r.JSON(http.StatusCreated, profileRef(refs.ProfileID, refs.SecurityID))
}

func (h *profileHandler) updateProfile(r *rest.Request) error {
	var in profileIn
	if err := r.Decode(&in); err != nil {
		return err
	}
	if in.hasMasks() { // they must not bring back a value that was replaced on another node
		if err := r.CatchUp(); err != nil {
			return err
		}
	}
	var v model.Violations
	old, err := h.reader.Profile(r.Caller.Account, r.Param("profileId"))
	if err != nil {
		if in.hasMasks() {
			return err
		}
		old = model.Profile{} // the update says why
	}
	patch := h.drafts.profileUpdate(r, in, old, &v)
	if err := v.Err(); err != nil {
		return err
	}
	ctx, cancel, err := rest.EditContext(r, func() (model.Profile, error) { return h.reader.Profile(r.Caller.Account, r.Param("profileId")) })
	if err != nil {
		return err
	}
	defer cancel()
	refs, err := h.writer.UpdateProfile(ctx, r.Caller.Actor, r.Caller.Account, r.Param("profileId"), patch)
	if err != nil {
		return err
	}
	warnOfFormStyle(r, old, patch.Apply(old))
	h.warnings.Review(r, model.EntityProfile, "", refs.ProfileID)
	return r.JSON(http.StatusOK, h.offerReplay(refs, old, patch))
}

func (h *profileHandler) deleteProfile(r *rest.Request) error {
	if p, err := h.reader.Profile(r.Caller.Account, r.Param("profileId")); err == nil {
		h.warnings.warnOfDrops(r, "profile "+p.ID, p)
	}
	ctx, cancel, err := rest.EditContext(r, func() (model.Profile, error) { return h.reader.Profile(r.Caller.Account, r.Param("profileId")) })
	if err != nil {
		return err
	}
	defer cancel()
	refs, err := h.writer.DeleteProfile(ctx, r.Caller.Actor, r.Caller.Account, r.Param("profileId"))
	if err != nil {
		return err
	}
	return r.JSON(http.StatusOK, profileRef(refs.ProfileID, refs.SecurityID))
}

// reuse reports whether the profile of a subscription only names a stored one: by its id, and as
// in responses perhaps with the authID that it has.
func (p *profileIn) reuse(authID string) bool {
	others := *p
	if s := p.Security.Value; authID != "" && s.AuthID == authID && !rest.Given(s.Type) && !rest.Given(s.Credentials) && !rest.Given(s.Hosts) {
		others.Security = model.Opt[securityIn]{}
	}
	return !slices.ContainsFunc(others.opts(), func(o reflect.Value) bool { return o.FieldByName("Set").Bool() && !o.FieldByName("Null").Bool() })
}

// opts returns the fields of p that are a model.Opt.
func (p *profileIn) opts() (all []reflect.Value) {
	v := reflect.ValueOf(p).Elem()
	for _, f := range reflect.VisibleFields(v.Type()) {
		if !f.Anonymous && f.Type.Kind() == reflect.Struct {
			all = append(all, v.FieldByIndex(f.Index))
		}
	}
	return all
}

// echoesDisabling reports whether p repeats an answer about a profile that belfry had disabled. Nobody
// asks for new events to be skipped with that, also if the profile was enabled since.
func (p *profileIn) echoesDisabling() bool {
	return p.DisabledReason != "" && rest.Given(p.Enabled) && !p.Enabled.Value
}

// pulls reports whether the profile is polled once p is applied to old.
func (p *profileIn) pulls(old model.Profile) bool {
	p.Delivery.ApplyTo(&old.Delivery)
	return old.Pulls()
}

// profileDraft turns a full definition into a draft and checks it. prefix is
// where in the body the profile stands.
func (dr *drafter) profileDraft(r *rest.Request, in profileIn, prefix string, v *model.Violations) model.ProfileDraft {
	d := model.ProfileDraft{Profile: model.Profile{Account: r.Caller.Account, ID: in.ProfileID}}
	if msg := model.CheckID(in.ProfileID); msg != "" {
		v.Add(prefix+"profileId", "%s", msg)
		d.ID = "checked" // so that the validation below does not complain again
	}
	pulls := in.pulls(model.Profile{})
	if pulls {
		in.Webhook.Value.NotifyURL = emptyIsNull(in.Webhook.Value.NotifyURL)
	}
	typedURL(&in, prefix, v)
	d.Profile = dr.profileMembers(r, in, model.Profile{}, prefix, v).Apply(d.Profile)
	if in.echoesDisabling() {
		d.DisabledReason = model.CopiedReason(in.DisabledReason) // the copy keeps its events too
	}
	if !pulls && !rest.Given(in.Webhook.Value.NotifyURL) {
		v.Add(prefix+"webhook.notifyUrl", "is required: nothing can be delivered without it")
		d.URL = placeholderURL
	}
	if rest.Given(in.Security) {
		dr.profileSecurity(r, &d, in.Security.Value, prefix+"security.", v)
	}
	model.ValidateProfile(d.Profile, prefix, v)
	model.CheckNewHeaders(d.Headers, nil, prefix, v)
	if in.Signing.Value.Secret.Value == model.SecretMask {
		r.WarnOfProfile(in.ProfileID, warningOtherSecret)
	}
	return d
}

// placeholderURL stands for a URL that was complained about, or that is not in
// the body, while the other members are validated.
const placeholderURL = "https://belfry.invalid/"

// profileSecurity is the security member of a full definition: an id alone
// names an existing setting, anything more defines a new one.
func (dr *drafter) profileSecurity(r *rest.Request, d *model.ProfileDraft, in securityIn, prefix string, v *model.Violations) {
	if !rest.Given(in.Type) && !rest.Given(in.Credentials) {
		if in.AuthID == "" {
			v.Add(prefix+"authId", "must not be empty") // the profile's validation takes "" for none
		}
		d.SecurityID = in.AuthID
		return
	}
	sd := dr.securityDraft(r, in, prefix, v)
	d.Security = &sd
}

// profileUpdate is profilePatch for a request that names only what it changes.
func (dr *drafter) profileUpdate(r *rest.Request, in profileIn, old model.Profile, v *model.Violations) model.ProfilePatch {
	if old.URL != in.Webhook.Value.NotifyURL.Value {
		typedURL(&in, "", v)
	}
	patch := dr.profilePatch(r, in, old, v)
	keepScheme(&patch, in.Signing, old)
	warnOfLostOverlap(r, old, patch, dr.now())
	if len(patch.Headers.Value) > 0 {
		model.CheckNewHeaders(patch.Headers.Value, old.Headers, "", v)
	}
	return patch
}

// profilePatch turns the body of an update into a patch: absent members stay,
// null clears. What is given is checked by the rules of a whole profile.
func (dr *drafter) profilePatch(r *rest.Request, in profileIn, old model.Profile, v *model.Violations) model.ProfilePatch {
	pulls := in.pulls(old)
	if pulls {
		in.Webhook.Value.NotifyURL = emptyIsNull(in.Webhook.Value.NotifyURL)
	}
	p := dr.profileMembers(r, in, old, "", v)
	switch {
	case in.echoesDisabling():
		p.Enabled = model.Opt[bool]{}
	case reflect.DeepEqual(in, profileIn{ProfileID: in.ProfileID, ProfileUpdate: client.ProfileUpdate{Enabled: model.Some(false)}}):
		p.DisabledReason = model.Null[string]() // said by itself, it is meant also if belfry has disabled the profile
	}
	switch {
	case !in.Webhook.Set:
	case pulls && in.Webhook.Null:
		p.URL, p.ContentType = model.Null[string](), model.Null[string]()
	case pulls:
		p.URL = cleared(p.URL)
	case in.Webhook.Null || !rest.Given(in.Webhook.Value.NotifyURL):
		v.Add("webhook.notifyUrl", "is required: nothing can be delivered without it")
		p.URL = model.Opt[string]{}
	}
	switch {
	case !in.Security.Set:
	case in.Security.Null:
		p.SecurityID = model.Null[string]()
	default:
		rest.CheckNewID(v, "security.authId", in.Security.Value.AuthID)
		p.SecurityID = model.Some(in.Security.Value.AuthID)
	}
	probe := p.Apply(model.Profile{Account: model.DefaultAccount, ID: "probe", Delivery: old.Delivery, URL: placeholderURL})
	probe.SecurityID = ""
	model.ValidateProfile(probe, "", v)
	return p
}

// profileMembers maps the members that create and update share.
func (dr *drafter) profileMembers(r *rest.Request, in profileIn, old model.Profile, prefix string, v *model.Violations) model.ProfilePatch {
	in.Headers = unmasked(in.Headers, old.Headers, prefix+"headers", v)
	in.ComputedHeaders = unmasked(in.ComputedHeaders, old.ComputedHeaders, prefix+"computedHeaders", v)
	p := model.ProfilePatch{
		Delivery: in.Delivery, Temporary: in.Temporary, CertificateID: emptyIsNull(in.ClientCertificateID),
		EnabledSSLProtocols: in.EnabledSSLProtocols, Headers: in.Headers, Enabled: in.Enabled, Paused: in.Paused,
	}
	for _, f := range wire.PlainFields {
		f.In(&p).Set(f.Update(&in.ProfileUpdate))
		if f.In(&p).Interface() == model.Some(0) { // a profile reads 0 as "not set", so it is caught here
			v.Add(prefix+f.Name, "must be between %d and %d", f.Min, f.Max)
		}
	}
	if rest.Given(in.Webhook) {
		w := in.Webhook.Value
		p.URL, p.ContentType = w.NotifyURL, emptyIsNull(w.ContentType)
		if rest.Given(w.NotifyURL) && !dr.checkURL(w.NotifyURL.Value, old.URL, prefix+"webhook.notifyUrl", v) {
			p.URL = model.Some(placeholderURL)
		}
	}
	if in.Ordering.Set {
		p.Ordering = model.Null[model.Ordering]()
		if rest.Given(in.Ordering) {
			p.Ordering = model.Some(rest.OneOf(v, prefix+"ordering", in.Ordering.Value, model.OrderingNone, model.OrderingKey, model.OrderingStrict))
		}
	}
	if in.Transform.Set {
		p.Transform = emptyIsNull(model.Some(rest.CheckedExpression(dr.processors, r, in.Transform.Value, expr.NewTransform, prefix+"transform", v)))
	}
	p.ComputedHeaders = in.ComputedHeaders
	if len(in.ComputedHeaders.Value) <= model.MaxHeaders { // more are rejected with the profile
		for _, name := range slices.Sorted(maps.Keys(in.ComputedHeaders.Value)) {
			if source := in.ComputedHeaders.Value[name]; len(source) <= model.MaxExpressionLength && source != model.SecretMask { // and so are these
				rest.CheckedExpression(dr.processors, r, source, expr.NewHeader, strictjson.Join(prefix+"computedHeaders", name), v)
			}
		}
	}
	signingMembers(in.Signing, prefix, &p, v)
	if in.HeaderPrefix == model.Some("") {
		v.Add(prefix+"headerPrefix", model.MsgEmptyPrefix)
	}
	if cas := emptyIsNull(in.CACertificates); cas.Set {
		p.CACertificates = model.Null[[]model.CACertificate]()
		if rest.Given(cas) {
			parsed, err := certfile.ParseCAs(cas.Value)
			if err != nil {
				v.Add(prefix+"caCertificates", "%s", err.Error())
			}
			p.CACertificates = model.Some(parsed)
		}
	}
	if in.Retry.Set {
		p.Retry = model.Null[model.Retry]()
		if rest.Given(in.Retry) {
			p.Retry = model.Some(retryOf(in.Retry.Value, prefix, v))
		}
	}
	return p
}

func retryOf(in retryIn, prefix string, v *model.Violations) model.Retry {
	if in.MaxAge != 0 && in.MaxAgeSeconds != 0 && in.MaxAge != in.MaxAgeSeconds {
		v.Add(prefix+"retry.maxAgeSeconds", "must not differ from maxAge: both are the same setting")
	}
	r := model.Retry{Policy: model.RetryPolicy(in.Policy), Schedule: in.Schedule, MaxAttempts: in.MaxAttempts, MaxAgeSeconds: cmp.Or(in.MaxAge, in.MaxAgeSeconds)}
	if r.Policy == "" && r.MaxAgeSeconds != 0 { // all that a pull profile needs
		r.Policy = model.RetryInfobip
	}
	return r
}

func retryWire(r *model.Retry) *client.RetryPolicy {
	if r == nil {
		return nil
	}
	return &client.RetryPolicy{Policy: string(r.Policy), Schedule: r.Schedule, MaxAttempts: r.MaxAttempts, MaxAge: r.MaxAgeSeconds}
}

// emptyIsNull reads "" as null: the contract gives these members no least
// length.
func emptyIsNull(o model.Opt[string]) model.Opt[string] {
	if rest.Given(o) && o.Value == "" {
		return model.Null[string]()
	}
	return o
}

// profileWire shows a header that cannot be decrypted as the mask, so that its profile can still be
// read and mended; its attempts say why they fail.
//
// INV api-headers-masked: secret headers are shown only to those who may reveal secrets.
func (h *profileHandler) profileWire(p model.Profile, reveal bool) profileOut {
	if !reveal {
		p = p.Masked()
	} else {
		p, _ = p.Opened(h.opener.Open)
	}
	out := profileWire(p)
	out.ClientCertificateProblem = h.warnings.certificateProblem(p)
	return out
}

// profileWire shows a profile with its defaults, and our additions only when
// they were set.
func profileWire(p model.Profile) profileOut {
	e := p.Effective()
	out := profileOut{ProfileID: p.ID, Webhook: webhookOut{NotifyURL: e.URL, ContentType: e.ContentType}, Profile: client.Profile{
		Delivery: p.Delivery, Temporary: p.Temporary, ClientCertificateID: p.CertificateID, EnabledSSLProtocols: p.EnabledSSLProtocols, Headers: p.Headers,
		Transform: p.Transform, Ordering: string(p.Ordering), DisabledReason: p.DisabledReason, Paused: p.Paused, CACertificates: certfile.EncodeCAs(p.CACertificates),
	}}
	for _, f := range wire.PlainFields {
		f.Shown(&out.Profile).Set(f.Of(&e))
	}
	if p.SecurityID != "" {
		out.Security = &client.Security{AuthID: p.SecurityID}
	}
	out.DisabledBy, out.DisabledAt = p.Disabling()
	out.KeptUntil = p.KeptUntil
	out.Retry, out.ComputedHeaders = retryWire(e.Retry), p.ComputedHeaders
	out.Signing = signingWire(e)
	if p.Disabled {
		out.Enabled = new(bool)
	}
	return out
}
