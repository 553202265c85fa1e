package mention

import (
	"bytes"
	"net/url"
	"slices"
	"strings"
	"unicode"
	"unicode/utf8"
)

// Spacing returns a space for white space, -1 for an invisible character, and otherwise r.
// Searches and erasures share it. Indexes have hashes that depend on it, so it must not change.
func Spacing(r rune) rune {
	switch {
	case ' ' < r && r <= '~':
	case unicode.IsSpace(r), unicode.IsControl(r):
		return ' '
	case unicode.In(r, unicode.Cf, unicode.Variation_Selector):
		return -1
	}
	return r
}

// AppendSpaced appends a text to an empty dst without invisible characters and white space at its
// ends, and with one space for any other white space.
func AppendSpaced(dst, text []byte) []byte {
	spaced := false
	for len(text) > 0 {
		r, size := utf8.DecodeRune(text)
		switch r = Spacing(r); {
		case r == ' ':
			spaced = len(dst) > 0
		case r < 0:
		case spaced:
			dst, spaced = append(append(dst, ' '), text[:size]...), false
		default:
			dst = append(dst, text[:size]...)
		}
		text = text[size:]
	}
	return dst
}

func (s *search) lookForValue(text []byte) {
	if slices.ContainsFunc(text, func(c byte) bool { return c <= ' ' || c > '~' }) {
		s.spaced = AppendSpaced(s.spaced[:0], text)
		text = s.spaced
	}
	s.look(value, text)
}

// values looks up a text as a whole, and its parts if it is JSON or contains URLs. depth is the number of
// JSON documents and URLs that enclose the text.
func (s *search) values(text []byte, depth int) {
	s.lookForValue(text)
	trimmed := bytes.TrimSpace(text)
	if depth > maxEncodings || len(trimmed) == 0 {
		return
	}
	// A response may be cut off, and a text may only begin like JSON, so it is read both ways.
	if strings.IndexByte(`{["`, trimmed[0]) >= 0 {
		s.valuesOfJSON(trimmed, depth+1)
	}
	if bytes.IndexByte(text, '/') < 0 && bytes.IndexByte(text, '=') < 0 {
		return
	}
	for word := range bytes.FieldsFuncSeq(text, func(r rune) bool { return r <= ' ' || strings.ContainsRune(`"<>?#`, r) }) {
		for part := range bytes.SplitSeq(word, []byte("&")) {
			if _, v, ok := bytes.Cut(part, []byte("=")); ok {
				s.segment(v, depth+1)
				s.path(v, depth+1)
			}
		}
		s.path(word, depth+1)
	}
}

func (s *search) valuesOfJSON(text []byte, depth int) {
	for i := 0; i < len(text); i++ {
		from := i
		switch c := text[i]; {
		case c == '"':
			for i++; i < len(text) && text[i] != '"'; i++ {
				if text[i] == '\\' {
					i++
				}
			}
			if i >= len(text) {
				return
			}
			if at(bytes.TrimLeft(text[i+1:], " \t\r\n"), 0) != ':' {
				s.values(unescape(text[from+1:i]), depth)
			}
		case c == '-' || isDigit(c):
			for isDigit(at(text, i+1)) || strings.IndexByte(".eE+-", at(text, i+1)) >= 0 {
				i++
			}
			s.look(value, text[from:i+1])
		}
	}
}

// path looks up the path segments of a word that contains a slash.
func (s *search) path(word []byte, depth int) {
	if _, rest, ok := bytes.Cut(word, []byte("://")); ok { // the host is no segment
		_, word, _ = bytes.Cut(rest, []byte("/"))
	} else if bytes.IndexByte(word, '/') < 0 {
		return
	}
	for segment := range bytes.SplitSeq(word, []byte("/")) {
		s.segment(segment, depth)
	}
}

// segment looks up a path segment or query value, reading a plus sign both as itself and as a space.
func (s *search) segment(text []byte, depth int) {
	s.lookInSentence(text)
	if !bytes.ContainsAny(text, "%+") {
		return
	}
	if spaced, err := url.QueryUnescape(string(text)); err == nil {
		literal, _ := url.PathUnescape(string(text))
		s.lookInSentence([]byte(literal))
		s.lookInSentence([]byte(spaced))
		s.values([]byte(spaced), depth)
	}
}

// lookInSentence looks up the end of a URL, with and without the punctuation that may follow it in a
// sentence.
func (s *search) lookInSentence(text []byte) {
	s.lookForValue(text)
	if bare := bytes.TrimRight(text, ".,;:!)]'"); len(bare) < len(text) {
		s.lookForValue(bare)
	}
}
