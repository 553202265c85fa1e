package mention

import (
	"bytes"
	"strings"
	"unicode"
	"unicode/utf8"
)

// maxAddress is the length of the longest email address, by RFC 5321.
const maxAddress = 254

// address is an email address, or another of that shape.
type address struct{ local, domain []byte }

func parseAddress(typed string) Term {
	local, domain, _ := strings.Cut(typed, "@")
	odd := func(r rune) bool {
		return !unicode.IsGraphic(r) || unicode.IsSpace(r) || strings.ContainsRune(`"(),:;<>[\]`, r)
	}
	if local == "" || !strings.Contains(domain, ".") || strings.Trim(domain, ".") != domain || strings.Contains(domain, "@") ||
		len(typed) > maxAddress || strings.ContainsFunc(typed, odd) {
		return nil
	}
	return address{[]byte(local), []byte(domain)}
}

func (a address) in(text []byte) bool {
	for at := 0; ; at++ {
		n := bytes.IndexByte(text[at:], '@')
		if n < 0 {
			return false
		}
		at += n
		from, to := at-len(a.local), at+1+len(a.domain)
		if from >= 0 && to <= len(text) && bytes.EqualFold(text[from:at], a.local) && bytes.EqualFold(text[at+1:to], a.domain) &&
			!beginsEarlier(text[:from]) && !goesOn(text[to:]) {
			return true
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
	return '0' <= r && r <= '9' || unicode.In(r, unicode.Latin, unicode.Greek, unicode.Cyrillic)
}
