package mention

import (
	"bytes"
	"encoding/hex"
	"html"
	"strings"
	"unicode/utf16"
	"unicode/utf8"
)

// maxEncodings is how many layers of escapes are undone, as for a URL in a form in JSON.
const maxEncodings = 3

// decode undoes one layer of the escapes of JSON, URLs and HTML.
func decode(text []byte) []byte {
	text = unescape(text)
	if bytes.IndexByte(text, '%') >= 0 {
		text = unpercent(text)
	}
	if bytes.IndexByte(text, '&') >= 0 && bytes.IndexByte(text, ';') >= 0 {
		text = []byte(html.UnescapeString(string(text)))
	}
	return text
}

// unescape returns text without the escapes of JSON. Control characters become line breaks.
func unescape(text []byte) []byte {
	if bytes.IndexByte(text, '\\') < 0 {
		return text
	}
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
			r := rune(code[0])<<8 | rune(code[1])
			if text = text[4:]; utf16.IsSurrogate(r) && bytes.HasPrefix(text, []byte(`\u`)) && unhex(code[:], text[2:]) {
				if r = utf16.DecodeRune(r, rune(code[0])<<8|rune(code[1])); r != utf8.RuneError {
					text = text[6:]
				}
			}
			out = utf8.AppendRune(out, r)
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
		text = text[end:]
		if bytes.IndexByte(word, '%') < 0 {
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
