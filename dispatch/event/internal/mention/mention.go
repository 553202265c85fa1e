// Package mention finds a complete phone number or email address anywhere in a text, whatever
// its notation and encoding, and tells it from a longer one that begins or ends the same.
package mention

import (
	"bytes"
	"encoding/hex"
	"html"
	"strings"
	"unicode"
	"unicode/utf8"
)

// maxEncodings is how many layers of escapes are undone, as for a URL in a form in JSON.
const maxEncodings = 3

// Term is a number or an address.
type Term interface {
	in(text []byte) bool
}

// Parse reads a number or an address, also behind a scheme such as tel:. It returns nil if
// typed is neither.
func Parse(typed string) Term {
	if scheme, rest, ok := strings.Cut(typed, ":"); ok && !strings.ContainsFunc(scheme, func(r rune) bool { return !unicode.IsLetter(r) }) {
		typed = rest
	}
	if strings.Contains(typed, "@") {
		return parseAddress(typed)
	}
	return parseNumber(typed)
}

// In reports whether text has the term, as it is or encoded. A nil Term is in no text.
func In(text []byte, t Term) bool {
	if t == nil {
		return false
	}
	// Every layer is looked at, because a percent sign or a backslash may be no escape.
	for layer := 0; !t.in(text); layer++ {
		next := decode(text)
		if layer == maxEncodings || bytes.Equal(next, text) {
			return false
		}
		text = next
	}
	return true
}

// decode undoes one layer of the escapes of JSON, URLs and HTML.
func decode(text []byte) []byte {
	if bytes.IndexByte(text, '\\') >= 0 {
		text = Unescape(text)
	}
	if bytes.IndexByte(text, '%') >= 0 {
		text = unpercent(text)
	}
	if bytes.IndexByte(text, '&') >= 0 && bytes.IndexByte(text, ';') >= 0 {
		text = []byte(html.UnescapeString(string(text)))
	}
	return text
}

// Unescape returns a copy of text without the escapes of JSON. Control characters become line
// breaks, and surrogates U+FFFD.
func Unescape(text []byte) []byte {
	out := make([]byte, 0, len(text))
	for {
		i := bytes.IndexByte(text, '\\')
		if i < 0 || i+1 == len(text) {
			return append(out, text...)
		}
		c := text[i+1]
		out, text = append(out, text[:i]...), text[i+2:]
		var code [2]byte
		switch {
		case c == 'u' && unhex(code[:], text):
			out, text = utf8.AppendRune(out, rune(code[0])<<8|rune(code[1])), text[4:]
		case strings.IndexByte("bfnrt", c) >= 0:
			out = append(out, '\n')
		default:
			out = append(out, c)
		}
	}
}

// unhex fills dst from the hexadecimal digits that text begins with.
func unhex(dst, text []byte) bool {
	if len(text) < 2*len(dst) {
		return false
	}
	_, err := hex.Decode(dst, text[:2*len(dst)])
	return err == nil
}

// unpercent undoes URL encoding. A plus sign is a space only in a word that has an escape, so
// that jo+ann@example.com stays one address.
func unpercent(text []byte) []byte {
	out := make([]byte, 0, len(text))
	for len(text) > 0 {
		end := bytes.IndexAny(text, " \n\"&?") + 1
		if end == 0 {
			end = len(text)
		}
		word := text[:end]
		if text = text[end:]; bytes.IndexByte(word, '%') < 0 {
			out = append(out, word...)
			continue
		}
		form := bytes.IndexByte(word, '@') < 0
		for i := 0; i < len(word); i++ {
			c := [1]byte{word[i]}
			if c[0] == '%' && unhex(c[:], word[i+1:]) {
				i += 2
			} else if c[0] == '+' && form {
				c[0] = ' '
			}
			out = append(out, c[0])
		}
	}
	return out
}
