// Package format writes numbers, durations, names and descriptions as the console shows them.
package format

import (
	"fmt"
	"strconv"
	"strings"
	"time"
	"unicode"
	"unicode/utf8"
)

// MaxQuoted is how many bytes of a user's input an error message repeats.
const MaxQuoted = 60

// Day is 24 hours.
const Day = 24 * time.Hour

// Text returns v as a string, for use in an address or a page. It returns "" for nil.
func Text(v any) string {
	switch x := v.(type) {
	case string:
		return x
	case nil:
		return ""
	case fmt.Stringer:
		return x.String()
	}
	return fmt.Sprint(v)
}

// Texts applies [Text] to each value.
func Texts(values []any) []string {
	out := make([]string, len(values))
	for i, v := range values {
		out[i] = Text(v)
	}
	return out
}

// Number returns v with its digits grouped in thousands by a thin space.
func Number(v any) string {
	s, frac, dot := strings.Cut(Text(v), ".")
	sign := ""
	if strings.HasPrefix(s, "-") {
		sign, s = "-", s[1:]
	}
	for i := len(s) - 3; i > 0; i -= 3 {
		s = s[:i] + "\u202f" + s[i:]
	}
	if dot {
		s += "." + frac
	}
	return sign + s
}

// Percent formats a share from 0 to 1 as a percentage, and nil as a dash. It never rounds to 0 % or
// to 100 %.
func Percent(share *float64) string {
	switch {
	case share == nil:
		return "–"
	case *share >= 1:
		return "100 %"
	case *share > 0.9999:
		return "99.99 %"
	case *share <= 0:
		return "0 %"
	case *share < 0.0001:
		return "0.01 %"
	}
	return strconv.FormatFloat(*share*100, 'f', 2, 64) + " %"
}

// Milliseconds formats a duration that is given in milliseconds.
func Milliseconds(ms float64) string {
	switch {
	case ms < 10:
		return strconv.FormatFloat(ms, 'f', 1, 64) + " ms"
	case ms < 1000:
		return strconv.FormatFloat(ms, 'f', 0, 64) + " ms"
	case ms < 60_000:
		return strconv.FormatFloat(ms/1000, 'f', 1, 64) + " s"
	}
	return Duration(time.Duration(ms) * time.Millisecond)
}

// Duration formats d in its two largest units, or in one if it is under a minute. A negative d is "0
// s".
func Duration(d time.Duration) string {
	switch {
	case d < 0:
		return "0 s"
	case d < time.Second:
		return strconv.FormatInt(d.Milliseconds(), 10) + " ms"
	case d < time.Minute:
		return strconv.Itoa(int(d/time.Second)) + " s"
	case d < time.Hour:
		return fmt.Sprintf("%d min %d s", d/time.Minute, d%time.Minute/time.Second)
	case d < Day:
		return fmt.Sprintf("%d h %d min", d/time.Hour, d%time.Hour/time.Minute)
	}
	return fmt.Sprintf("%d d %d h", d/Day, d%Day/time.Hour)
}

// Plural returns n followed by the singular or plural noun: "1 row", "2 rows".
func Plural(n any, one, many string) string {
	s := Text(n)
	if s == "1" {
		return "1 " + one
	}
	return Number(s) + " " + many
}

// Human turns a name of the catalogue into words: INBOUND_MESSAGE becomes
// "Inbound message".
func Human(s any) string { return Sentence(strings.ToLower(strings.ReplaceAll(Text(s), "_", " "))) }

// Sentence returns s with its first letter in upper case.
func Sentence(s string) string {
	r, n := utf8.DecodeRuneInString(s)
	if n == 0 {
		return s
	}
	return string(unicode.ToUpper(r)) + s[n:]
}

// Clip shortens s to at most the given number of characters, ending it with an ellipsis if it was cut.
// It is for labels that must fit their place in any script; model.Shorten limits bytes.
func Clip(s string, most int) string {
	if r := []rune(s); len(r) > most {
		return string(r[:most-1]) + "…"
	}
	return s
}

// ShellQuote quotes s as one literal shell word.
func ShellQuote(s string) string { return "'" + strings.ReplaceAll(s, "'", `'\''`) + "'" }
