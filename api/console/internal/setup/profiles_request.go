package setup

import (
	"cmp"

	"example.com/belfry/api/client"
	"example.com/belfry/api/console/internal/web"
	"example.com/belfry/fsm/model"
	"example.com/belfry/fsm/model/scheme"
)

// The fields that say how the requests of a profile are signed.
const (
	fieldScheme          = "signing.scheme"
	fieldSignatureHeader = "signing.header"
	fieldSigningSecret   = "signing.secret"
)

// Schemes returns the signing schemes. While the form has no scheme, the standard one has the empty
// value, so that saving the form does not set one.
func (p profileFields) Schemes() []web.Option {
	var out []web.Option
	for _, row := range scheme.All() {
		o := web.Option{Value: row.Name, Label: row.Title}
		if chosen := p.Form.Value(p.N(fieldScheme)); row.Name == scheme.Standard && chosen == "" {
			o.Value = ""
		}
		out = append(out, o)
	}
	return out
}

// Envelopes returns the choices for how the payloads of batched events are wrapped.
func (p profileFields) Envelopes() []web.Option {
	envelopes := []web.Option{{Value: "", Label: "Results array"}, {Value: model.EnvelopeNone, Label: "None: one payload per request"}}
	if p.Form.Value(p.N("envelope")) == model.EnvelopeResults {
		envelopes[0].Value = model.EnvelopeResults // an explicit value is kept
	}
	return envelopes
}

// formStyles has the names of the styles of forms, each with an example.
var formStyles = map[string]knob{
	scheme.FormBrackets: {Value: "Brackets", Note: "a[]=1&a[]=2"},
	scheme.FormRepeated: {Value: "Repeated names", Note: "a=1&a=2"},
	scheme.FormJSON:     {Value: "JSON in one field", Note: "payload={…}"},
}

// FormStyles returns the choices for how a payload becomes a form.
func (p profileFields) FormStyles() []web.Option {
	out := []web.Option{{Value: "", Label: "Default"}}
	for _, style := range scheme.FormStyles() {
		out = append(out, web.Option{Value: style, Label: formStyles[style].Value + ": " + formStyles[style].Note})
	}
	return out
}

// signingField returns the signing settings entered in the form, or nil if all are empty. With a
// header or a secret it always names the scheme that the form shows, because the API would replace
// a missing scheme with the stored or the default one.
func signingField(f *web.Form, prefix string) *client.ProfileSigning {
	s := client.ProfileSigning{Scheme: f.Text(prefix + fieldScheme), Header: f.Text(prefix + fieldSignatureHeader), Secret: f.Value(prefix + fieldSigningSecret)}
	if s == (client.ProfileSigning{}) {
		return nil
	}
	s.Scheme = cmp.Or(s.Scheme, scheme.Standard)
	return &s
}

// fillSigning fills the form from s, except for the secret.
func fillSigning(f *web.Form, prefix string, s *client.ProfileSigning) {
	s = cmp.Or(s, &client.ProfileSigning{})
	f.Set(prefix+fieldScheme, s.Scheme)
	f.Set(prefix+fieldSignatureHeader, s.Header)
}

// forgetSigningSecret clears a supplied secret from a form that is shown again, and asks the user
// to enter it again. Otherwise saving would keep the stored secret or generate one.
func forgetSigningSecret(f *web.Form, prefix string) {
	name := prefix + fieldSigningSecret
	if f.Value(name) != "" && len(f.Errors(name)) == 0 {
		f.AddError(name, "Enter this secret again. It was cleared for security.")
	}
	f.Forget(name)
}

// requestKnobs returns the settings that shape a profile's requests.
func requestKnobs(p client.Profile) []knob {
	s := cmp.Or(p.Signing, &client.ProfileSigning{})
	signed := knob{Label: "Signing scheme", Value: s.Scheme}
	if row, ok := scheme.Find(s.Scheme, s.Header); ok {
		signed.Value, signed.Note = row.Title, "in "+row.Header()
	}
	knobs := []knob{signed}
	if s.Secret != "" {
		knobs = append(knobs, knob{"Signing secret", "supplied", ""})
	}
	if p.Envelope == model.EnvelopeNone {
		knobs = append(knobs, knob{"Envelope", "none", "one payload per request"})
	}
	if p.Webhook != nil && model.IsForm(p.Webhook.ContentType) {
		style := formStyles[cmp.Or(p.FormStyle, scheme.FormBrackets)]
		knobs = append(knobs, knob{"Form style", cmp.Or(style.Value, p.FormStyle), style.Note})
	}
	if p.UserAgent != "" {
		knobs = append(knobs, knob{"User agent", p.UserAgent, ""})
	}
	switch p.HeaderPrefix {
	case "":
	case model.NoHeaderPrefix:
		knobs = append(knobs, knob{"Header prefix", "none", "event and attempt headers are omitted"})
	default:
		knobs = append(knobs, knob{"Header prefix", p.HeaderPrefix, ""})
	}
	return knobs
}
