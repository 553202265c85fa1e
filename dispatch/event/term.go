package event

import (
	"bytes"
	"slices"
	"strings"
	"unicode"
	"unicode/utf8"
)

// What of an event a search looks at.
const (
	// MaxSearchedValues is how many strings and numbers of a payload are searched,
	// from its beginning.
	MaxSearchedValues = 256
	// MaxSearchedBytes is the length of the longest one, as it is written there.
	MaxSearchedBytes = 512
)

const (
	// A phone number has between leastDigits and mostDigits: the 15 of E.164 behind
	// an international prefix. Its last leastDigits are the same however it is dialled.
	leastDigits = 7
	mostDigits  = 17
	// countryDigits is the length of the longest country code.
	countryDigits = 3
)

// Term is what somebody searches events for: one whole value, such as a message id,
// in any case, a phone number in any notation, or a URL with or without its scheme.
type Term struct {
	text   []byte
	digits []byte   // nil: it is no phone number
	urls   [][]byte // what text stands for if it is a URL without its scheme
}

// NewTerm reads what was typed or pasted.
func NewTerm(typed string) Term {
	text := []byte(strings.TrimSpace(typed))
	t := Term{text: text, digits: phoneDigits(nil, bytes.Map(plainPunctuation, text))}
	if host, _, _ := bytes.Cut(text, []byte("/")); bytes.ContainsAny(text, "./:") && !bytes.ContainsAny(host, "@ ") && !t.hasScheme() {
		t.urls = [][]byte{append([]byte("https://"), text...), append([]byte("http://"), text...)}
	}
	return t
}

func (t Term) hasScheme() bool {
	scheme, _, ok := bytes.Cut(t.text, []byte("://"))
	return ok && !bytes.ContainsAny(scheme, "./")
}

// MayBeURL reports whether the term can find the URL of a webhook.
func (t Term) MayBeURL() bool { return t.urls != nil || t.hasScheme() }

// FindsURL reports whether the term is a URL, with or without its scheme.
func (t Term) FindsURL(url string) bool { return t.MayBeURL() && t.findsText(url) }

// plainPunctuation undoes what address books and word processors do to phone numbers.
func plainPunctuation(r rune) rune {
	switch {
	case unicode.Is(unicode.Cf, r): // marks of the writing direction
		return -1
	case unicode.IsSpace(r), unicode.Is(unicode.Pd, r):
		return ' '
	}
	return r
}

// phoneDigits appends the digits of a phone number to an empty dst; nil: it is none.
func phoneDigits(dst, value []byte) []byte {
	for i := 0; i < len(value); i++ {
		switch c := value[i]; {
		case '0' <= c && c <= '9' && len(dst) < mostDigits:
			dst = append(dst, c)
		case c == '(' && bytes.HasPrefix(value[i:], []byte("(0)")): // as in +49 (0)155
			i += len("0)")
		case strings.IndexByte("+ -./()", c) < 0:
			return nil
		}
	}
	if len(dst) < leastDigits {
		return nil
	}
	return dst
}

// Hashes has the ValueHash of every value that the term finds.
func (t Term) Hashes() []uint32 {
	hashes := []uint32{t.Hash()}
	for _, url := range t.urls {
		hashes = append(hashes, ValueHash(url))
	}
	return hashes
}

// Hash is the ValueHash of every value that the term finds as it was typed.
func (t Term) Hash() uint32 {
	if t.digits != nil {
		return ValueHash(t.digits)
	}
	return ValueHash(t.text)
}

// ValueHash is what an index keeps of a value. It is stored, and must not change.
func ValueHash(value []byte) uint32 {
	var room [mostDigits]byte
	if digits := phoneDigits(room[:0], value); digits != nil {
		value = digits[len(digits)-leastDigits:]
	}
	const basis, prime = 2166136261, 16777619 // of FNV-1a
	hash := uint32(basis)
	for i := 0; i < len(value); {
		r, size := rune(value[i]), 1
		if r >= utf8.RuneSelf {
			r, size = utf8.DecodeRune(value[i:])
			r = unicode.ToLower(r)
		}
		hash = (hash ^ uint32(r|('a'-'A'))) * prime //nolint:gosec // runes are not negative
		i += size
	}
	return hash
}

func (t Term) finds(value []byte) bool {
	if slices.ContainsFunc(t.urls, func(url []byte) bool { return bytes.EqualFold(url, value) }) {
		return true
	}
	if t.digits == nil {
		return bytes.EqualFold(t.text, value)
	}
	var room [mostDigits]byte
	digits := phoneDigits(room[:0], value)
	if !bytes.HasSuffix(digits, t.digits[len(t.digits)-leastDigits:]) {
		return false
	}
	// What was typed may be any end of the number; the event may lack the country code.
	typed, has := bytes.TrimLeft(t.digits, "0"), bytes.TrimLeft(digits, "0")
	return bytes.HasSuffix(has, typed) || bytes.HasSuffix(typed, has) && len(typed)-len(has) <= countryDigits
}

func (t Term) findsText(value string) bool { return value != "" && t.finds([]byte(value)) }

// InEvent reports whether the term finds a member of e or a value of its payload.
func (t Term) InEvent(e *Event) bool {
	for value := range payload(e.Payload).values {
		if t.finds(value) {
			return true
		}
	}
	members := e.searched()
	return slices.ContainsFunc(members[:], t.findsText)
}

// InRecord is InEvent that also looks at ids and URLs of deliveries, and at webhook-ids.
func (t Term) InRecord(r *Record) bool {
	return t.InEvent(&r.Event) || slices.ContainsFunc(r.Deliveries, func(d Delivery) bool {
		return t.findsText(d.DeliveryID) || t.findsText(d.URL) ||
			slices.ContainsFunc(d.Attempts, func(a Attempt) bool { return t.findsText(a.WebhookID) })
	})
}

// ValueHashes runs over the ValueHash of everything that Term.InEvent looks at.
func (e *Event) ValueHashes(yield func(uint32) bool) {
	for _, member := range e.searched() {
		if member != "" && !yield(ValueHash([]byte(member))) {
			return
		}
	}
	for value := range payload(e.Payload).values {
		if !yield(ValueHash(value)) {
			return
		}
	}
}

// searched are the members that a search looks at.
func (e *Event) searched() [9]string {
	url := ""
	if e.Webhook != nil {
		url = e.Webhook.URL
	}
	_, own, _ := strings.Cut(e.ID, " ") // of a CloudEvent, see cloudID
	return [...]string{e.ID, strings.TrimSpace(own + e.CloudEventID), e.ApplicationID, e.EntityID, e.CallsConfigurationID, e.Resource, e.User, e.OrderingKey, url}
}

// payload is valid JSON.
type payload []byte

// values runs over the strings and numbers that are searched, at any depth.
func (p payload) values(yield func([]byte) bool) {
	s := scanner{b: p}
	for n := 0; s.i < len(p) && n < MaxSearchedValues; {
		from := s.i
		var value []byte
		switch c := p[from]; {
		case c == '"':
			if !s.checkedText() {
				return
			}
			value = p[from+1 : s.i-1]
		case c == '-' || '0' <= c && c <= '9':
			s.number()
			value = p[from:s.i]
		default:
			s.i++
			continue
		}
		if s.space(); s.take(':') || len(value) == 0 || len(value) > MaxSearchedBytes {
			continue
		}
		if bytes.IndexByte(value, '\\') >= 0 {
			value = []byte(unquote(p[from:s.i]))
		}
		if n++; !yield(value) {
			return
		}
	}
}

// checkedText is text for JSON that has been checked, and several times as fast.
func (s *scanner) checkedText() bool {
	for s.i++; ; {
		n := bytes.IndexByte(s.b[s.i:], '"')
		if n < 0 {
			return false
		}
		s.i += n + 1
		escaped := false
		for k := s.i - 2; s.b[k] == '\\'; k-- {
			escaped = !escaped
		}
		if !escaped {
			return true
		}
	}
}
