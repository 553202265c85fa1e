package mention

import (
	"bytes"
	"strconv"
	"strings"
	"unicode"
	"unicode/utf8"
)

// Lengths of numbers, in digits without + or 00.
const (
	shortest     = 7  // of E.164
	longestPhone = 15 // of E.164: more digits in a row are not one phone number
	longest      = 20 // messengers address people by ids of up to 64 bits
	// distinct digits do not occur by chance, so they count even next to a letter or another number.
	distinct = 10
	// maxGap is how many characters may part two groups of a number, as in "(0) - ".
	maxGap = 6
)

// number is the digits of a phone number, without + or 00.
type number []byte

func parseNumber(typed string) Term {
	text := plain([]byte(typed))
	if bytes.ContainsFunc(text, func(r rune) bool { return !strings.ContainsRune("0123456789"+separators, r) }) {
		return nil
	}
	digits := bytes.Map(func(r rune) rune {
		if r < '0' {
			return -1
		}
		return r
	}, bytes.Replace(text, []byte("(0)"), nil, 1))
	if digits = bytes.TrimPrefix(digits, []byte("00")); len(digits) < shortest || len(digits) > longest {
		return nil
	}
	return number(digits)
}

// plain gives digits, spaces and dashes of all scripts their ASCII form.
func plain(text []byte) []byte {
	var all byte
	for _, c := range text {
		all |= c
	}
	if all < utf8.RuneSelf {
		return text
	}
	return bytes.Map(func(r rune) rune {
		switch {
		case r < 0xa0 || 0xc0 <= r && r < 0x600:
			return r
		case '！' <= r && r <= '～':
			return r - '！' + '!'
		case unicode.Is(unicode.Cf, r):
			return -1
		case unicode.IsSpace(r):
			return ' '
		case unicode.Is(unicode.Pd, r), r == '−':
			return '-'
		case unicode.IsDigit(r): // each script has its ten in a row
			zero := r
			for unicode.IsDigit(zero - 1) {
				zero--
			}
			return '0' + (r-zero)%10
		}
		return r
	}, text)
}

const separators = " -./()+"

func isDigit(c byte) bool { return c-'0' <= 9 }

func isLetter(c byte) bool { return c|0x20-'a' <= 'z'-'a' }

// group is digits without anything between them.
type group struct {
	from, to int
	before   int  // digits of its run before it
	plus     bool // a plus sign says that a number begins here
}

func (n number) in(text []byte) bool {
	text = plain(text)
	var room [8]group
	for i := 0; i < len(text); i++ {
		if !isDigit(text[i]) {
			continue
		}
		r := readRun(text, i, room[:0])
		if r.has(n) {
			return true
		}
		i = r.groups[len(r.groups)-1].to
	}
	return false
}

// run is groups with nothing but separators between them: one number, or several.
type run struct {
	text   []byte
	groups []group
	digits int
}

// readRun reads the run that begins at i.
func readRun(text []byte, i int, groups []group) run {
	digits := 0
	plus := bytes.HasSuffix(bytes.TrimRight(text[max(0, i-2):i], " ("), []byte("+"))
	for {
		g := group{from: i, before: digits, plus: plus}
		for i < len(text) && isDigit(text[i]) {
			i++
		}
		g.to, digits = i, digits+i-g.from
		groups = append(groups, g)
		for i < len(text) && i-g.to < maxGap && strings.IndexByte(separators, text[i]) >= 0 {
			if bytes.HasPrefix(text[i:], []byte("(0)")) { // as in +49 (0)155
				i += len("0)")
			}
			i++
		}
		if i == len(text) || !isDigit(text[i]) {
			return run{text, groups, digits}
		}
		plus = i-g.to > 1 && bytes.IndexByte(text[g.to:i], '+') >= 0 // alone, it is the space of a form
	}
}

func (r run) has(n number) bool {
	if len(r.groups) == 2 && !r.groups[0].plus && string(r.text[r.groups[0].to:r.groups[1].from]) == "." {
		if whole, ok := r.decimal(); ok {
			return whole == string(n)
		}
	}
	if r.digits < len(n) {
		return false
	}
	for first := range r.groups {
		if last, ok := r.spells(first, n); ok && r.begins(first, last, len(n)) && r.ends(first, last, len(n)) {
			return true
		}
	}
	return false
}

// decimal reads two groups around a point as a decimal number, which is a phone number only if
// it is whole, as 3.85911234567E11 is. Two long groups are no decimal number.
func (r run) decimal() (whole string, ok bool) {
	from, to := r.groups[0].from, r.groups[1].to
	if r.groups[1].before >= distinct && r.digits >= 2*distinct {
		return "", false
	}
	if to < len(r.text) && r.text[to]|0x20 == 'e' {
		end := to + 1
		for end < len(r.text) && (isDigit(r.text[end]) || end == to+1 && r.text[end] == '+') {
			end++
		}
		to = end
	}
	if r.digits < shortest && to == r.groups[1].to {
		return "", true
	}
	f, err := strconv.ParseFloat(string(r.text[from:to]), 64)
	return strconv.FormatFloat(f, 'f', -1, 64), err == nil
}

// spells returns the group at whose end the groups from first on are n.
func (r run) spells(first int, n number) (last int, ok bool) {
	for last = first; last < len(r.groups); last++ {
		digits := r.text[r.groups[last].from:r.groups[last].to]
		if last == first {
			digits = bytes.TrimPrefix(digits, []byte("00"))
		}
		if n, ok = bytes.CutPrefix(n, digits); !ok || len(n) == 0 {
			return last, ok
		}
	}
	return 0, false
}

// begins reports whether a number of so many digits can begin at the first of these groups.
func (r run) begins(first, last, digits int) bool {
	g := r.groups[first]
	switch {
	case g.plus:
		return true
	case first == 0:
		return digits >= distinct || g.from == 0 || !isLetter(r.text[g.from-1])
	case digits < distinct:
		return false
	}
	start := first - 1
	for start > 0 && !r.groups[start].plus && g.before-r.groups[start].before <= longestPhone {
		start--
	}
	// What stands before may be a country code, unless the two together are too long for that.
	return g.before-r.groups[start].before+digits > longestPhone ||
		first == last && digits > distinct && !r.groups[start].plus && r.text[g.from-1] == ' '
}

// ends reports whether a number of so many digits can end with the last of these groups.
func (r run) ends(first, last, digits int) bool {
	g := r.groups[last]
	if last == len(r.groups)-1 {
		return digits >= distinct || g.to == len(r.text) || !isLetter(r.text[g.to])
	}
	next := r.groups[last+1]
	gap := r.text[g.to:next.from]
	if next.plus || bytes.HasPrefix(gap, []byte(". ")) || next.to < len(r.text) && r.text[next.to] == ':' && gap[0] == ' ' {
		return true // another number, another sentence or a time of day
	}
	if digits < distinct {
		return false
	}
	// Who writes a number in one piece does not put a space into it.
	if first == last {
		return true
	}
	for _, later := range r.groups[last+1 : min(len(r.groups), last+1+longestPhone)] {
		if later.plus {
			break
		}
		digits += later.to - later.from
	}
	return digits > longestPhone
}
