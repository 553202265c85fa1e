package model

import (
	"cmp"
	"maps"
	"mime"
	"slices"
	"strconv"
	"strings"

	"example.com/belfry/fsm/model/scheme"
)

// The envelopes of a profile. The empty value means EnvelopeResults.
const (
	// EnvelopeResults sends events that batch as elements of a "results" array.
	EnvelopeResults = "RESULTS"
	// EnvelopeNone sends every payload alone, as the whole body.
	EnvelopeNone = "NONE"
)

const (
	// ContentTypeForm sends a payload as the fields of a form. From feature level three on.
	ContentTypeForm = "application/x-www-form-urlencoded"
	// DefaultUserAgent stands for the node's own user agent, which has its version too.
	DefaultUserAgent = "belfry"
	// DefaultHeaderPrefix begins the names of the headers that describe a request.
	DefaultHeaderPrefix = "Belfry-"
	// NoHeaderPrefix is the prefix of a profile that omits those headers.
	NoHeaderPrefix = "NONE"
	// MaxHeaderPrefix is the longest prefix, in characters.
	MaxHeaderPrefix = 64
)

// prefixedHeaders are the headers that describe a request, without their prefix.
var prefixedHeaders = []string{"Attempt", "Channel", "Event", "Event-Id", "Format", "Test"}

func mediaType(contentType string) string {
	if contentType == "" || contentType == DefaultContentType {
		return DefaultContentType
	}
	t, _, err := mime.ParseMediaType(contentType)
	if err != nil {
		return ""
	}
	return t
}

// IsForm reports whether a content type is ContentTypeForm, with or without parameters.
func IsForm(contentType string) bool { return mediaType(contentType) == ContentTypeForm }

// SendsAlone reports whether every request of p has one event, also of a kind that batches.
func (p Profile) SendsAlone() bool {
	return p.Envelope == EnvelopeNone || len(p.ComputedHeaders) > 0 || IsForm(p.ContentType)
}

// schemeFormStyle returns the form style of a profile that sets none; p must have its defaults
// applied. The result is empty, which means scheme.FormBrackets, unless p sends forms and its signing
// scheme has a style. A profile with a transform keeps brackets: the transform was written for them,
// and may itself build the platform's format.
func (p Profile) schemeFormStyle() string {
	if !IsForm(p.ContentType) {
		return ""
	}
	row, _ := p.Signature.Row()
	if row.FormStyle != "" && (!p.SchemeForms || p.Transform != "") {
		return scheme.FormBrackets // spelled out, so that a copy of the profile has it too
	}
	return row.FormStyle
}

func checkFormStyle(s string) string {
	if styles := scheme.FormStyles(); s != "" && !slices.Contains(styles, s) {
		return "must be one of " + strings.Join(styles, ", ")
	}
	return ""
}

// hasPrefixedHeader reports whether a header that describes a request has this name under a prefix.
func hasPrefixedHeader(prefix, name string) bool {
	prefix = cmp.Or(prefix, DefaultHeaderPrefix)
	return prefix != NoHeaderPrefix && slices.ContainsFunc(prefixedHeaders, func(h string) bool { return strings.EqualFold(prefix+h, name) })
}

func checkEnvelope(s string) string {
	if s != "" && s != EnvelopeResults && s != EnvelopeNone {
		return "must be RESULTS or NONE"
	}
	return ""
}

func checkUserAgent(s string) string {
	switch {
	case len(s) > MaxTextLength:
		return "must be at most " + strconv.Itoa(MaxTextLength) + " characters long"
	case strings.ContainsFunc(s, func(r rune) bool { return r < ' ' || r > '~' }):
		return "must contain only printable ASCII characters"
	case s != HeaderValue(s):
		return "must not begin or end with a space"
	}
	return ""
}

// MsgEmptyPrefix rejects a header prefix that is given as "", which could mean none or the default.
const MsgEmptyPrefix = "must not be empty: use NONE to omit these headers, or null for the default"

func checkHeaderPrefix(s string) string {
	switch {
	case s == "" || s == NoHeaderPrefix:
		return ""
	case len(s) > MaxHeaderPrefix:
		return "must be at most " + strconv.Itoa(MaxHeaderPrefix) + " characters long"
	case !isToken(s) || s[0] == '-' || !strings.HasSuffix(s, "-"):
		return "must be the beginning of a header name and end with a dash, such as Acme-, or NONE to omit these headers"
	}
	return ""
}

// checkPrefixBeside keeps a prefix from naming the header of the signature.
func checkPrefixBeside(prefix string, s SigningScheme) string {
	if hasPrefixedHeader(prefix, s.Header) {
		return "gives another header the name " + s.Header + ", which is signing.header: change one of them"
	}
	return ""
}

// shape checks how the fields that shape a request fit together.
func (v *Violations) shape(p path, pr Profile) {
	switch media := mediaType(pr.ContentType); {
	case pr.Envelope == EnvelopeNone && media == "application/xml":
		v.Add(p.of("envelope"), "must not be NONE with application/xml, whose documents always have an envelope: use application/json")
	case pr.Envelope == EnvelopeResults && media == ContentTypeForm:
		v.Add(p.of("envelope"), "must not be RESULTS with %s, which has one payload in a request: use NONE, or leave it out", ContentTypeForm)
	}
	e, static := pr.Effective(), map[string]bool{}
	prefix := e.HeaderPrefix
	v.check(p.of("headerPrefix"), checkPrefixBeside(prefix, e.Signature))
	for _, name := range slices.Sorted(maps.Keys(pr.Headers)) {
		static[strings.ToLower(name)] = true
		// CheckNewHeaders has the rule of the default prefix, under which such headers were stored.
		if prefix != "" && prefix != DefaultHeaderPrefix && hasPrefixedHeader(prefix, name) {
			v.Add(p.of("headers"), "%s: %q", msgPrefixed, name)
		}
	}
	at, names := p.of("computedHeaders"), slices.Sorted(maps.Keys(pr.ComputedHeaders))
	v.headers(at, names, func(string) (string, bool) { return "", false })
	if len(names) > MaxHeaders {
		return
	}
	for _, name := range names {
		switch lower := strings.ToLower(name); {
		case checkHeaderName(name) != "": // reported above
		case headerUses[lower] == neverSent:
			v.Add(at, "%s: %q", msgNeverSent, name)
		case headerUses[lower] == setByDelivery, hasPrefixedHeader(prefix, name):
			v.Add(at, "%s: %q", msgPrefixed, name)
		case static[lower]:
			v.Add(at+"."+name, "is in headers too: remove one of them")
		case strings.TrimSpace(pr.ComputedHeaders[name]) == "":
			v.Add(at+"."+name, "must be a CEL expression, such as event.event")
		default:
			v.expression(at+"."+name, pr.ComputedHeaders[name])
		}
	}
}

const msgPrefixed = "this header is sent with every delivery and cannot be configured; use another name"

// SetsHeader reports whether the authentication setting puts a header of this name on webhook requests.
func (s *Security) SetsHeader(name string) bool {
	is := func(other string) bool { return strings.EqualFold(name, other) }
	switch s.Type {
	case CredentialsBasic, CredentialsOAuth:
		return is("Authorization")
	case CredentialsHMAC:
		return is(s.HeaderName)
	case CredentialsCustom:
		return slices.ContainsFunc(secretHeaders(*s, nil), is)
	}
	return false
}
