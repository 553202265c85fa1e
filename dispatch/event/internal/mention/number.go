package mention

import (
	"bytes"
	"regexp"
	"strconv"
	"strings"
	"unicode"
	"unicode/utf8"
)

// Lengths of numbers, in digits without + or 00.
const (
	shortest = 7  // of E.164
	longest  = 20 // messengers address people by ids of up to 64 bits
	// complete is the number of digits from which a phone number is hardly ever the beginning of a longer
	// one.
	complete = 10
)

const (
	separators = " -./()+" // a plus sign is the space of a form
	// maxGap is how many characters may part two groups of a number, as in " (0) - ".
	maxGap = 7
	trunk  = "(0)" // as in +49 (0)155
)

func parseNumber(typed string) (_ Term, ok bool) {
	text := plain([]byte(typed))
	if bytes.ContainsFunc(text, func(r rune) bool { return !strings.ContainsRune("0123456789"+separators, r) }) {
		return Term{}, false
	}
	digits := bytes.Map(func(r rune) rune {
		if r < '0' {
			return -1
		}
		return r
	}, bytes.Replace(text, []byte(trunk), nil, 1))
	digits = undialled(digits)
	return Term{number, string(digits)}, shortest <= len(digits) && len(digits) <= longest
}

func undialled(digits []byte) []byte { return bytes.TrimPrefix(digits, []byte("00")) }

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

func isDigit(c byte) bool { return c-'0' <= 9 }

// at returns a byte of text, or 0 outside it.
func at(text []byte, i int) byte {
	if i < 0 || i >= len(text) {
		return 0
	}
	return text[i]
}

// runEnd returns where the digits from i on end.
func runEnd(text []byte, i int) int {
	for i < len(text) && isDigit(text[i]) {
		i++
	}
	return i
}

// nextGroup returns the start of the digit group that follows the group ending at to. ok is false if none
// follows.
func nextGroup(text []byte, to int) (from int, ok bool) {
	for from = to; from < len(text) && from-to < maxGap && strings.IndexByte(separators, text[from]) >= 0; from++ {
		switch {
		case bytes.HasPrefix(text[from:], []byte(trunk)):
			from += len(trunk) - 1
		case text[from] == '.' && at(text, from+1) == ' ': // the end of a sentence
			return 0, false
		}
	}
	return from, isDigit(at(text, from))
}

// numbers looks up every run of digits, alone and together with the digit groups that follow it.
func (s *search) numbers(text []byte) {
	for from := 0; from < len(text); from++ {
		if !isDigit(text[from]) {
			continue
		}
		to := runEnd(text, from)
		if run := text[from:to]; len(run) >= shortest {
			s.look(number, undialled(run))
		}
		if _, more := nextGroup(text, to); more && !joinedBefore(text, from) {
			s.groups(text, from, to)
			s.exponent(text, from, to)
		}
		from = to
	}
}

// groups looks up the numbers that consist of the digit group text[from:to] and one or more groups after
// it.
func (s *search) groups(text []byte, from, to int) {
	var room [2 * longest]byte
	for digits := append(room[:0], text[from:to]...); len(digits) < len("00")+longest; {
		next, more := nextGroup(text, to)
		if !more {
			return
		}
		to = runEnd(text, next)
		digits = append(digits, text[next:to]...)
		if n := undialled(digits); len(n) >= shortest && s.wants(number, n) && !joinedBehind(text, from, to, len(n)) && !otherFigure(text, from, to) {
			s.look(number, n)
		}
	}
}

// exponent looks up a number written like 3.85911234567E11, as some programs write long numbers.
func (s *search) exponent(text []byte, from, point int) {
	e := runEnd(text, point+1)
	if text[point] != '.' || at(text, e)|0x20 != 'e' {
		return
	}
	if at(text, e+1) == '+' {
		e++
	}
	if f, err := strconv.ParseFloat(string(text[from:runEnd(text, e+1)]), 64); err == nil {
		s.look(number, strconv.AppendFloat(nil, f, 'f', -1, 64))
	}
}

// joins reports whether the separator c, on its own, joins two digit groups into one number.
func joins(c byte) bool { return strings.IndexByte(" +-./", c) >= 0 }

// partOfFigure reports whether a digit group next to a phone number belongs to a time, date or amount
// instead. separator stands between the two; sign and beyond are the two characters on the group's far
// side, and must be another punctuation mark and a digit.
func partOfFigure(separator, sign, beyond byte) bool {
	return sign != separator && strings.IndexByte(":,./-", sign) >= 0 && isDigit(beyond)
}

// ownNumber reports whether the digits from i on, read in the direction 1 or -1, are enough for a separate
// phone number. After a space or slash as the separator, they may be in groups.
func ownNumber(text []byte, i, direction int, separator byte) bool {
	for range shortest {
		if (separator == ' ' || separator == '/') && joins(at(text, i)) {
			i += direction
		}
		if !isDigit(at(text, i)) {
			return false
		}
		i += direction
	}
	return true
}

// joinedBefore reports whether a further group stands before the one that begins at from.
func joinedBefore(text []byte, from int) bool {
	to, separator := from, byte(' ')
	if at(text, to-1) == '(' {
		to--
	}
	if joins(at(text, to-1)) {
		to--
		separator = text[to]
	}
	if bytes.HasSuffix(text[:to], []byte(trunk)) {
		return isDigit(at(text, to-len(trunk)-1)) || isDigit(at(text, to-len(trunk)-2))
	}
	closed := at(text, to-1) == ')'
	if closed {
		to--
	}
	if !isDigit(at(text, to-1)) || ownNumber(text, to-1, -1, separator) {
		return false
	}
	first := len(bytes.TrimRight(text[:to], "0123456789"))
	far, _ := utf8.DecodeLastRune(text[:first])
	if closed {
		return far == '(' || far == '+'
	}
	return !inWord(far) && (separator != '/' || far != '/') && !partOfFigure(separator, at(text, first-1), at(text, first-2))
}

// joinedBehind reports whether a further group follows the number in text[from:to].
func joinedBehind(text []byte, from, to, digits int) bool {
	separator, end := at(text, to), runEnd(text, to+1)
	if !joins(separator) || end == to+1 || ownNumber(text, to+1, 1, separator) {
		return false
	}
	if separator == '/' && bytes.HasSuffix(bytes.TrimSuffix(text[:from], []byte("+")), []byte("/")) { // a path
		return false
	}
	far, size := utf8.DecodeRune(text[end:])
	if word, _ := utf8.DecodeRune(text[end+size:]); digits >= complete && separator == ' ' && far == ' ' && unicode.IsLetter(word) {
		return false
	}
	return !inWord(far) && !partOfFigure(separator, at(text, end), at(text, end+1))
}

const (
	year  = `(19|20)\d\d`
	month = `(0?[1-9]|1[0-2])`
	day   = `(0?[1-9]|[12]\d|3[01])`
	dash  = ` ?[-./] ?`
	octet = `(25[0-5]|2[0-4]\d|1\d\d|[1-9]?\d)`
	// reach is the length of a UUID, the longest match of timeOrUUID.
	reach = 36
)

var (
	// dateOrDecimal matches a date within a number that has no plus sign, or a decimal number or IP
	// address at its start.
	dateOrDecimal = regexp.MustCompile(`\b(` + year + dash + month + dash + day + `|(` + day + dash + month + `|` + month + dash + day + `)` + dash + year + `)\b` +
		`|^(\d+\.\d+|` + octet + `(\.` + octet + `){3})($|[^.\d])`)
	// timeOrUUID matches times and UUIDs. They contain characters that end a number, so they may overlap
	// it only in part.
	timeOrUUID = regexp.MustCompile(`(?:^|\D)((?:[01]?\d|2[0-4])(?::[0-5]\d){1,2})(?:\D|$)|((?i)[\da-f]{8}(?:-[\da-f]{4}){3}-[\da-f]{12})`)
)

// otherFigure reports whether the digit groups in text[from:to] are a date, time, decimal number, IP
// address or UUID, and not a phone number.
func otherFigure(text []byte, from, to int) bool {
	plus := at(text, from-1) == '+' && !inWord(rune(at(text, from-2)))
	if !plus && dateOrDecimal.Match(text[from:to]) {
		return true
	}
	begin, end := max(0, from-reach), min(len(text), to+reach)
	for begin < to {
		m := timeOrUUID.FindSubmatchIndex(text[begin:end])
		if m == nil {
			break
		}
		first, last := begin+max(m[2], m[4]), begin+max(m[3], m[5])
		if first < to && from < last {
			return true
		}
		begin = last
	}
	return false
}
