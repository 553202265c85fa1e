package webhook

import (
	"net/http"
	"slices"
	"strings"
	"sync/atomic"
	"unicode/utf8"

	"example.com/belfry/dispatch/event"
	"example.com/belfry/fsm/model"
)

// showHeaders puts into res what went out and what came back. sent are the
// headers of r as they were made; got may be nil.
//
// INV webhook-credential-headers-hidden: credentials are not in a result: not those of the security
// setting, and not what stands in a header that is named like a secret.
func (s *Sender) showHeaders(res *Result, r *Request, sent, got http.Header, m *masker) {
	var cut [2]bool
	m.dates = &s.dates
	res.RequestHeaders, cut[0] = shown(sent, func(name, value string) string {
		if name == headerHub && value == sent.Get(DefaultHMACHeader) { // a profile's own value is a secret
			name = DefaultHMACHeader
		}
		return s.shownRequest(r, name, value, m)
	})
	res.ResponseHeaders, cut[1] = shown(got, m.header)
	res.HeadersCut = cut[0] || cut[1]
}

// shownRequest is the value of a header of a request as people may see it.
func (s *Sender) shownRequest(r *Request, name, value string, m *masker) string {
	a := r.Destination.Auth
	_, ours := r.Headers[name]
	switch {
	case name == "Authorization":
		scheme, _, _ := strings.Cut(value, " ")
		if scheme == "Basic" || scheme == "Bearer" {
			return scheme + " " + masked
		}
		return masked
	case a != nil && a.Type == model.CredentialsCustom && ofSetting(a, name):
		return masked
	case ours, name == "User-Agent" && value == s.userAgent(r.Destination), model.ReservedHeader(name), name == s.signatureHeader(a), m.signing.sets(name): // made here, and no secret
		return value
	}
	return m.header(name, value)
}

// header is the value of somebody else's header as people may see it.
func (m *masker) header(name, value string) string {
	switch {
	case model.SecretHeader(name):
		return masked
	case m.harmless(name, value):
		return value
	}
	return m.text(value)
}

// ofSetting reports whether the setting has a header of this name.
func ofSetting(a *Auth, canonical string) bool {
	for name := range a.Headers {
		if http.CanonicalHeaderKey(name) == canonical {
			return true
		}
	}
	return false
}

// shown lists headers by name, as many as fit: what does not is left out as a
// whole, and cut says so.
func shown(h http.Header, show func(name, value string) string) (out []event.HeaderField, cut bool) {
	left := event.MaxHeaderBytes
	names := make([]string, 0, 16)
	for name := range h {
		names = append(names, name)
	}
	slices.Sort(names)
	out = slices.Grow(out, min(len(h), event.MaxHeaders))
	for _, name := range names {
		for _, value := range h[name] {
			if len(out) == event.MaxHeaders || len(name)+len(value) > left {
				cut = true
				continue
			}
			f := event.HeaderField{Name: validText(name), Value: validText(show(name, value))}
			if n := len(f.Name) + len(f.Value); n <= left { // longer than it was, where bytes were replaced
				left -= n
				out = append(out, f)
			} else {
				cut = true
			}
		}
	}
	return out, cut
}

func validText(s string) string {
	if utf8.ValidString(s) { // several times as fast
		return s
	}
	return strings.ToValidUTF8(s, "\uFFFD")
}

// commonValues stand in answers that show nothing of what they were sent.
var commonValues = map[string]bool{
	"application/json": true, "application/json; charset=utf-8": true, "text/plain": true, "text/plain; charset=utf-8": true, "text/html; charset=utf-8": true,
	"keep-alive": true, "close": true, "nosniff": true, "chunked": true, "nginx": true, "cloudflare": true, "Accept-Encoding": true, "no-cache": true, "no-store": true,
	DefaultUserAgent: true,
}

// harmless reports whether a value certainly holds no secret, so that the
// notations of all secrets need not be made to look for them.
func (m *masker) harmless(name, value string) bool {
	if len(value) < minSecret {
		return true
	}
	common := commonValues[value]
	if !common && name == "Date" {
		common = m.dates.valid(value)
	}
	return common && !slices.ContainsFunc(m.secrets, func(s string) bool { return len(s) >= minSecret && strings.Contains(value, s) })
}

// dates caches the last valid Date header, which most responses within one second share.
type dates struct{ last atomic.Pointer[string] }

func (d *dates) valid(value string) bool {
	if last := d.last.Load(); last != nil && *last == value {
		return true
	}
	_, err := http.ParseTime(value)
	if err == nil {
		d.last.Store(new(strings.Clone(value)))
	}
	return err == nil
}
