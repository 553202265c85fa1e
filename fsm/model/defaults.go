package model

import (
	"cmp"
	"encoding/json"
	"hash/fnv"

	"example.com/belfry/fsm/model/scheme"
)

// The built-in and the highest value of ProfileDefaults.DisableAfterDays.
const (
	DefaultDisableAfterDays = 5
	MaxDisableAfterDays     = 365
)

// ProfileDefaults are the platform's values for the fields that a profile does not set. A profile
// records them when it is created, so later ones do not change it. From feature level three on.
type ProfileDefaults struct {
	Signing      SigningScheme `json:"signing,omitzero"`
	Retry        *Retry        `json:"retry,omitempty"`
	UserAgent    string        `json:"userAgent,omitempty"`
	HeaderPrefix string        `json:"headerPrefix,omitempty"`
	// Routing is the default of new accounts, which no profile records. From feature level four on.
	Routing Routing `json:"routing,omitempty"`
	// DisableAfterDays is for how long any profile may be failing before belfry disables it; 0: not set.
	// From feature level five on. NeverDisable lets profiles fail for ever, from feature level six on. No
	// profile records either.
	DisableAfterDays int  `json:"disableAfterDays,omitempty"`
	NeverDisable     bool `json:"neverDisable,omitempty"`
	// SchemeForms is Profile.SchemeForms for deliveries without a profile, and no profile records it.
	// The writer sets it when Signing gets a scheme that has a form style. From feature level four on.
	SchemeForms bool `json:"schemeForms,omitempty"`
}

// FormStyle is the style of forms that are sent without a profile; empty: scheme.FormBrackets.
func (d ProfileDefaults) FormStyle() string {
	row, _ := d.Signing.Row()
	if d.SchemeForms {
		return row.FormStyle
	}
	return ""
}

// Version is never zero, and differs when the values do.
func (d ProfileDefaults) Version() uint64 {
	d.SchemeForms = false // callers neither give nor see it
	sum := fnv.New64a()
	_ = json.NewEncoder(sum).Encode(d) // strings and numbers
	return sum.Sum64() | 1
}

// ValidateDefaults records what is wrong with d, by the names of the wire.
func ValidateDefaults(d ProfileDefaults, prefix string, v *Violations) {
	p := path(prefix)
	CheckSigningScheme(d.Signing, prefix, v)
	d.Routing.Validate(p.of("routing"), v)
	if d.DisableAfterDays < 0 || d.DisableAfterDays > MaxDisableAfterDays {
		v.Add(p.of("disableAfterDays"), "must be between 1 and %d, or 0 to never disable failing endpoints", MaxDisableAfterDays)
	}
	if d.Retry != nil {
		validateRetry(*d.Retry, p.of("retry"), v)
	}
	v.check(p.of("userAgent"), checkUserAgent(d.UserAgent))
	v.check(p.of("headerPrefix"), cmp.Or(checkHeaderPrefix(d.HeaderPrefix), checkPrefixBeside(d.HeaderPrefix, d.Signing)))
}

// fill gives the fields of p that are not set the values of d.
func (d ProfileDefaults) fill(p *Profile) {
	p.Signature.Scheme = cmp.Or(p.Signature.Scheme, d.Signing.Scheme)
	if cmp.Or(p.Signature.Scheme, scheme.Standard) == cmp.Or(d.Signing.Scheme, scheme.Standard) { // the header belongs to its scheme
		p.Signature.Header = cmp.Or(p.Signature.Header, d.Signing.Header)
	}
	p.Retry = cmp.Or(p.Retry, d.Retry)
	p.UserAgent = cmp.Or(p.UserAgent, d.UserAgent)
	p.HeaderPrefix = cmp.Or(p.HeaderPrefix, d.HeaderPrefix)
}

// SigningOwner is a as the owner of its secret, which signs the deliveries that have no profile.
// They get the default scheme, if that can use the secret.
func (d ProfileDefaults) SigningOwner(a Account) SigningOwner {
	o := a.SigningOwner()
	var unfit Violations
	a.SigningSecret.CheckFit(d.Signing, "", &unfit)
	if unfit.Empty() {
		o.Signature = d.Signing
	}
	return o
}

// Explicit is Effective with the built-in values spelled out where the platform can have defaults.
// A profile that is created with these fields behaves like p, whatever the defaults are.
func (p Profile) Explicit() Profile {
	p = p.Effective()
	ProfileDefaults{Retry: &Retry{Policy: RetryInfobip}, UserAgent: DefaultUserAgent, HeaderPrefix: DefaultHeaderPrefix}.fill(&p)
	if row, ok := p.Signature.Row(); ok {
		p.Signature = SigningScheme{Scheme: row.Name, Header: row.Header()}
	}
	return p
}
