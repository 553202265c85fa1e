package event

import (
	"bytes"
	"cmp"
	"slices"
	"strconv"
	"sync"
	"unicode/utf16"
	"unicode/utf8"
)

// canonical spells a JSON value in the one way that all its spellings have in
// common: members sorted by name, no white space, no escapes that are not needed,
// 1 for 1.0 and 1e0. It is close to RFC 8785, but keeps every digit of a number:
// two integers that a float64 cannot tell apart are two values. Members of the
// same name are all kept, in their order, because readers do not agree which of
// them counts. What is not valid JSON, or too deep, is returned as it is.
// The result is valid until the next call.
func (w *rewriter) canonical(raw []byte) []byte {
	check := scanner{b: raw}
	if check.skip(MaxJSONDepth+1) != scanOK {
		return raw
	}
	check.space()
	if check.i < len(raw) {
		return raw
	}
	w.scanner, w.out = scanner{b: raw}, slices.Grow(w.out[:0], len(raw)+8)
	w.value()
	w.b = nil
	return w.out
}

// rewriters keeps their buffers between events.
var rewriters = sync.Pool{New: func() any { return new(rewriter) }}

// rewriter walks a value that skip has checked.
type rewriter struct {
	scanner
	out     []byte
	members []span // of the objects around the current place
	text    []byte // the string that is unescaped, or the members that are sorted
}

// span is where out has a member: its name in quotes, the rest, and a comma.
type span struct{ from, name, to int }

func (w *rewriter) value() {
	w.space()
	start := w.i
	switch c := w.peek(); c {
	case '{':
		w.object()
	case '[':
		w.array()
	case '"':
		w.string()
	case 't', 'f', 'n':
		w.skip(1)
		w.out = append(w.out, w.b[start:w.i]...)
	default:
		w.number()
		w.out = appendNumber(w.out, w.b[start:w.i])
	}
}

func (w *rewriter) array() {
	w.i++
	w.out = append(w.out, '[')
	for w.space(); !w.take(']'); w.space() {
		w.value()
		w.space()
		if w.take(',') {
			w.out = append(w.out, ',')
		}
	}
	w.out = append(w.out, ']')
}

func (w *rewriter) object() {
	w.i++
	w.out = append(w.out, '{')
	start, first := len(w.out), len(w.members)
	for w.space(); !w.take('}'); w.space() {
		m := span{from: len(w.out)}
		w.string()
		m.name = len(w.out)
		w.space()
		w.i++ // the colon
		w.out = append(w.out, ':')
		w.value()
		w.out = append(w.out, ',')
		m.to = len(w.out)
		w.members = append(w.members, m)
		w.space()
		w.take(',')
	}
	w.sort(start, w.members[first:])
	if len(w.members) > first {
		w.out = w.out[:len(w.out)-1] // the last comma
	}
	w.members = w.members[:first]
	w.out = append(w.out, '}')
}

func (w *rewriter) sort(start int, members []span) {
	byName := func(a, b span) int { return bytes.Compare(w.out[a.from:a.name], w.out[b.from:b.name]) }
	if slices.IsSortedFunc(members, byName) {
		return
	}
	slices.SortStableFunc(members, byName)
	w.text = append(w.text[:0], w.out[start:]...)
	w.out = w.out[:start]
	for _, m := range members {
		w.out = append(w.out, w.text[m.from-start:m.to-start]...)
	}
}

// string spells a string anew. Half of a surrogate pair, which UTF-8 does not
// have, becomes the three bytes that it would be: no other text has them.
func (w *rewriter) string() {
	from := w.i
	w.checkedText()
	s := w.b[from+1 : w.i-1]
	if bytes.IndexByte(s, '\\') < 0 {
		w.out = append(w.out, w.b[from:w.i]...)
		return
	}
	w.text = unescape(w.text[:0], s)
	w.out = append(w.out, '"')
	for s = w.text; len(s) > 0; {
		n := plainRun(s)
		if w.out, s = append(w.out, s[:n]...), s[n:]; len(s) > 0 {
			w.char(s[0])
			s = s[1:]
		}
	}
	w.out = append(w.out, '"')
}

// shortEscapes are the characters that have an escape of two characters, and
// the second of these.
const shortEscapes = "\"\"\\\\\bb\ff\nn\rr\tt"

// char escapes a character that cannot stand for itself.
func (w *rewriter) char(c byte) {
	for i := 0; i < len(shortEscapes); i += 2 {
		if shortEscapes[i] == c {
			w.out = append(w.out, '\\', shortEscapes[i+1])
			return
		}
	}
	const hex = "0123456789abcdef"
	w.out = append(w.out, '\\', 'u', '0', '0', hex[c>>4], hex[c&15])
}

// unescape appends the text of a string that was checked, without its quotes.
func unescape(b, s []byte) []byte {
	for i := 0; i < len(s); i++ {
		if s[i] != '\\' {
			b = append(b, s[i])
			continue
		}
		i++
		if s[i] != 'u' {
			b = append(b, unescaped(s[i]))
			continue
		}
		r := unit(s[i+1:])
		i += 4
		if utf16.IsSurrogate(r) && i+6 < len(s) && s[i+1] == '\\' && s[i+2] == 'u' {
			if pair := utf16.DecodeRune(r, unit(s[i+3:])); pair != utf8.RuneError {
				r = pair
				i += 6
			}
		}
		if utf16.IsSurrogate(r) {
			b = append(b, 0xe0|byte(r>>12), 0x80|byte(r>>6&0x3f), 0x80|byte(r&0x3f)) //nolint:gosec // below 1<<16
			continue
		}
		b = utf8.AppendRune(b, r)
	}
	return b
}

// unescaped is the character of an escape of two characters.
func unescaped(c byte) byte {
	for i := 1; i < len(shortEscapes); i += 2 {
		if shortEscapes[i] == c {
			return shortEscapes[i-1]
		}
	}
	return c
}

// unit reads the four digits of an escape.
func unit(s []byte) (r rune) {
	for _, c := range s[:4] {
		r = r<<4 | rune(unhex(c))
	}
	return r
}

const (
	// maxExponentDigits bounds the exponents that are calculated with. No reader
	// takes a number with a longer one for anything but 0 or infinity.
	maxExponentDigits = 15
	// maxPlainZeros is how many zeros a number may get to be written without an
	// exponent.
	maxPlainZeros = 20
)

// appendNumber writes a number in the one way that all its spellings have: 100
// for 1e2 and 100.0, 0.5 for 5E-1, 0 for -0. No digit is lost.
func appendNumber(b, raw []byte) []byte {
	if last := raw[len(raw)-1]; last != '0' && !bytes.ContainsAny(raw, ".eE") { // most are written that way
		return append(b, raw...)
	}
	number, power := raw, []byte(nil)
	if i := bytes.IndexAny(raw, "eE"); i >= 0 {
		number, power = raw[:i], raw[i+1:]
	}
	negative := number[0] == '-'
	whole, fraction, _ := bytes.Cut(bytes.TrimPrefix(number, []byte{'-'}), []byte{'.'})
	digits := bytes.TrimLeft(slices.Concat(whole, fraction), "0")
	all := len(digits)
	digits = bytes.TrimRight(digits, "0")
	if len(digits) == 0 {
		return append(b, '0')
	}
	if negative {
		b = append(b, '-')
	}
	minus := len(power) > 0 && power[0] == '-'
	power = bytes.TrimLeft(bytes.TrimLeft(power, "+-"), "0")
	if len(power) > maxExponentDigits {
		// No other number has both a point and an exponent.
		b = append(append(b, cmp.Or(string(bytes.TrimLeft(whole, "0")), "0")...), '.')
		b = append(append(b, cmp.Or(string(bytes.TrimRight(fraction, "0")), "0")...), 'e')
		if minus {
			b = append(b, '-')
		}
		return append(b, power...)
	}
	exponent, _ := strconv.Atoi(cmp.Or(string(power), "0")) // digits only
	if minus {
		exponent = -exponent
	}
	exponent += all - len(digits) - len(fraction) // of the last digit
	point := len(digits) + exponent               // digits before the point
	switch {
	case exponent >= 0 && exponent <= maxPlainZeros:
		return append(append(b, digits...), bytes.Repeat([]byte{'0'}, exponent)...)
	case exponent < 0 && point > 0:
		return append(append(append(b, digits[:point]...), '.'), digits[point:]...)
	case exponent < 0 && point > -maxPlainZeros:
		return append(append(append(b, "0."...), bytes.Repeat([]byte{'0'}, -point)...), digits...)
	}
	return strconv.AppendInt(append(append(b, digits...), 'e'), int64(exponent), 10)
}
