package model

import (
	"maps"
	"slices"
	"strings"
	"unicode"

	"example.com/belfry/fsm/model/scheme"
)

// SigningScheme says how requests are signed besides the Standard Webhooks headers. The
// zero value adds nothing to them.
type SigningScheme struct {
	// Scheme is one of scheme.Names.
	Scheme string `json:"scheme,omitempty"`
	// Header is another name for the scheme's signature header.
	Header string `json:"header,omitempty"`
}

// Row returns the scheme with its header. It is false for a name that this version does
// not know.
func (s SigningScheme) Row() (scheme.Scheme, bool) { return scheme.Find(s.Scheme, s.Header) }

// CheckSigningScheme records what is wrong with s, which is the field signing below prefix.
func CheckSigningScheme(s SigningScheme, prefix string, v *Violations) {
	at := path(path(prefix).of("signing"))
	row, ok := scheme.Find(s.Scheme, "")
	if !ok {
		v.Add(at.of("scheme"), "must be one of %s", strings.Join(scheme.Names(), ", "))
		return
	}
	if s.Header == "" || strings.EqualFold(s.Header, row.Header()) {
		return
	}
	lower := strings.ToLower(s.Header)
	switch msg := checkHeaderName(s.Header); {
	case msg != "":
		v.Add(at.of("header"), "%s", msg)
	case headerUses[lower] != 0 || lower == "user-agent" || row.Reserves(lower) ||
		slices.ContainsFunc(row.Headers, func(h scheme.Header) bool { return strings.EqualFold(h.Name, lower) }):
		v.Add(at.of("header"), "this header already has another purpose: use another name")
	}
}

// MaxSigningSecret is how long a supplied signing secret may be, in bytes. There is no least
// length: a receiver keeps the secret that it has.
const MaxSigningSecret = 1024

// FieldSigningSecret is the place of the supplied signing secret of a profile, and of the
// one before it. That of an account is at the profile without an id.
const FieldSigningSecret SecretField = "signingSecret"

// SuppliedSecret is a signing secret that the receiver already had, in place of a derived one.
type SuppliedSecret struct {
	// Plain never leaves the writer: Sealed goes into the command in its place.
	Plain  Secret `json:"-"`
	Sealed Sealed `json:"sealed,omitempty"`
	// Unfit lists the forms of keys that cannot be made of it, so that Apply can reject a
	// scheme without seeing the secret.
	Unfit []scheme.KeyForm `json:"unfit,omitempty"`
	// SameAt, in a patch, is a version of the profile at which the writer found it to have this secret.
	SameAt uint64 `json:"sameAt,omitempty"`
}

// NewSuppliedSecret checks a secret that is given in field. The mask and the empty secret
// give none.
func NewSuppliedSecret(secret Secret, field string, v *Violations) SuppliedSecret {
	text := secret.Reveal()
	switch {
	case text == "" || text == SecretMask:
		return SuppliedSecret{}
	case len(text) > MaxSigningSecret:
		v.Add(field, "must be at most %d bytes long", MaxSigningSecret)
	case strings.ContainsFunc(text, unicode.IsControl):
		v.Add(field, "must not contain line breaks or control characters")
	}
	s := SuppliedSecret{Plain: secret}
	for _, form := range []scheme.KeyForm{scheme.KeyBase64, scheme.KeyPrefixed} {
		if _, err := form.Of(text); err != nil {
			s.Unfit = append(s.Unfit, form)
		}
	}
	return s
}

// IsZero reports whether there is no secret.
func (s SuppliedSecret) IsZero() bool { return s.Plain.IsZero() && len(s.Sealed) == 0 }

// Equal reports whether two secrets are given or stored alike.
func (s SuppliedSecret) Equal(other SuppliedSecret) bool {
	return s.Plain == other.Plain && slices.Equal(s.Sealed, other.Sealed) && slices.Equal(s.Unfit, other.Unfit) && s.SameAt == other.SameAt
}

// CurrentAt reports whether a patch with s leaves the secret of a profile with this version as it is.
func (s SuppliedSecret) CurrentAt(version uint64) bool { return s.SameAt != 0 && s.SameAt == version }

// CheckFit records at field that the scheme of sig cannot use the secret.
func (s SuppliedSecret) CheckFit(sig SigningScheme, field string, v *Violations) {
	if row, ok := sig.Row(); ok && slices.Contains(s.Unfit, row.Key) {
		v.Add(field, "cannot be used with the %s scheme, which needs %s: correct the secret, or choose another scheme", row.Name, row.Key.Needs())
	}
}

// OwnSigning reports whether a scheme or a secret was chosen. The standard scheme is no choice: every
// request has it, so spelling it out changes nothing.
func (o SigningOwner) OwnSigning() bool { return o.Signature.chosen() || len(o.Supplied) > 0 }

func (s SigningScheme) chosen() bool {
	standard, _ := scheme.Find(scheme.Standard, "")
	return s.Scheme != "" && s.Scheme != standard.Name || s.Header != "" && !strings.EqualFold(s.Header, standard.Header())
}

// CheckSigning records what is wrong with how a profile is signed, with its defaults.
func CheckSigning(p Profile, prefix string, v *Violations) {
	sig := p.Effective().Signature
	CheckSigningScheme(sig, prefix, v)
	p.SigningSecret.CheckFit(sig, path(prefix).of("signing.secret"), v)
	row, ok := sig.Row()
	if !ok {
		return
	}
	for i, headers := range []map[string]string{p.Headers, p.ComputedHeaders} {
		for _, name := range slices.Sorted(maps.Keys(headers)) {
			if row.Reserves(name) && !ReservedHeader(name) {
				v.Add(path(prefix).of([]string{"headers", "computedHeaders"}[i]), "this header is set by the signing scheme; remove it, or change signing.header: %q", name)
			}
		}
	}
}

// SharedHeader returns a header that both the scheme and authentication settings set, or "".
func (s SigningScheme) SharedHeader(auth Security) string {
	row, ok := s.Row()
	if !ok || !s.chosen() {
		return ""
	}
	for _, name := range row.Reserved() {
		if auth.SetsHeader(name) {
			return name
		}
	}
	return ""
}
