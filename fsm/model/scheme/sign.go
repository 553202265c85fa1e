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

var (
	hashes    = map[string]func() hash.Hash{sha1Name: sha1.New, sha256Name: sha256.New}
	encodings = map[string]func([]byte) string{inHex: hex.EncodeToString, inBase64: base64.StdEncoding.EncodeToString}
)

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

func (m *Message) part(name string) []byte {
	switch name {
	case "id":
		return []byte(m.ID)
	case "timestamp":
		return []byte(m.Timestamp)
	case "event":
		return []byte(m.Event)
	case "subject":
		subject, _, _ := strings.Cut(m.Event, ".")
		return []byte(subject)
	case "url":
		return []byte(m.URL)
	case "form":
		return m.form()
	}
	return m.Body
}

// expand passes the pieces of a template to write, so that a body is never copied.
func (m *Message) expand(template string, write func([]byte)) {
	for template != "" {
		var text, name string
		text, template, _ = strings.Cut(template, "{")
		name, template, _ = strings.Cut(template, "}")
		write([]byte(text))
		if name != "" {
			write(m.part(name))
		}
	}
}

func (m *Message) text(template string) string {
	var out []byte
	m.expand(template, func(b []byte) { out = append(out, b...) })
	return string(out)
}

func (s Scheme) signature(g Signature, m *Message, key []byte) string {
	mac := hmac.New(hashes[g.Hash], key)
	m.expand(s.Text, func(b []byte) { mac.Write(b) })
	return g.Prefix + encodings[g.Encoding](mac.Sum(nil))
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
		values := make([]string, 0, 4)
		for _, key := range keys {
			values = append(values, s.signature(g, &m, key))
		}
		h.Set(g.Header, m.text(s.Lead)+strings.Join(values, s.Separator))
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
	want := []byte(s.signature(g, &m, key))
	if !slices.ContainsFunc(got, func(sig string) bool { return hmac.Equal([]byte(sig), want) }) {
		return fmt.Errorf("%s %w", g.Header, ErrMismatch)
	}
	return nil
}
