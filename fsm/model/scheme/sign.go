package scheme

import (
	"crypto/hmac"
	"crypto/sha1" //nolint:gosec // the receivers of two schemes verify HMAC-SHA1
	"crypto/sha256"
	"encoding/base64"
	"encoding/hex"
	"errors"
	"fmt"
	"hash"
	"maps"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"time"
	"unicode/utf16"
)

// Tolerance is how far a signed timestamp may be from the receiver's clock.
const Tolerance = 5 * time.Minute

// ErrMismatch says that a signature is well formed and not that of the request under
// the given secret.
var ErrMismatch = errors.New("does not match the body: the secret is different, or the body was modified in transit")

var hashes = map[string]func() hash.Hash{sha1Name: sha1.New, sha256Name: sha256.New}

// Headers are those of a request; http.Header is one.
type Headers interface {
	Get(name string) string
	Set(name, value string)
}

// Message is what a scheme may sign or repeat of a request.
type Message struct {
	ID string
	// Timestamp is in seconds since 1970.
	Timestamp   string
	Event       string
	URL         string
	ContentType string
	Body        []byte
}

func (m *Message) isForm() bool {
	media, _, _ := strings.Cut(m.ContentType, ";")
	return strings.EqualFold(strings.TrimSpace(media), "application/x-www-form-urlencoded")
}

func (m *Message) bodyHash() string {
	sum := sha256.Sum256(m.Body)
	return hex.EncodeToString(sum[:])
}

// form is each name with each of its distinct values, in the order of JavaScript's sort.
func (m *Message) form() (out []byte) {
	if !m.isForm() {
		return nil
	}
	order := func(a, b string) int { return slices.Compare(utf16.Encode([]rune(a)), utf16.Encode([]rune(b))) }
	fields := map[string][]string{}
	for field := range strings.SplitSeq(string(m.Body), "&") {
		name, value, _ := strings.Cut(field, "=")
		name = unescape(name)
		fields[name] = append(fields[name], unescape(value))
	}
	for _, name := range slices.SortedFunc(maps.Keys(fields), order) {
		slices.SortFunc(fields[name], order)
		for _, value := range slices.Compact(fields[name]) {
			out = append(append(out, name...), value...)
		}
	}
	return out
}

// unescape keeps what it cannot decode, so that all of a body is signed.
func unescape(s string) string {
	if plain, err := url.QueryUnescape(s); err == nil {
		return plain
	}
	return s
}

// appendText appends a template with its parts filled in. It stops after {body}, so that a body
// is never copied, and returns what follows.
func (m *Message) appendText(b []byte, template string) (_ []byte, body bool, rest string) {
	for template != "" {
		var text, name string
		text, template, _ = strings.Cut(template, "{")
		name, template, _ = strings.Cut(template, "}")
		b = append(b, text...)
		switch name {
		case "":
		case "id":
			b = append(b, m.ID...)
		case "timestamp":
			b = append(b, m.Timestamp...)
		case "event":
			b = append(b, m.Event...)
		case "subject":
			subject, _, _ := strings.Cut(m.Event, ".")
			b = append(b, subject...)
		case "url":
			b = append(b, m.URL...)
		case "form":
			b = append(b, m.form()...)
		default:
			return b, true, template
		}
	}
	return b, false, ""
}

// usualText bytes hold most headers, and most of what is signed beside a body.
const usualText = 96

func (m *Message) text(template string) string {
	switch template {
	case "{id}":
		return m.ID
	case "{timestamp}":
		return m.Timestamp
	}
	b, body, rest := m.appendText(make([]byte, 0, usualText), template)
	if body {
		return string(b) + string(m.Body) + m.text(rest)
	}
	return string(b)
}

// appendSignature appends a signature with its prefix.
func (s Scheme) appendSignature(dst []byte, g *Signature, m *Message, key []byte) []byte {
	mac, b := hmac.New(hashes[g.Hash], key), make([]byte, 0, usualText)
	for template := s.Text; template != ""; {
		var body bool
		b, body, template = m.appendText(b[:0], template)
		mac.Write(b)
		if body {
			mac.Write(m.Body)
		}
	}
	dst = append(dst, g.Prefix...)
	if g.Encoding == inHex {
		return hex.AppendEncode(dst, mac.Sum(b[:0]))
	}
	return base64.StdEncoding.AppendEncode(dst, mac.Sum(b[:0]))
}

// SignsURL reports whether the URL of a request is needed to verify it.
func (s Scheme) SignsURL() bool { return strings.Contains(s.Text, "{url}") }

// Address returns the URL to which m must be sent, and which Sign must find in it. A
// scheme that signs the URL gets it as the receiver sees it, with the hash of the body.
func (s Scheme) Address(m Message) string {
	if !s.SignsURL() {
		return m.URL
	}
	u, err := url.Parse(m.URL)
	if err != nil {
		return m.URL
	}
	if s.BodyHash != "" && !m.isForm() {
		query := slices.DeleteFunc(strings.Split(u.RawQuery, "&"), func(p string) bool { return p == "" || strings.HasPrefix(p, s.BodyHash+"=") })
		u.RawQuery = strings.Join(append(query, s.BodyHash+"="+m.bodyHash()), "&")
	}
	return u.Scheme + "://" + u.Host + u.RequestURI()
}

// Sign sets the headers of the scheme, with a signature for each key if several fit,
// and else for the first.
func (s Scheme) Sign(h Headers, m Message, keys ...[]byte) {
	for _, f := range s.Headers {
		if f.Signed || h.Get(f.Name) == "" {
			h.Set(f.Name, m.text(f.Value))
		}
	}
	if len(keys) == 0 {
		return
	}
	if !s.Overlaps() {
		keys = keys[:1]
	}
	for _, g := range s.Signatures {
		value := append(make([]byte, 0, 2*usualText), m.text(s.Lead)...)
		for i, key := range keys {
			if i > 0 {
				value = append(value, s.Separator...)
			}
			value = s.appendSignature(value, &g, &m, key)
		}
		h.Set(g.Header, string(value))
	}
}

// Verify checks a request as a receiver does: one of its signatures must be that of
// key, and a signed timestamp within Tolerance of now. Of m it takes Body and URL, the
// one that was requested, and reads the rest from h.
func (s Scheme) Verify(h Headers, m Message, key []byte, now time.Time) error {
	g := s.Signatures[0]
	value := h.Get(g.Header)
	if value == "" {
		return fmt.Errorf("the %s header is missing", g.Header)
	}
	m.ContentType = h.Get("Content-Type")
	signed, timeFrom := map[string]string{}, g.Header
	for _, f := range s.Headers {
		if !f.Signed {
			continue
		}
		if signed[f.Value] = h.Get(f.Name); signed[f.Value] == "" {
			return fmt.Errorf("the %s header is missing", f.Name)
		}
		if f.Value == "{timestamp}" {
			timeFrom = f.Name
		}
	}
	m.ID, m.Timestamp = signed["{id}"], signed["{timestamp}"]
	if before, after, ok := strings.Cut(s.Lead, "{timestamp}"); ok {
		m.Timestamp, value, _ = strings.Cut(strings.TrimPrefix(value, before), after)
	}
	if strings.Contains(s.Text, "{timestamp}") {
		sec, err := strconv.ParseInt(m.Timestamp, 10, 64)
		if err != nil {
			return fmt.Errorf("the time in %s must be a number of seconds", timeFrom)
		}
		if d := now.Sub(time.Unix(sec, 0)); d < -Tolerance || d > Tolerance {
			return fmt.Errorf("the time in %s differs from this machine's clock by more than %s", timeFrom, Tolerance)
		}
	}
	if s.BodyHash != "" && !m.isForm() {
		if u, err := url.Parse(m.URL); err != nil || u.Query().Get(s.BodyHash) != m.bodyHash() {
			return fmt.Errorf("%s in the URL %w", s.BodyHash, ErrMismatch)
		}
	}
	got := []string{value}
	if s.Overlaps() {
		got = strings.Split(value, s.Separator)
	}
	want := s.appendSignature(nil, &g, &m, key)
	if !slices.ContainsFunc(got, func(sig string) bool { return hmac.Equal([]byte(sig), want) }) {
		return fmt.Errorf("%s %w", g.Header, ErrMismatch)
	}
	return nil
}
