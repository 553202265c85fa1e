package console

import (
	"cmp"
	"errors"
	"fmt"
	"reflect"
	"slices"
	"strconv"
	"strings"
	"time"

	"example.com/belfry/api/client"
	"example.com/belfry/api/internal/wire"
	"example.com/belfry/fsm/model"
)

// Which authentication setting a profile gets, and which profile a
// subscription: the values of the radio buttons.
const (
	modeNone     = "none"
	modeExisting = "existing"
	modeNew      = "new"
)

// choice is what there is to choose from.
type choice struct {
	Options []option
	// Typed: there are more than Options, so that a picker searches for the id.
	Typed bool
}

// profileFields are the fields of a profile: on a page of their own, or as a
// part of a subscription (Inline), where the names begin with "profile.".
type profileFields struct {
	Form   *form
	Prefix string
	Inline bool
	// Edit: the profile exists, its id stays.
	Edit         bool
	Settings     choice
	Certificates choice
	// CanTry: the caller may see events, so expressions can be tried on them.
	CanTry bool
	// OfDefaults: the fields are those of the platform's defaults.
	OfDefaults bool
}

// N is the name of a field.
func (p profileFields) N(name string) string { return p.Prefix + name }

// Security are the fields of a new authentication setting of the profile.
func (p profileFields) Security() securityFields {
	return securityFields{Form: p.Form, Prefix: p.Prefix + "security.", Inline: true}
}

// Modes are the ways to an authentication setting.
func (p profileFields) Modes() []option {
	modes := []option{{modeNone, "None"}, {modeExisting, "Existing"}}
	if !p.Edit {
		modes = append(modes, option{modeNew, "New"})
	}
	return modes
}

// ContentTypes, Policies, Orderings and Protocols are the choices of a profile.
func (p profileFields) ContentTypes() []option {
	return options("application/json", "application/xml", model.ContentTypeForm)
}

// Policies are the retry policies. Where the form has one, the empty value would stand for the
// platform's default, which may be any.
func (p profileFields) Policies(inPortal bool) []option {
	builtIn := []option{{"", "Default (infobip)"}, {string(model.RetryInfobip), "infobip: Infobip-compatible schedule"}}
	if inPortal {
		builtIn[0].Label, builtIn[1].Label = "Default ("+builtInRetries+")", builtInRetries
	}
	if p.Form.Value(p.N("retry.policy")) != "" && !p.OfDefaults {
		if builtIn[0].Label = "Default"; !p.Edit {
			builtIn = builtIn[1:]
		}
	}
	return append(builtIn, option{string(model.RetryStandard), "standard: exponential backoff"}, option{string(model.RetryCustom), "custom: your own delays"})
}

// builtInRetries is the policy model.RetryInfobip for customers, who do not know its name.
const builtInRetries = "20 retries over 41.5 hours"

// Orderings are what order deliveries keep.
func (p profileFields) Orderings() []option {
	ordered := []option{{"", "None"}, {string(model.OrderingKey), "By key"}, {string(model.OrderingStrict), "Strict"}}
	if p.Form.Value(p.N("ordering")) == string(model.OrderingNone) {
		ordered[0].Value = string(model.OrderingNone) // was said, so it is kept
	}
	return ordered
}

// Protocols are the versions of TLS.
func (p profileFields) Protocols() []option { return options("TLSv1.2", "TLSv1.3") }

// profileFieldNames are the fields for the API's errors.
func profileFieldNames(prefix string) []string {
	names := []string{
		"profileId", "delivery", "webhook.notifyUrl", "webhook.contentType", "securityMode", "useSecurity", "clientCertificateId", "enabledSSLProtocols", "headers",
		"retry.policy", "retry.schedule", "retry.maxAttempts", "retry.maxAge", "ordering", "enabled", "transform", fieldCAs,
		fieldScheme, fieldSignatureHeader, fieldSigningSecret, fieldComputed,
	}
	for _, f := range wire.PlainFields {
		names = append(names, f.Name)
	}
	for i, n := range names {
		names[i] = prefix + n
	}
	return append(names, securityFieldNames(prefix+"security.")...)
}

// offered reads what the fields of a profile let choose from.
func (r *reading) offered(p *profileFields) error {
	settings, err := r.v.api.SecuritySettings(r.v.ctx(), client.SecurityFilter{}, r.part(0, pickedMost))
	if err != nil {
		return err
	}
	p.Settings = choiceOf(settings, p.Form.Value(p.N("useSecurity")), securityOption)
	certs, err := r.v.api.Certificates(r.v.ctx(), nil, r.part(0, pickedMost))
	if model.CodeOf(err) == model.CodeLimit {
		err = nil // certificates have a small limit of their own; without their list the rest still works
	}
	if err != nil {
		return err
	}
	p.Certificates = choiceOf(certs, p.Form.Value(p.N("clientCertificateId")), certificateOption)
	p.Certificates.Options = slices.Insert(p.Certificates.Options, 0, option{"", "None"})
	return nil
}

// choiceOf offers the first page of a list, and what is chosen already.
func choiceOf[T any](p client.Page[T], chosen string, of func(T) option) choice {
	var c choice
	for _, it := range p.Results {
		c.Options = append(c.Options, of(it))
	}
	c.Typed = p.Paging.TotalResults > len(p.Results)
	if chosen != "" && !has(c.Options, chosen) {
		c.Options = append(c.Options, option{chosen, chosen})
	}
	return c
}

// fillProfile sets the fields to a profile.
func fillProfile(f *form, p client.Profile) {
	f.set("profileId", p.ProfileID)
	f.set("delivery", string(cmp.Or(p.Delivery, model.DeliveryPush)))
	if p.Webhook != nil {
		f.set("webhook.notifyUrl", p.Webhook.NotifyURL)
		f.set("webhook.contentType", p.Webhook.ContentType)
	}
	f.set("securityMode", modeNone)
	if id := authOf(p); id != "" {
		f.set("securityMode", modeExisting)
		f.set("useSecurity", id)
	}
	f.set("clientCertificateId", p.ClientCertificateID)
	for _, field := range wire.PlainFields {
		if v := field.Shown(&p); v.CanInt() {
			f.setNumber(field.Name, int(v.Int()))
		} else {
			f.set(field.Name, v.String())
		}
	}
	f.set("enabledSSLProtocols", p.EnabledSSLProtocols...)
	f.setPairs("headers", p.Headers)
	f.set("ordering", p.Ordering)
	f.set("enabled", strconv.FormatBool(enabled(p)))
	f.set("transform", p.Transform)
	f.set(fieldCAs, p.CACertificates)
	f.setPairs(fieldComputed, p.ComputedHeaders)
	fillSigning(f, "", p.Signing)
	fillRetry(f, "", p.Retry)
}

// setNumber leaves the field of 0 empty, so that a conflict shows a number that was cleared.
func (f *form) setNumber(name string, n int) {
	if f.set(name); n != 0 {
		f.set(name, strconv.Itoa(n))
	}
}

func fillRetry(f *form, prefix string, r *client.RetryPolicy) {
	if r == nil {
		return
	}
	f.set(prefix+"retry.policy", r.Policy)
	var waits []string
	for _, s := range r.Schedule {
		waits = append(waits, waitText(s))
	}
	f.set(prefix+"retry.schedule", strings.Join(waits, " "))
	f.setNumber(prefix+"retry.maxAttempts", r.MaxAttempts)
	if r.MaxAge > 0 {
		f.set(prefix+"retry.maxAge", waitText(r.MaxAge))
	}
}

// defaultProfile sets the fields of a new profile, and those of the platform's defaults.
func (v *visit) defaultProfile(f *form, prefix string) error {
	d, err := v.profileDefaults()
	fillDefaults(f, prefix, d)
	f.set(prefix+"enabled", "true")
	f.set(prefix+"delivery", string(model.DeliveryPush))
	f.set(prefix+"securityMode", modeNone)
	f.set(prefix+"security.type", string(model.CredentialsBasic))
	f.set(prefix+"security.credentials.algorithm", string(model.HMACSHA256))
	return err
}

// profileOf is the profile that was typed, with the setting it brings. What
// cannot be read is noted at its field.
func profileOf(f *form, prefix string) client.Profile {
	on := f.Has(prefix+"enabled", "true")
	p := client.Profile{
		Delivery:  f.delivery(prefix),
		ProfileID: f.Text(prefix + "profileId"), Webhook: &client.Webhook{NotifyURL: f.Text(prefix + "webhook.notifyUrl"), ContentType: f.Text(prefix + "webhook.contentType")},
		ClientCertificateID: f.Text(prefix + "clientCertificateId"), EnabledSSLProtocols: f.Values(prefix + "enabledSSLProtocols"), Headers: f.headers(prefix + "headers"),
		Ordering: f.Text(prefix + "ordering"), CACertificates: f.Text(prefix + fieldCAs), Transform: expression(f, prefix+"transform"),
		Signing: f.signing(prefix), ComputedHeaders: f.headers(prefix + fieldComputed),
	}
	for _, field := range wire.PlainFields {
		if v := field.Shown(&p); v.CanInt() {
			v.SetInt(int64(f.number(prefix + field.Name)))
		} else {
			v.SetString(f.verbatim(prefix + field.Name))
		}
	}
	if !on {
		p.Enabled = &on
	}
	p.Retry = f.retry(prefix)
	switch f.Text(prefix + "securityMode") {
	case modeExisting:
		if id := f.Text(prefix + "useSecurity"); id != "" {
			p.Security = &client.Security{AuthID: id}
		} else {
			f.bad(prefix+"useSecurity", "Choose an authentication setting.")
		}
	case modeNew:
		s := securityOf(f, prefix+"security.")
		p.Security = &s
	}
	return p
}

// editedProfile is the update that changes what the form changes of a profile.
func (v *visit) editedProfile(f *form, id string) (client.ProfileUpdate, error) {
	p, err := v.api.Profile(v.ctx(), id, client.Read{})
	if err != nil {
		return client.ProfileUpdate{}, err
	}
	u := edited(f, client.ProfileUpdate{}, func(f *form) { fillProfile(f, p) }, profileChange)
	if f.untouched("webhook.contentType") {
		u.Webhook.Value.ContentType = "" // it stays
	}
	return u, nil
}

// profileChange is an update that makes a profile what was typed: a field that
// is empty clears its member.
func profileChange(f *form) client.ProfileUpdate {
	p := profileOf(f, "")
	if p.Webhook.ContentType == "" {
		p.Webhook.ContentType = model.DefaultContentType
	}
	u := client.ProfileUpdate{
		Webhook: model.Some(*p.Webhook), Security: model.Null[client.Security](), ClientCertificateID: orNull(p.ClientCertificateID),
		EnabledSSLProtocols: model.Null[[]string](), Headers: model.Null[map[string]string](), Retry: model.Null[client.RetryPolicy](),
		Ordering: orNull(p.Ordering), Enabled: model.Some(enabled(p)), CACertificates: orNull(p.CACertificates), Transform: orNull(p.Transform),
		Signing: model.Null[client.ProfileSigning](), ComputedHeaders: model.Null[map[string]string](),
	}
	for _, field := range wire.PlainFields {
		if v := field.Shown(&p); v.CanInt() {
			field.Update(&u).Set(reflect.ValueOf(orNull(int(v.Int()))))
		} else {
			field.Update(&u).Set(reflect.ValueOf(orNull(v.String())))
		}
	}
	if u.Delivery = orNull(p.Delivery); !p.Pulls() {
		u.Temporary = model.Null[bool]()
	}
	if p.Security != nil {
		u.Security = model.Some(*p.Security)
	}
	if len(p.EnabledSSLProtocols) > 0 {
		u.EnabledSSLProtocols = model.Some(p.EnabledSSLProtocols)
	}
	if len(p.Headers) > 0 {
		u.Headers = model.Some(p.Headers)
	}
	if p.Retry != nil {
		u.Retry = model.Some(*p.Retry)
	}
	if p.Signing != nil {
		u.Signing = model.Some(*p.Signing)
	}
	if len(p.ComputedHeaders) > 0 {
		u.ComputedHeaders = model.Some(p.ComputedHeaders)
	}
	return u
}

// orNull clears a member that has no value.
func orNull[T comparable](v T) model.Opt[T] {
	var zero T
	if v == zero {
		return model.Null[T]()
	}
	return model.Some(v)
}

// number is a whole number; an empty field is 0.
func (f *form) number(name string) int {
	s := f.Text(name)
	if s == "" {
		return 0
	}
	n, err := strconv.Atoi(s)
	switch {
	case err != nil:
		f.bad(name, "Enter a whole number.")
	case n == 0: // the API takes it for "not set" of a member that cannot be 0
		f.bad(name, "Enter a number greater than 0, or leave empty for the default.")
	}
	return n
}

// retry is the retry policy that was typed; nil is the node's default.
func (f *form) retry(prefix string) *client.RetryPolicy {
	r := client.RetryPolicy{Policy: f.Text(prefix + "retry.policy"), MaxAttempts: f.number(prefix + "retry.maxAttempts"), MaxAge: f.seconds(prefix+"retry.maxAge", f.Text(prefix+"retry.maxAge"))}
	if r.Policy == string(model.RetryCustom) {
		for _, s := range strings.FieldsFunc(f.Text(prefix+"retry.schedule"), func(r rune) bool { return r == ' ' || r == ',' || r == '\n' || r == '\r' }) {
			r.Schedule = append(r.Schedule, f.seconds(prefix+"retry.schedule", s))
		}
	} else if name := prefix + "retry.schedule"; f.Text(name) != "" && !f.untouched(name) { // those of a policy that is given up go with it
		f.bad(name, "Custom delays require the custom retry policy. Select it, or clear this field.")
	}
	if r.Policy == "" {
		if r.MaxAttempts == 0 && r.MaxAge == 0 {
			return nil
		}
		r.Policy = string(model.RetryInfobip)
	}
	return &r
}

// seconds reads 90, 90s, 5m or 24h.
func (f *form) seconds(name, s string) int64 {
	if s == "" {
		return 0
	}
	if n, err := strconv.ParseInt(s, 10, 64); err == nil {
		return n
	}
	d, err := time.ParseDuration(s)
	if err != nil || d%time.Second != 0 {
		f.bad(name, fmt.Sprintf("%q is not a valid duration. Enter seconds, or a value such as 30s, 5m or 24h.", clip(s, nodeText)))
		return 0
	}
	return int64(d / time.Second)
}

// moved gives the violations of members, in the form of either API, the names of
// other fields; pairs are from, to.
func moved(err error, pairs ...string) error {
	e, ok := errors.AsType[*model.Error](err)
	if !ok {
		return err
	}
	moved := *e
	moved.Fields = slices.Clone(e.Fields)
	for i := 0; i+1 < len(pairs); i += 2 {
		if memberPath(moved.Field) == pairs[i] {
			moved.Field = pairs[i+1]
		}
		for k := range moved.Fields {
			if memberPath(moved.Fields[k].Field) == pairs[i] {
				moved.Fields[k].Field = pairs[i+1]
			}
		}
	}
	return &moved
}
