package event

import (
	"sync"
	"unicode"
	"unicode/utf8"

	"example.com/belfry/dispatch/event/internal/mention"
)

// appendFolded appends the form in which a search compares a value to an empty dst: in lower case,
// without invisible characters and white space at its ends, with one space for any other white
// space, and with one kind of dash. Indexes have hashes of it, so it must not change.
func appendFolded(dst, value []byte) []byte {
	spaced := false
	for i := 0; i < len(value); {
		r, size := rune(value[i]), 1
		if r >= utf8.RuneSelf {
			r, size = utf8.DecodeRune(value[i:])
		}
		i += size
		if lower := plainLower(r); lower != 0 {
			r = lower
		} else if r = foldRune(r); r == ' ' || r < 0 {
			spaced = spaced || r == ' ' && len(dst) > 0
			continue
		}
		if spaced {
			dst, spaced = append(dst, ' '), false
		}
		if r == 'ß' {
			dst, r = append(dst, 's'), 's'
		}
		dst = utf8.AppendRune(dst, r)
	}
	return dst
}

// foldRune returns the form in which a search compares r, or a negative rune if r is ignored.
func foldRune(r rune) rune {
	switch r = mention.Spacing(r); {
	case r <= ' ':
		return r
	case unicode.Is(unicode.Pd, r):
		return '-'
	}
	return unicode.ToLower(unicode.ToUpper(r)) // σ and ς, or i and ı, have one capital
}

// plainLower returns r in lower case if folding does no more to it, and otherwise 0.
func plainLower(r rune) rune {
	switch {
	case 'A' <= r && r <= 'Z':
		return r + 'a' - 'A'
	case ' ' < r && r <= '~':
		return r
	case r < utf8.RuneSelf:
		return 0
	case r < 1<<16:
		return rune(plainLowers()[r])
	}
	return lookUpPlainLower(r)
}

// plainLowers is a table of plainLower for the Basic Multilingual Plane. It saves several Unicode lookups
// for each letter of a message in a non-Latin script.
var plainLowers = sync.OnceValue(func() *[1 << 16]uint16 {
	var all [1 << 16]uint16
	for r := range rune(len(all)) {
		all[r] = uint16(lookUpPlainLower(r))
	}
	return &all
})

func lookUpPlainLower(r rune) rune {
	if lower := unicode.ToLower(r); lower == foldRune(r) && lower != 'ß' {
		return lower
	}
	return 0
}
