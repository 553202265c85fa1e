package webhook

import (
	"bytes"
	"encoding/base64"
	"net/http"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	"example.com/belfry/fsm/model"
	"example.com/belfry/fsm/model/scheme"
)

// standard is the scheme whose headers every request has.
var standard = canonicalNames(scheme.All()[0])

// canonicalNames spells the headers of a scheme as net/http does, which would else do so for every request.
func canonicalNames(s scheme.Scheme) scheme.Scheme {
	s.Headers, s.Signatures = slices.Clone(s.Headers), slices.Clone(s.Signatures)
	for i, h := range s.Headers {
		s.Headers[i].Name = http.CanonicalHeaderKey(h.Name)
	}
	for i, g := range s.Signatures {
		s.Signatures[i].Header = http.CanonicalHeaderKey(g.Header)
	}
	return s
}

// keyPair is a key and the one that it has replaced, if any.
type keyPair struct{ key, previous []byte }

// at adds the keys that sign at a time to those that it is given. The previous one signs until then.
func (p keyPair) at(keys [][]byte, now, until time.Time) [][]byte {
	for i, key := range [...][]byte{p.key, p.previous} {
		if len(key) > 0 && (i == 0 || now.Before(until)) && !slices.ContainsFunc(keys, func(k []byte) bool { return bytes.Equal(k, key) }) {
			keys = append(keys, key)
		}
	}
	return keys
}

// Signing signs the requests to a destination. It is made once and shared by all of
// them, so that each costs no more than its signatures.
type Signing struct {
	scheme         scheme.Scheme
	keys, standard keyPair   // of the scheme, and of webhook-signature
	until          time.Time // the previous keys sign too until then
	reserved       []string  // the headers that only the scheme sets, beside those of Standard Webhooks
	forms          func() map[string]struct{}
}

// NewSigning makes a Signing of signing secrets; nil when they are none, or none that
// their scheme can use.
func NewSigning(s model.SigningSecrets) *Signing {
	row, known := s.Signature.Row()
	key, _ := row.Key.Of(s.Secret.Reveal())
	if !known || len(key) == 0 {
		return nil
	}
	previous, _ := row.Key.Of(s.Previous.Reveal())
	out := &Signing{
		scheme: row, keys: keyPair{key, previous}, until: s.PreviousUntil,
		standard: keyPair{row.StandardKeyOf(s.Secret.Reveal()), row.StandardKeyOf(s.Previous.Reveal())},
	}
	for _, name := range row.Reserved() {
		if !model.ReservedHeader(name) {
			out.reserved = append(out.reserved, http.CanonicalHeaderKey(name))
		}
	}
	out.forms = sync.OnceValue(func() map[string]struct{} {
		// The random bytes of a key are in no text; their base64 is.
		var shown []string
		for _, key := range [...][]byte{out.standard.key, out.standard.previous} {
			shown = append(shown, base64.StdEncoding.EncodeToString(key), base64.URLEncoding.EncodeToString(key))
		}
		if s.OwnSigning {
			shown = append(shown, s.Secret.Reveal(), s.Previous.Reveal())
		}
		return formsOf(shown)
	})
	return out
}

// sign sets the headers of Standard Webhooks and those of the scheme, and returns the URL to which
// m must be sent. keys sign webhook-signature before those of s, which may be nil.
func (s *Signing) sign(h http.Header, m scheme.Message, at time.Time, keys [][]byte) (url string) {
	m.Timestamp, m.Event = strconv.FormatInt(at.Unix(), 10), model.HeaderText(m.Event)
	if s != nil {
		keys = append(make([][]byte, 0, 4), keys...)               // on the stack
		if strings.EqualFold(s.scheme.Header(), headerSignature) { // one header has the signatures of both
			keys = s.keys.at(keys, at, s.until)
		} else if m.URL != "" || !s.scheme.SignsURL() {
			m.URL = s.scheme.Address(m)
			s.scheme.Sign(h, m, s.keys.at(nil, at, s.until)...)
		}
		keys = s.standard.at(keys, at, s.until)
	}
	standard.Sign(h, m, keys...)
	return m.URL
}

// MessageHeaders are those of Standard Webhooks and of the scheme for a request that somebody else
// sends. A nil Signing gives no signature, and a scheme that signs the URL none of its own.
func (s *Signing) MessageHeaders(m scheme.Message, at time.Time) map[string]string {
	h := http.Header{}
	m.URL = ""
	s.sign(h, m, at, nil)
	out := make(map[string]string, len(h))
	for name := range h {
		out[name] = h.Get(name)
	}
	return out
}

// sets reports whether a header, by its canonical name, is the scheme's alone.
func (s *Signing) sets(name string) bool { return s != nil && slices.Contains(s.reserved, name) }

// addSignatures completes h, which has all other headers, with the signatures, and returns where the
// request goes.
//
// INV webhook-always-signed: an HMAC setting adds its signatures to those of the signing secret.
func addSignatures(h http.Header, r *Request, to *target, at time.Time) (*target, *failure) {
	var keys [][]byte
	if a := r.Destination.Auth; a != nil && a.Type == model.CredentialsHMAC {
		var f *failure
		if keys, f = hmacKeys(a, at); f != nil {
			return nil, f
		}
	}
	s, m := r.Destination.Signing, scheme.Message{ID: r.WebhookID, Event: r.Event, ContentType: h.Get("Content-Type"), Body: r.Body}
	if s != nil {
		for _, name := range s.reserved {
			if h[name] != nil {
				return nil, failed(ClassAuth, "the header %s is needed for the signature, but is also configured otherwise; nothing was sent", name)
			}
		}
		// A header prefix such as X-GitHub- must not take the place of the scheme's own headers.
		for name := range r.Headers {
			if slices.ContainsFunc(s.scheme.Headers, func(f scheme.Header) bool { return strings.EqualFold(f.Name, name) }) {
				h.Del(name)
			}
		}
	}
	if s == nil || !s.scheme.SignsURL() {
		s.sign(h, m, at, keys)
		return to, nil
	}
	m.URL = to.String()
	_, query, _ := strings.Cut(s.sign(h, m, at, keys), "?")
	if query == to.RawQuery {
		return to, nil
	}
	// The target is shared, and only its query differs: the guard has nothing new to judge.
	post := to.post.Clone(to.post.Context())
	post.URL.RawQuery = query
	return &target{URL: post.URL, origin: to.origin, post: post}, nil
}
