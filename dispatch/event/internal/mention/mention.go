// Package mention finds phone numbers, email addresses and ids in text, for erasures. [Parse] and
// [Value] make the terms, and an [Index] searches for them. It reads a text once, so the number
// of terms hardly matters. JSON, URL and HTML escapes are decoded.
//
// A phone number matches
//   - an unbroken run of exactly its digits, always;
//   - its digits in groups, with spaces, dashes, dots, slashes or parentheses between them, unless
//     they are a date, time, decimal number, IP address or part of a UUID, or an adjacent group
//     makes the number longer.
//
// A group is adjacent if it is one separator away. It does not extend the number if it belongs to
// something else: to another number of seven digits or more, to a word or path (9am, /17/), to a
// time, date or amount (10:30, 24/7), or, after ten digits or more, to the next word (2 calls).
// A leading + or 00, and a (0), make no difference.
//
// An email address matches case-insensitively, unless it is part of a longer address.
//
// A value matches exactly, but for white space and invisible characters ([AppendSpaced]): a whole
// text, a whole JSON string or number that is not a field name, or a whole path segment or query
// value of a URL.
package mention

import (
	"bytes"
	"strings"
	"unicode"
)

type kind int

const (
	number  kind = iota // its digits, without + or 00
	address             // folded
	value
	kinds
)

// Term is a phone number, an address or a value.
type Term struct {
	kind kind
	text string
}

// Parse reads a number or an address, also behind a scheme such as tel:. ok is false if typed is neither.
func Parse(typed string) (_ Term, ok bool) {
	if scheme, rest, ok := strings.Cut(typed, ":"); ok && !strings.ContainsFunc(scheme, func(r rune) bool { return !unicode.IsLetter(r) }) {
		typed = rest
	}
	if strings.Contains(typed, "@") {
		return parseAddress(typed)
	}
	return parseNumber(typed)
}

// Value returns the term for an id.
func Value(id string) Term { return Term{value, string(AppendSpaced(nil, []byte(id)))} }

// Index maps terms to their owners, which are numbers that the caller chooses, such as the positions of
// erasures. The zero Index is empty. After the last Add, it is safe for concurrent use.
type Index struct {
	owners  [kinds]map[string][]int
	domains map[string]bool // of the addresses
}

// Add adds the terms of an owner.
func (ix *Index) Add(owner int, terms []Term) {
	for _, t := range terms {
		if ix.owners[t.kind] == nil {
			ix.owners[t.kind] = map[string][]int{}
		}
		ix.owners[t.kind][t.text] = append(ix.owners[t.kind][t.text], owner)
		if t.kind == address {
			if ix.domains == nil {
				ix.domains = map[string]bool{}
			}
			ix.domains[t.text[strings.IndexByte(t.text, '@'):]] = true
		}
	}
}

// Find returns the owners of the terms that are in a JSON document, which may be nil, or in one
// of some texts. They are in no order, and may repeat.
func (ix *Index) Find(document []byte, texts ...string) (owners []int) {
	s := search{Index: ix}
	s.read(document, true)
	for _, text := range texts {
		s.read([]byte(text), false)
	}
	for t := range s.found {
		owners = append(owners, ix.owners[t.kind][t.text]...)
	}
	return owners
}

// search is the state of one call of Find.
type search struct {
	*Index
	found  map[Term]bool
	spaced []byte // a buffer for lookForValue
}

// wants reports whether text is a term that is yet to be found.
func (s *search) wants(k kind, text []byte) bool {
	return s.owners[k][string(text)] != nil && !s.found[Term{k, string(text)}]
}

// look records text as found if it is a term of kind k.
func (s *search) look(k kind, text []byte) {
	if !s.wants(k, text) {
		return
	}
	if s.found == nil {
		s.found = map[Term]bool{}
	}
	s.found[Term{k, string(text)}] = true
}

func (s *search) read(text []byte, isJSON bool) {
	if len(text) == 0 {
		return
	}
	switch {
	case s.owners[value] == nil:
	case isJSON:
		s.valuesOfJSON(text, 0)
	default:
		s.values(text, 0)
	}
	if s.owners[number] == nil && s.owners[address] == nil {
		return
	}
	if isJSON {
		text = unescape(text)
	}
	// Every layer is looked at, because a percent sign or a backslash may be no escape.
	for range maxEncodings + 1 {
		if s.owners[number] != nil {
			s.numbers(plain(text))
		}
		if s.owners[address] != nil {
			s.addresses(text)
		}
		next := decode(text)
		if bytes.Equal(next, text) {
			return
		}
		text = next
	}
}
