package model

import (
	"encoding/json"
	"maps"
	"slices"
	"strings"
)

// secretWords are in the names of headers whose values nobody is shown.
var secretWords = []string{"auth", "key", "token", "secret", "cookie", "passw", "credential", "signature", "session", "csrf", "xsrf"}

// SecretHeader reports whether a header of this name may carry a secret, so that
// its value is masked wherever people read it. A challenge is for everybody who
// asks, and says why credentials were refused.
func SecretHeader(name string) bool {
	switch name {
	case "Date", "Content-Length", "Content-Type", "Connection", "Server": // most responses have them
		return false
	}
	lower := strings.ToLower(name)
	return lower != "www-authenticate" && slices.ContainsFunc(secretWords, func(w string) bool { return strings.Contains(lower, w) })
}

// MsgMaskedHeader refuses SecretMask for a header that is not stored.
const MsgMaskedHeader = "is a masked value: a new header needs the real value, which is shown only with the scope " + string(ScopeSecurityReveal)

// SecretExpression reports whether the expression of a computed header may hold a secret: the
// header has a secret name, and the expression a quoted text.
func SecretExpression(name, source string) bool {
	return SecretHeader(name) && strings.ContainsAny(source, `'"`)
}

// Masked returns the profile with SecretMask for the values of its secret headers.
func (p Profile) Masked() Profile {
	p.Headers, p.ComputedHeaders = maps.Clone(p.Headers), maps.Clone(p.ComputedHeaders) // other readers may share them
	for _, name := range p.UnsealedHeaders() {
		p.Headers[name] = SecretMask
	}
	for name, source := range p.ComputedHeaders {
		if SecretExpression(name, source) {
			p.ComputedHeaders[name] = SecretMask
		}
	}
	return p
}

// MaskHeaders replaces by AuditMask the values of secret headers in the JSON object
// of a profile's headers. The text may have been cut anywhere.
func MaskHeaders(text string) string {
	var out strings.Builder
	for name, isName := "", true; ; isName = !isName {
		i := strings.IndexByte(text, '"')
		if i < 0 {
			out.WriteString(text)
			return out.String()
		}
		out.WriteString(text[:i])
		literal, rest, whole := cutString(text[i:])
		switch {
		case isName:
			name = ""
			if json.Unmarshal([]byte(literal), &name) != nil {
				name = literal // cut, or not what belfry writes
			}
			out.WriteString(literal)
		case !SecretHeader(name):
			out.WriteString(literal)
		case whole:
			out.WriteString(`"` + AuditMask + `"`)
		default:
			out.WriteString(`"` + AuditMask + "…")
		}
		text = rest
	}
}

// cutString takes the JSON string at the beginning of text. whole: it has an end.
func cutString(text string) (literal, rest string, whole bool) {
	for i := 1; i < len(text); i++ {
		switch text[i] {
		case '\\':
			i++
		case '"':
			return text[:i+1], text[i+1:], true
		}
	}
	return text, "", false
}
