package setup

import (
	"cmp"
	"fmt"
	"reflect"
	"slices"
	"strconv"
	"strings"
	"time"

	"example.com/belfry/api/client"
	"example.com/belfry/api/console/internal/format"
	"example.com/belfry/api/console/internal/web"
	"example.com/belfry/api/internal/wire"
	"example.com/belfry/fsm/model"
)

// The values of the radio buttons that choose a profile's authentication setting and a
// subscription's profile.
const (
	modeNone     = "none"
	modeExisting = "existing"
	modeNew      = "new"
)

// profileFields is the view of a profile's form fields, either on their own page or inside a
// subscription's form (Inline), where their names begin with "profile.".
type profileFields struct {
	Form   *web.Form
	Prefix string
	Inline bool
	// Edit reports whether the profile exists, in which case its ID cannot be changed.
	Edit         bool
	Settings     choice
	Certificates choice
	// CanTry reports whether the caller may read events, and so can try expressions on them.
	CanTry bool
	// OfDefaults reports whether the fields edit the platform's defaults instead of a profile.
	OfDefaults bool

	// usual has the default of each field, without the prefix.
	usual *web.Form
}

// N returns the name of a field with its prefix.
func (p profileFields) N(name string) string { return p.Prefix + name }

// Security returns the fields for creating an authentication setting along with the profile.
func (p profileFields) Security() securityFields {
	return securityFields{Form: p.Form, Prefix: p.Prefix + "security.", Inline: true}
}

// Modes returns the choices for the authentication setting: none, an existing one or, for a new
// profile, a new one.
func (p profileFields) Modes() []web.Option {
	modes := []web.Option{{Value: modeNone, Label: "None"}, {Value: modeExisting, Label: "Existing"}}
	if !p.Edit {
		modes = append(modes, web.Option{Value: modeNew, Label: "New"})
	}
	return modes
}

// ContentTypes returns the content types that the form offers.
func (p profileFields) ContentTypes() []web.Option {
	return web.OptionsOf("application/json", "application/xml", model.ContentTypeForm)
}

// Policies returns the retry policies. If a profile's form already has a policy, the empty value
// stands for the platform's default, which can be any policy. It is then labelled just "Default",
// and omitted for a new profile.
func (p profileFields) Policies(inPortal bool) []web.Option {
	builtIn := []web.Option{{Value: "", Label: "Default (infobip)"}, {Value: string(model.RetryInfobip), Label: "infobip: Infobip-compatible schedule"}}
	if inPortal {
		builtIn[0].Label, builtIn[1].Label = "Default ("+builtInRetries+")", builtInRetries
	}
	if p.Form.Value(p.N("retry.policy")) != "" && !p.OfDefaults {
		builtIn[0].Label = "Default"
		if !p.Edit {
			builtIn = builtIn[1:]
		}
	}
	return append(builtIn, web.Option{Value: string(model.RetryStandard), Label: "standard: exponential backoff"}, web.Option{Value: string(model.RetryCustom), Label: "custom: your own delays"})
}

// builtInRetries describes model.RetryInfobip to customers, who do not know its name.
const builtInRetries = "20 retries over 41.5 hours"

// Orderings returns the choices for the order of deliveries.
func (p profileFields) Orderings() []web.Option {
	ordered := []web.Option{{Value: "", Label: "None"}, {Value: string(model.OrderingKey), Label: "By key"}, {Value: string(model.OrderingStrict), Label: "Strict"}}
	if p.Form.Value(p.N("ordering")) == string(model.OrderingNone) {
		ordered[0].Value = string(model.OrderingNone) // an explicit value is kept
	}
	return ordered
}

// Protocols returns the TLS versions that the form offers.
func (p profileFields) Protocols() []web.Option { return web.OptionsOf("TLSv1.2", "TLSv1.3") }

// profileFieldNames returns the fields at which the API's errors can be shown.
func profileFieldNames(prefix string) []string {
	names := []string{
		"profileId", "description", "delivery", "webhook.notifyUrl", "webhook.contentType", "securityMode", "useSecurity", "clientCertificateId", "enabledSSLProtocols", "headers",
		"retry.policy", "retry.schedule", "retry.maxAttempts", "retry.maxAge", "ordering", "enabled", "transform", fieldCAs,
		fieldScheme, fieldSignatureHeader, fieldSigningSecret, web.FieldComputed,
	}
	for _, f := range wire.PlainFields {
		names = append(names, f.Name)
	}
	for i, n := range names {
		names[i] = prefix + n
	}
	return append(names, securityFieldNames(prefix+"security.")...)
}

// offered loads the defaults, authentication settings and certificates that a profile's form offers.
func (r *reading) offered(p *profileFields) error {
	defaults, err := profileDefaults(r.v)
	if err != nil {
		return err
	}
	p.usual = usualValues(defaults)
	settings, err := r.v.API.SecuritySettings(r.v.Ctx(), client.SecurityFilter{}, r.part(0, web.MaxChoices))
	if err != nil {
		return err
	}
	p.Settings = choiceOf(settings, p.Form.Value(p.N("useSecurity")), securityOption)
	certs, err := r.v.API.Certificates(r.v.Ctx(), nil, r.part(0, web.MaxChoices))
	if model.CodeOf(err) == model.CodeLimit {
		err = nil // certificates have a small limit of their own; without their list the rest still works
	}
	if err != nil {
		return err
	}
	p.Certificates = choiceOf(certs, p.Form.Value(p.N("clientCertificateId")), certificateOption)
	p.Certificates.Options = slices.Insert(p.Certificates.Options, 0, web.Option{Value: "", Label: "None"})
	return nil
}

// fillProfile fills the form from a profile.
func fillProfile(f *web.Form, p client.Profile) {
	f.Set("profileId", p.ProfileID)
	f.Set("description", p.Description)
	f.Set("delivery", string(cmp.Or(p.Delivery, model.DeliveryPush)))
	if p.Webhook != nil {
		f.Set("webhook.notifyUrl", p.Webhook.NotifyURL)
		f.Set("webhook.contentType", p.Webhook.ContentType)
	}
	f.Set("securityMode", modeNone)
	if id := authOf(p); id != "" {
		f.Set("securityMode", modeExisting)
		f.Set("useSecurity", id)
	}
	f.Set("clientCertificateId", p.ClientCertificateID)
	for _, field := range wire.PlainFields {
		if v := field.Shown(&p); v.CanInt() {
			f.SetNumber(field.Name, int(v.Int()))
		} else {
			f.Set(field.Name, v.String())
		}
	}
	f.Set("enabledSSLProtocols", p.EnabledSSLProtocols...)
	f.SetPairs("headers", p.Headers)
	f.Set("ordering", p.Ordering)
	f.Set("enabled", strconv.FormatBool(web.ProfileEnabled(p)))
	f.Set("transform", p.Transform)
	f.Set(fieldCAs, p.CACertificates)
	f.SetPairs(web.FieldComputed, p.ComputedHeaders)
	fillSigning(f, "", p.Signing)
	fillRetry(f, "", p.Retry)
}

func fillRetry(f *web.Form, prefix string, r *client.RetryPolicy) {
	if r == nil {
		return
	}
	f.Set(prefix+"retry.policy", r.Policy)
	var waits []string
	for _, s := range r.Schedule {
		waits = append(waits, waitText(s))
	}
	f.Set(prefix+"retry.schedule", strings.Join(waits, " "))
	f.SetNumber(prefix+"retry.maxAttempts", r.MaxAttempts)
	if r.MaxAge > 0 {
		f.Set(prefix+"retry.maxAge", waitText(r.MaxAge))
	}
}

// defaultProfile fills the form with the initial values of a new profile, including the platform's defaults.
func defaultProfile(v *web.Visit, f *web.Form, prefix string) error {
	d, err := profileDefaults(v)
	fillDefaults(f, prefix, d)
	f.Set(prefix+"enabled", "true")
	f.Set(prefix+"delivery", string(model.DeliveryPush))
	f.Set(prefix+"securityMode", modeNone)
	f.Set(prefix+"security.type", string(model.CredentialsBasic))
	f.Set(prefix+"security.credentials.algorithm", string(model.HMACSHA256))
	return err
}

// profileOf returns the profile entered in the form, with its authentication setting. A value that
// cannot be parsed adds an error to its field.
func profileOf(f *web.Form, prefix string) client.Profile {
	on := f.Has(prefix+"enabled", "true")
	p := client.Profile{
		Delivery: deliveryOf(f, prefix), Description: f.Verbatim(prefix + "description"),
		ProfileID: f.Text(prefix + "profileId"), Webhook: &client.Webhook{NotifyURL: f.Text(prefix + "webhook.notifyUrl"), ContentType: f.Text(prefix + "webhook.contentType")},
		ClientCertificateID: f.Text(prefix + "clientCertificateId"), EnabledSSLProtocols: f.Values(prefix + "enabledSSLProtocols"), Headers: f.Headers(prefix + "headers"),
		Ordering: f.Text(prefix + "ordering"), CACertificates: f.Text(prefix + fieldCAs), Transform: web.Expression(f, prefix+"transform"),
		Signing: signingField(f, prefix), ComputedHeaders: f.Headers(prefix + web.FieldComputed),
	}
	for _, field := range wire.PlainFields {
		if v := field.Shown(&p); v.CanInt() {
			v.SetInt(int64(f.Number(prefix + field.Name)))
		} else {
			v.SetString(f.Verbatim(prefix + field.Name))
		}
	}
	if !on {
		p.Enabled = &on
	}
	p.Retry = retryOf(f, prefix)
	switch f.Text(prefix + "securityMode") {
	case modeExisting:
		if id := f.Text(prefix + "useSecurity"); id != "" {
			p.Security = &client.Security{AuthID: id}
		} else {
			f.AddError(prefix+"useSecurity", "Choose an authentication setting.")
		}
	case modeNew:
		s := securityOf(f, prefix+"security.")
		p.Security = &s
	}
	return p
}

// editedProfile returns an update with only the fields that the user changed.
func editedProfile(v *web.Visit, f *web.Form, id string) (client.ProfileUpdate, error) {
	p, err := v.API.Profile(v.Ctx(), id, client.Read{})
	if err != nil {
		return client.ProfileUpdate{}, err
	}
	u := web.Edited(f, client.ProfileUpdate{}, func(f *web.Form) { fillProfile(f, p) }, profileChange)
	if f.Untouched("webhook.contentType") {
		u.Webhook.Value.ContentType = "" // keeps the stored value
	}
	if style := f.Text("formStyle"); u.Transform.Set && style != "" { // a transform changes the default, and the form shows this one
		u.FormStyle = model.Some(style)
	}
	return u, nil
}

// profileChange returns an update with all values of the form. An empty field clears the stored value.
func profileChange(f *web.Form) client.ProfileUpdate {
	p := profileOf(f, "")
	if p.Webhook.ContentType == "" {
		p.Webhook.ContentType = model.DefaultContentType
	}
	u := client.ProfileUpdate{
		Webhook: model.Some(*p.Webhook), Security: model.Null[client.Security](), ClientCertificateID: web.OrNull(p.ClientCertificateID),
		EnabledSSLProtocols: model.Null[[]string](), Headers: model.Null[map[string]string](), Retry: model.Null[client.RetryPolicy](),
		Ordering: web.OrNull(p.Ordering), Enabled: model.Some(web.ProfileEnabled(p)), CACertificates: web.OrNull(p.CACertificates), Transform: web.OrNull(p.Transform),
		Signing: model.Null[client.ProfileSigning](), ComputedHeaders: model.Null[map[string]string](), Description: web.OrNull(p.Description),
	}
	for _, field := range wire.PlainFields {
		if v := field.Shown(&p); v.CanInt() {
			field.Update(&u).Set(reflect.ValueOf(web.OrNull(int(v.Int()))))
		} else {
			field.Update(&u).Set(reflect.ValueOf(web.OrNull(v.String())))
		}
	}
	u.Delivery = web.OrNull(p.Delivery)
	if !p.Pulls() {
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

// retryOf returns the retry policy entered in the form, or nil for the node's default.
func retryOf(f *web.Form, prefix string) *client.RetryPolicy {
	r := client.RetryPolicy{Policy: f.Text(prefix + "retry.policy"), MaxAttempts: f.Number(prefix + "retry.maxAttempts"), MaxAge: secondsOf(f, prefix+"retry.maxAge", f.Text(prefix+"retry.maxAge"))}
	if r.Policy == string(model.RetryCustom) {
		for _, s := range strings.FieldsFunc(f.Text(prefix+"retry.schedule"), func(r rune) bool { return r == ' ' || r == ',' || r == '\n' || r == '\r' }) {
			r.Schedule = append(r.Schedule, secondsOf(f, prefix+"retry.schedule", s))
		}
	} else if name := prefix + "retry.schedule"; f.Text(name) != "" && !f.Untouched(name) { // untouched delays are dropped with the custom policy
		f.AddError(name, "Custom delays require the custom retry policy. Select it, or clear this field.")
	}
	if r.Policy == "" {
		if r.MaxAttempts == 0 && r.MaxAge == 0 {
			return nil
		}
		r.Policy = string(model.RetryInfobip)
	}
	return &r
}

// secondsOf parses a duration such as 90, 90s, 5m or 24h into seconds. An invalid one adds an error
// to the field name.
func secondsOf(f *web.Form, name, s string) int64 {
	if s == "" {
		return 0
	}
	if n, err := strconv.ParseInt(s, 10, 64); err == nil {
		return n
	}
	d, err := time.ParseDuration(s)
	if err != nil || d%time.Second != 0 {
		f.AddError(name, fmt.Sprintf("%q is not a valid duration. Enter seconds, or a value such as 30s, 5m or 24h.", model.Shorten(s, format.MaxQuoted)))
		return 0
	}
	return int64(d / time.Second)
}
