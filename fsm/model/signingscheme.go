package model

import (
	"slices"
	"strings"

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
