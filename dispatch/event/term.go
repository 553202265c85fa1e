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
	// MaxSearchedBytes is the length of the longest one, with its escapes decoded.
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

// Term is what somebody searches events for: one whole value, such as a message id, whatever
// its case and white space, a phone number in any notation, or a URL with or without its scheme.
type Term struct {
	typed     string
	spellings [][]byte // the trimmed text, and its alternative forms
	folded    [][]byte // the folded form of each spelling
	digits    []byte   // nil: it is no phone number
	mayBeURL  bool
}

// NewTerm reads what was typed or pasted.
func NewTerm(typed string) Term {
	return Term{typed: typed, digits: phoneDigits(nil, appendFolded(nil, []byte(typed)))}.Or(typed)
}

// Or returns a term that also finds another spelling of its text.
func (t Term) Or(spelling string) Term {
	text := trimPasted(spelling)
	schemes := []string{""}
	if scheme, _, ok := strings.Cut(text, "://"); ok && !strings.ContainsAny(scheme, "./") {
		t.mayBeURL = true
	} else if host, _, _ := strings.Cut(text, "/"); strings.ContainsAny(text, "./:") && !strings.ContainsAny(host, "@ ") {
		t.mayBeURL, schemes = true, append(schemes, "https://", "http://")
	}
	for _, scheme := range schemes {
		whole := []byte(scheme + text)
		if folded := appendFolded(nil, whole); len(folded) > 0 {
			t.spellings, t.folded = append(slices.Clip(t.spellings), whole), append(slices.Clip(t.folded), folded)
		}
	}
	return t
}

// String returns the term without the white space and invisible characters at its ends.
func (t Term) String() string { return trimPasted(t.typed) }

// MayBeURL reports whether the term can find the URL of a webhook.
func (t Term) MayBeURL() bool { return t.mayBeURL }

// FindsURL reports whether the term is a URL, with or without its scheme.
func (t Term) FindsURL(url string) bool { return t.MayBeURL() && t.findsText(url) }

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

// Hashes returns the hashes to look up in an index. For every value that the term finds, they include one
// of its Event.ValueHashes.
func (t Term) Hashes() []uint32 {
	hashes := []uint32{t.Hash()}
	for i := range t.folded {
		hashes = append(hashes, ValueHash(t.folded[i]), ValueHash(t.spellings[i]))
	}
	slices.Sort(hashes)
	return slices.Compact(hashes)
}

// Hash is one of the Event.ValueHashes of every value that the term finds as it was typed.
func (t Term) Hash() uint32 { return ValueHash(appendFolded(nil, []byte(t.typed))) }

// ValueHash is what an index keeps of a value. It is stored, and must not change.
func ValueHash(value []byte) uint32 {
	hash, _ := hashValue(value)
	return hash
}

// hashValue returns the ValueHash of a value. plain reports whether the folded value is sure to have the
// same hash, as most do.
func hashValue(value []byte) (hash uint32, plain bool) {
	var room [mostDigits]byte
	if digits := phoneDigits(room[:0], value); digits != nil {
		value = digits[len(digits)-leastDigits:]
	}
	const basis, prime = 2166136261, 16777619 // of FNV-1a
	hash, plain = basis, true
	for i := 0; i < len(value); {
		r, size := rune(value[i]), 1
		switch {
		case ' ' < r && r <= '~':
		case r < utf8.RuneSelf:
			plain = plain && r == ' ' && i > 0 && i+1 < len(value) && value[i+1] != ' '
		default:
			r, size = utf8.DecodeRune(value[i:])
			if lower := plainLower(r); lower != 0 {
				r = lower
			} else {
				r, plain = unicode.ToLower(r), false
			}
		}
		hash = (hash ^ uint32(r|('a'-'A'))) * prime //nolint:gosec // runes are not negative
		i += size
	}
	return hash, plain
}

// yieldHashes yields the hash of a value as it is written, and the hash of its folded form if that
// differs.
func yieldHashes(value []byte, yield func(uint32) bool) bool {
	hash, plain := hashValue(value)
	if !plain {
		var room [MaxSearchedBytes]byte
		if folded := ValueHash(appendFolded(room[:0], value)); folded != hash && !yield(folded) {
			return false
		}
	}
	return yield(hash)
}

// mayFind rules out most values by their first byte, before they are folded.
func (t Term) mayFind(first byte) bool {
	lower := plainLower(rune(first))
	return first >= utf8.RuneSelf || lower == 0 || t.digits != nil && lower <= '9' ||
		slices.ContainsFunc(t.folded, func(text []byte) bool { return rune(text[0]) == lower })
}

func (t Term) finds(value []byte) bool {
	if !t.mayFind(value[0]) {
		return false
	}
	var folded [MaxSearchedBytes]byte
	value = appendFolded(folded[:0], value)
	for _, text := range t.folded {
		if bytes.Equal(text, value) {
			return true
		}
	}
	if t.digits == nil {
		return false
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

// ValueHashes runs over the ValueHash of everything that Term.InEvent looks at, as it is written
// and as it is compared.
func (e *Event) ValueHashes(yield func(uint32) bool) {
	for _, member := range e.searched() {
		if member != "" && !yieldHashes([]byte(member), yield) {
			return
		}
	}
	for value := range payload(e.Payload).values {
		if !yieldHashes(value, yield) {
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
		to := s.i
		s.space()
		if s.take(':') || len(value) > MaxSearchedBytes && !mayFitDecoded(value) {
			continue
		}
		if 0 < len(value) && len(value) <= MaxSearchedBytes { // only values that are short as written count
			n++
		}
		if bytes.IndexByte(value, '\\') >= 0 {
			value = []byte(unquote(p[from:to]))
		}
		if 0 < len(value) && len(value) <= MaxSearchedBytes && !yield(value) {
			return
		}
	}
}

// mayFitDecoded reports whether a long string has enough escapes to be within MaxSearchedBytes
// without them. Many encoders write six bytes for each letter that is not ASCII.
func mayFitDecoded(written []byte) bool {
	return len(written) <= len(`\u0000`)*MaxSearchedBytes &&
		len(written)-bytes.Count(written, []byte(`\`))-len("0000")*bytes.Count(written, []byte(`\u`)) <= MaxSearchedBytes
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
