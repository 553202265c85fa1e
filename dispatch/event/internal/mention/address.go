package mention

import (
	"bytes"
	"strings"
	"unicode"
	"unicode/utf8"
)

// maxAddress is the length of the longest email address, by RFC 5321.
const maxAddress = 254

func parseAddress(typed string) (_ Term, ok bool) {
	local, domain, _ := strings.Cut(typed, "@")
	ok = local != "" && strings.Contains(domain, ".") && strings.Trim(domain, ".") == domain &&
		len(typed) <= maxAddress && !strings.ContainsFunc(local+domain, outsideAddress)
	return Term{address, strings.Map(fold, typed)}, ok
}

// outsideAddress reports whether r can be in neither the local part nor the domain of an address.
func outsideAddress(r rune) bool {
	return !unicode.IsGraphic(r) || unicode.IsSpace(r) || strings.ContainsRune(`"(),:;<>@[\]`, r)
}

func fold(r rune) rune { return unicode.ToLower(unicode.ToUpper(r)) }

// addresses searches for email addresses in the word around each @.
func (s *search) addresses(text []byte) {
	for {
		before, after, ok := bytes.Cut(text, []byte("@"))
		if !ok {
			return
		}
		from := len(bytes.TrimRightFunc(before, func(r rune) bool { return !outsideAddress(r) }))
		to := len(text) - len(bytes.TrimLeftFunc(after, func(r rune) bool { return !outsideAddress(r) }))
		s.addressesIn(bytes.Map(fold, text[from:to]))
		text = after
	}
}

// addressesIn tries every place where an address can end and begin in a word with one @.
func (s *search) addressesIn(word []byte) {
	const longest = 2 * maxAddress // folding may add bytes
	at := bytes.IndexByte(word, '@')
	for to := min(len(word), at+longest); to > at; to-- {
		if goesOn(word[to:]) || !s.domains[string(word[at:to])] {
			continue
		}
		for from := max(0, to-longest); from < at; from++ {
			if !beginsEarlier(word[:from]) {
				s.look(address, word[from:to])
			}
		}
	}
}

// beginsEarlier reports whether the end of before belongs to an address that follows it.
func beginsEarlier(before []byte) bool {
	r, size := utf8.DecodeLastRune(before)
	if strings.ContainsRune(".+-'", r) {
		r, _ = utf8.DecodeLastRune(before[:len(before)-size])
	}
	return r == '_' || inWord(r)
}

// goesOn reports whether after continues a domain.
func goesOn(after []byte) bool {
	r, size := utf8.DecodeRune(after)
	if r == '.' || r == '-' {
		r, _ = utf8.DecodeRune(after[size:])
	}
	return inWord(r)
}

// inWord leaves out the scripts that put no space between a word and an address.
func inWord(r rune) bool {
	if r < utf8.RuneSelf {
		return '0' <= r && r <= '9' || 'a' <= r && r <= 'z' || 'A' <= r && r <= 'Z'
	}
	return unicode.In(r, unicode.Latin, unicode.Greek, unicode.Cyrillic)
}
