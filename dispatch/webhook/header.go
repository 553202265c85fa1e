package webhook

import (
	"cmp"
	"encoding/base64"
	"net/http"
	"strings"

	"example.com/belfry/dispatch/event"
	"example.com/belfry/fsm/model"
)

// DefaultHMACHeader and DefaultHMACEncoding are used where neither the node
// nor the security setting names others.
const (
	DefaultHMACHeader   = model.SignatureHeader
	DefaultHMACEncoding = encodingHex
)

// headerHub is sent with the same value as DefaultHMACHeader, for receivers that were written for
// Infobip's messaging.
const headerHub = "X-Hub-Signature"

// The headers of Standard Webhooks 1.0.0.
const (
	headerID        = "Webhook-Id"
	headerTimestamp = "Webhook-Timestamp"
	headerSignature = "Webhook-Signature"
)

// header puts the headers of an attempt together, but for those of addSignatures.
// bearer is the access token of an OAUTH setting.
//
// INV webhook-complete-or-unsent: what a setting asks for is in the result, or there is a
// failure and nothing is sent.
func (s *Sender) header(r *Request, bearer model.Secret) (http.Header, *failure) {
	d := r.Destination
	signature := s.signatureHeader(d.Auth)
	n := len(d.Headers) + len(r.Computed) + len(r.Headers) + 2
	h, ok := s.headers.Get().(http.Header)
	if !ok {
		h = make(http.Header, n+4)
	}
	values := make([]string, n)
	set := func(canonical, value string) { // one allocation for all values
		values[0] = value
		h[canonical], values = values[:1:1], values[1:]
	}
	for i, source := range []map[string]string{d.Headers, r.Computed, r.Headers} {
		for name, value := range source {
			canonical := http.CanonicalHeaderKey(name)
			if !model.ValidHeader(name, value) {
				return nil, failed(ClassTemporary, "a configured header has an invalid name or value")
			}
			if i == 2 { // about the event: ids and names in any language
				value = model.HeaderText(value)
			}
			// Nobody else may look as if he had signed.
			if !model.ReservedHeader(canonical) && canonical != signature && canonical != s.hmacHeader {
				set(canonical, model.HeaderValue(value))
			}
		}
	}
	if r.Trace.Parent != "" && h.Get(event.TraceParent) == "" {
		h.Set(event.TraceParent, r.Trace.Parent)
		if r.Trace.State != "" {
			h.Set(event.TraceState, r.Trace.State)
		}
	}
	if h.Get("User-Agent") == "" {
		set("User-Agent", s.userAgent(d))
	}
	contentType := cmp.Or(d.ContentType, model.DefaultContentType)
	if !model.ValidHeader("Content-Type", contentType) || !model.ValidHeader(headerID, r.WebhookID) {
		return nil, failed(ClassTemporary, "the content type or the webhook-id is not a valid header value")
	}
	set("Content-Type", contentType)
	if d.Auth == nil {
		return h, nil
	}
	if f := s.authenticate(h, r, bearer, signature); f != nil {
		return nil, f
	}
	return h, nil
}

func (s *Sender) userAgent(d *Destination) string {
	if d.UserAgent == "" || d.UserAgent == model.DefaultUserAgent {
		return s.opts.UserAgent
	}
	return d.UserAgent
}

// signatureHeader is the header of the HMAC signature.
func (s *Sender) signatureHeader(a *Auth) string {
	if a != nil && a.Type == model.CredentialsHMAC && a.HeaderName != "" {
		return http.CanonicalHeaderKey(a.HeaderName)
	}
	return s.hmacHeader
}

// authenticate adds what the security setting asks for.
func (s *Sender) authenticate(h http.Header, r *Request, bearer model.Secret, signature string) *failure {
	a := r.Destination.Auth
	switch a.Type {
	case model.CredentialsBasic:
		if a.Username == "" || a.Password.IsZero() {
			return failed(ClassAuth, "the authentication settings have no username or password")
		}
		if strings.Contains(a.Username, ":") {
			return failed(ClassAuth, "a username for Basic authentication must not contain a colon")
		}
		h.Set("Authorization", "Basic "+base64.StdEncoding.EncodeToString([]byte(a.Username+":"+a.Password.Reveal())))
	case model.CredentialsHMAC:
		return s.sign(h, r, signature)
	case model.CredentialsOAuth:
		if bearer.IsZero() {
			return failed(ClassAuth, "there is no access token")
		}
		h.Set("Authorization", "Bearer "+bearer.Reveal())
	case model.CredentialsCustom:
		if len(a.Headers) == 0 {
			return failed(ClassAuth, "the authentication settings have no headers")
		}
		for name, value := range a.Headers {
			if value.IsZero() || !model.ValidHeader(name, value.Reveal()) || model.ReservedHeader(name) {
				return failed(ClassAuth, "a header in the authentication settings is empty or invalid")
			}
			h.Set(name, model.HeaderValue(value.Reveal()))
		}
	default:
		return failed(ClassAuth, "this version does not support the type of the authentication settings")
	}
	return nil
}

func (s *Sender) sign(h http.Header, r *Request, name string) *failure {
	a := r.Destination.Auth
	if a.SecretKey.IsZero() {
		return failed(ClassAuth, "the authentication settings have no secret key")
	}
	value, f := bodySignature(a.Algorithm, cmp.Or(a.Encoding, s.opts.HMACEncoding), a.SecretKey, r.Body)
	if f != nil {
		return f
	}
	if !model.ValidHeader(name, value) || model.ReservedHeader(name) {
		return failed(ClassAuth, "the name of the HMAC signature header is invalid")
	}
	h.Set(name, value)
	if a.HeaderName == "" && s.opts.HMACHeader == "" && h[headerHub] == nil && !r.Destination.claims(headerHub) {
		h[headerHub] = h[name]
	}
	return nil
}

// claims reports whether the signing scheme or a computed header uses this header name, even if the
// current event gives it no value.
func (d *Destination) claims(canonical string) bool {
	for name := range d.Computed {
		if strings.EqualFold(name, canonical) {
			return true
		}
	}
	return d.Signing.sets(canonical)
}
