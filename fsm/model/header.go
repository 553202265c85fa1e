package model

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"unicode/utf8"
)

// maxQuotedName is how many bytes of a header's name an error repeats.
const maxQuotedName = 64

// headerUse says why a header cannot be configured.
type headerUse uint8

const (
	// setHere: HTTP or belfry sets it. Every build refuses it, Apply too.
	setHere headerUse = iota + 1
	// neverSent: it is for proxies and connections. Release 0.1 stored it,
	// so Apply goes on taking it: a log must give the same state in every build.
	neverSent
	// setByDelivery: belfry sets it in place of a profile's; a security setting may
	// have it. Stored like neverSent.
	setByDelivery
)

// SignatureHeader is the header of the HMAC signature where neither the node nor
// a security setting names another.
const SignatureHeader = "X-Ib-Hmac-Signature"

// headerUses is the one table of header names, in lower case: what the API
// accepts by it the sender sends. What is hop by hop (RFC 9110, section 7.6.1)
// could make one request two.
var headerUses = map[string]headerUse{
	"connection": setHere, "content-length": setHere, "content-type": setHere, "host": setHere, "keep-alive": setHere, "proxy-connection": setHere,
	"te": setHere, "trailer": setHere, "transfer-encoding": setHere, "upgrade": setHere,
	"webhook-id": setHere, "webhook-timestamp": setHere, "webhook-signature": setHere,
	"expect": neverSent, "proxy-authenticate": neverSent, "proxy-authorization": neverSent,
	"belfry-attempt": setByDelivery, "belfry-channel": setByDelivery, "belfry-event": setByDelivery,
	strings.ToLower(SignatureHeader): setByDelivery,
}

// ReservedHeader reports whether a header of this name is never sent as somebody
// configured it.
func ReservedHeader(name string) bool {
	lower := append(make([]byte, 0, 64), name...) // on the stack: every attempt asks for each header
	for i, c := range lower {
		if 'A' <= c && c <= 'Z' {
			lower[i] += 'a' - 'A'
		}
	}
	use := headerUses[string(lower)]
	return use == setHere || use == neverSent
}

// ValidHeader reports whether HTTP can carry a header (RFC 9110, section 5).
func ValidHeader(name, value string) bool {
	return isToken(name) && !strings.ContainsFunc(value, notInHeader)
}

func isToken(name string) bool {
	for i := range len(name) {
		if !tokenByte(name[i]) {
			return false
		}
	}
	return name != ""
}

// tokenByte follows RFC 9110, section 5.6.2.
func tokenByte(c byte) bool {
	return 'a' <= c && c <= 'z' || 'A' <= c && c <= 'Z' || '0' <= c && c <= '9' || strings.IndexByte("!#$%&'*+-.^_`|~", c) >= 0
}

func notInHeader(r rune) bool { return r < ' ' && r != '\t' || r == 0x7f }

// HeaderValue is value without the spaces and tabs around it, which are no part
// of it (RFC 9110, section 5.5) and which HTTP/2 forbids.
func HeaderValue(value string) string { return strings.Trim(value, " \t") }

// HeaderText is text for a header that everybody can read: HTTP has no encoding
// for characters beyond ASCII, so text with any has them and % percent-encoded as
// UTF-8. Other text stays as it is.
func HeaderText(text string) string {
	if !strings.ContainsFunc(text, func(r rune) bool { return r >= utf8.RuneSelf }) {
		return text
	}
	return PercentEncode(text, func(c byte) bool { return c >= utf8.RuneSelf || c == '%' })
}

// PercentEncode escapes the bytes of s that must names.
func PercentEncode(s string, must func(byte) bool) string {
	var b strings.Builder
	for i := range len(s) {
		if must(s[i]) {
			fmt.Fprintf(&b, "%%%02X", s[i])
		} else {
			b.WriteByte(s[i])
		}
	}
	return b.String()
}

// CheckNewHeaders records which headers of a profile would not be sent. Those in
// old, the headers it has, pass: a profile can be saved with what it was stored with.
func CheckNewHeaders(headers, old map[string]string, prefix string, v *Violations) {
	had := map[string]bool{}
	for name := range old {
		had[strings.ToLower(name)] = true
	}
	for _, name := range slices.Sorted(maps.Keys(headers)) {
		if had[strings.ToLower(name)] {
			continue
		}
		switch headerUses[strings.ToLower(name)] {
		case neverSent:
			v.Add(path(prefix).of("headers"), "%s: %q", msgNeverSent, name)
		case setByDelivery:
			v.Add(path(prefix).of("headers"), "this header is set automatically with every delivery and cannot be configured; use another name: %q", name)
		case setHere: // ValidateProfile says so
		}
	}
}

const (
	msgSetHere   = "this header is set automatically and cannot be configured"
	msgNeverSent = "this header is for proxies and connections, and is not sent to a webhook; use another name"
)

func checkHeaderName(name string) string {
	switch {
	case name == "" || len(name) > MaxHeaderName:
		return fmt.Sprintf("a header name must be between 1 and %d characters long", MaxHeaderName)
	case !isToken(name):
		return "a header name may contain only letters, digits and !#$%&'*+-.^_`|~"
	case headerUses[strings.ToLower(name)] == setHere:
		return msgSetHere
	}
	return ""
}

func checkHeaderValue(s string) string {
	if !utf8.ValidString(s) || utf8.RuneCountInString(s) > MaxHeaderValue {
		return fmt.Sprintf("must be at most %d characters long", MaxHeaderValue)
	}
	if strings.ContainsFunc(s, notInHeader) {
		return "must not contain line breaks or control characters"
	}
	return ""
}

// headers checks sorted names and the values that value knows.
func (v *Violations) headers(at string, names []string, value func(string) (string, bool)) {
	if len(names) > MaxHeaders {
		v.Add(at, "must contain at most %d headers", MaxHeaders)
		return
	}
	seen := map[string]bool{}
	for _, name := range names {
		// The path repeats the name only when it is well-formed.
		if msg := checkHeaderName(name); msg != "" {
			v.Add(at, "%s: %q", msg, Shorten(name, maxQuotedName))
			continue
		}
		folded := strings.ToLower(name)
		if seen[folded] {
			v.Add(at+"."+name, "must not be repeated: header names are case-insensitive")
		}
		seen[folded] = true
		if val, ok := value(name); ok {
			v.check(at+"."+name, checkHeaderValue(val))
		}
	}
}
