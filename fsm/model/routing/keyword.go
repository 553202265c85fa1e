package routing

import (
	"slices"
	"strings"
	"unicode"
	"unicode/utf8"

	"golang.org/x/text/cases"
	"golang.org/x/text/unicode/norm"

	"example.com/belfry/fsm/model"
)

// InboundMessage is the event that keywords select, on any channel.
const InboundMessage = "INBOUND_MESSAGE"

// maxWordBytes is the longest word that is folded. It leaves each character of the longest keyword
// room for three combining marks.
const maxWordBytes = 4 * utf8.UTFMax * model.MaxKeywordLength

// FirstWord returns the first word of a message in the form of Keywords. It is empty if there is
// none, or if it is too long for a keyword.
func FirstWord(text []byte) string {
	// This is inlined, so a short word stays on the caller's stack.
	return string(firstWord(text, make([]byte, 32)))
}

func firstWord(text, plain []byte) []byte {
	// The usual word is short, of ASCII letters and digits, and needs only this pass.
	n := 0
	for ; n < min(len(text), len(plain)) && alphanumeric(rune(text[n])); n++ {
		plain[n] = text[n]
		if text[n] >= 'a' {
			plain[n] -= 'a' - 'A'
		}
	}
	if n == len(text) || n > 0 && text[n] == ' ' {
		return plain[:n]
	}
	word := strings.TrimLeftFunc(string(text), isPadding)
	if word == "" {
		word = string(text)
	} else if end := strings.IndexFunc(word, endsWord); end >= 0 {
		word = word[:end]
	}
	return append(plain[:0], Keyword(word)...)
}

// Keywords returns the keywords of a subscription as they are compared: folded, sorted, and without
// empty or repeated ones.
func Keywords(s *model.Subscription) []string {
	var words []string
	for _, k := range s.Keywords {
		if k = Keyword(k); k != "" {
			words = append(words, k)
		}
	}
	slices.Sort(words)
	return slices.Compact(words)
}

// IsWord reports whether a keyword is at most one word. Any other matches no message.
func IsWord(keyword string) bool { return FirstWord([]byte(keyword)) == Keyword(keyword) }

func alphanumeric(r rune) bool {
	return '0' <= r && r <= '9' || 'A' <= r && r <= 'Z' || 'a' <= r && r <= 'z'
}

// isPadding reports whether r is trimmed from the ends of a word: punctuation, white space or a
// control character.
func isPadding(r rune) bool {
	if r < utf8.RuneSelf {
		return !alphanumeric(r)
	}
	return unicode.In(r, unicode.P, unicode.Z, unicode.Cc, unicode.Cf)
}

// endsWord reports whether r ends a word: white space, or a comma or stop of a script that puts no
// space after it.
func endsWord(r rune) bool {
	if r < utf8.RuneSelf {
		return r <= ' '
	}
	return unicode.In(r, unicode.White_Space, unicode.Terminal_Punctuation)
}

// Keyword removes case and surrounding punctuation. A word of punctuation alone, such as "?", stays.
func Keyword(word string) string {
	if bare := strings.TrimFunc(word, isPadding); bare != "" {
		word = bare
	} else {
		word = strings.TrimSpace(word)
	}
	if len(word) > maxWordBytes {
		return ""
	}
	if !strings.ContainsFunc(word, func(r rune) bool { return r >= utf8.RuneSelf }) {
		return strings.ToUpper(word)
	}
	// Unicode's folding knows no language. Turkish pairs i with İ and ı with I, and Greek capitals have no accent.
	var letter rune
	return strings.Map(func(r rune) rune {
		switch {
		case r == '\u0307' && letter == 'I', r == '\u0301' && unicode.Is(unicode.Greek, letter), unicode.Is(unicode.Variation_Selector, r):
			return -1
		case unicode.IsMark(r):
			return r
		}
		letter = unicode.ToUpper(r)
		return letter
	}, cases.Fold().String(norm.NFKD.String(word)))
}
