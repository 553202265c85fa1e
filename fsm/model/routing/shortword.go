package routing

import (
	"bytes"
	"slices"
	"strings"
	"unicode"
	"unicode/utf8"
)

// ShortWord returns the first word of a message for people who type no space after it, or put an
// emoji around it: STOP for "Stop,thanks". It is empty if FirstWord already gives that word.
// Keywords are compared with both, because a keyword may itself have a comma or be an emoji.
func ShortWord(text []byte) string {
	// This is inlined, so the word stays on the caller's stack.
	return string(shortWord(text, make([]byte, 32)))
}

func shortWord(text, plain []byte) []byte {
	// The usual word is of ASCII letters and digits, with a space after it.
	if n := slices.IndexFunc(text, func(c byte) bool { return !alphanumeric(rune(c)) }); n < 0 || n > 0 && text[n] == ' ' {
		return nil
	}
	text = bytes.TrimLeftFunc(text, isPadding)
	word := bytes.TrimLeftFunc(text, func(r rune) bool { return isPadding(r) || isEmoji(r) })
	end := shortEnd(word)
	if len(word) == len(text) && !continues(word[end:]) {
		return nil
	}
	return firstWord(word[:end], plain)
}

// shortEnd returns the length of the short word that begins the text.
func shortEnd(text []byte) int {
	var last rune
	for i := 0; i < len(text); {
		r, size := utf8.DecodeRune(text[i:])
		if !alphanumeric(r) {
			next, _ := utf8.DecodeRune(text[i+size:])
			inNumber := unicode.IsDigit(last) && unicode.IsDigit(next) && strings.ContainsRune(".,:", r)
			if separates(r) && !inNumber || r == '-' && next == '-' {
				return i
			}
		}
		last = r
		i += size
	}
	return len(text)
}

// continues reports whether FirstWord takes some of the text that follows a short word.
func continues(rest []byte) bool {
	if end := bytes.IndexFunc(rest, endsWord); end >= 0 {
		rest = rest[:end]
	}
	return len(bytes.TrimLeftFunc(rest, isPadding)) > 0
}

// separates reports whether r ends a ShortWord. Signs that join, as in STOP-LOSS, I'm, N/A, Q&A and
// stop@example.com, do not.
func separates(r rune) bool {
	return endsWord(r) || isEmoji(r) || strings.ContainsRune(`.,:;!?¡¿…–—"“”«»<>*~`, r) || unicode.In(r, unicode.Ps, unicode.Pe)
}

// isEmoji reports whether r is an emoji, a part of one, or a similar symbol.
func isEmoji(r rune) bool {
	switch {
	case r < utf8.RuneSelf:
		return false
	case 0x1f000 <= r && r <= 0x1faff: // with skin tones, and emoji that are newer than Go's tables
		return true
	}
	// The list has the two presentation selectors, the keycap, and the emoji that are no symbols.
	return unicode.In(r, unicode.So, unicode.Sm) || strings.ContainsRune("\ufe0e\ufe0f\u20e3ℹ〰〽", r)
}
