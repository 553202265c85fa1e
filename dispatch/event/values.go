package event

import (
	"strconv"
	"strings"
	"time"
	"unicode"
	"unicode/utf8"
)

func textOf(dst *string, v []byte, where string) *Error { return stringOf(dst, v, where, checkText) }

// stringOf sets dst to a JSON string that check has nothing against. null leaves dst as it is.
func stringOf(dst *string, v []byte, where string, check func(string) string) *Error {
	if isNull(v) {
		return nil
	}
	if v[0] != '"' {
		return &Error{Pointer: where, Reason: "must be a string"}
	}
	s := unquote(v)
	if msg := check(s); msg != "" {
		return &Error{Pointer: where, Reason: msg}
	}
	*dst = s
	return nil
}

// checkText says what is wrong with a plain text member, or "".
func checkText(s string) string {
	if utf8.RuneCountInString(s) > MaxFieldLength {
		return "must be at most " + strconv.Itoa(MaxFieldLength) + " characters long"
	}
	if strings.ContainsFunc(s, unicode.IsControl) {
		return "must not contain control characters"
	}
	return ""
}

// CheckID says what is wrong with an eventId, or "".
func CheckID(id string) string {
	switch {
	case id == "":
		return "must not be empty; omit it to have one generated"
	case len(id) > MaxIDLength:
		return "must be at most " + strconv.Itoa(MaxIDLength) + " bytes long"
	case id == "." || id == "..":
		return "must not be . or .."
	case !printable(id):
		return "must contain only printable characters"
	}
	return ""
}

func printable(s string) bool {
	return utf8.ValidString(s) && !strings.ContainsFunc(s, func(r rune) bool { return !unicode.IsPrint(r) })
}

func (e *Event) takeID(v []byte, where string) *Error {
	e.GivenID = !isNull(v)
	return stringOf(&e.ID, v, where, CheckID)
}

func timeOf(dst *time.Time, v []byte, where string) *Error {
	if isNull(v) {
		return nil
	}
	t, ok := time.Time{}, false
	if v[0] == '"' {
		t, ok = parseTime(unquote(v))
	}
	if !ok {
		return &Error{Pointer: where, Reason: badTime}
	}
	*dst = t
	return nil
}

const badTime = "must be a time such as 2026-01-31T12:00:00Z (RFC 3339)"

// parseTime takes RFC 3339 and offsets without a colon, as in +0000, which the
// payloads of Infobip have.
func parseTime(s string) (t time.Time, ok bool) {
	if n := len(s); n > 5 && (s[n-5] == '+' || s[n-5] == '-') && strings.Contains(s, "T") && !strings.Contains(s[n-4:], ":") {
		s = s[:n-2] + ":" + s[n-2:]
	}
	if t.UnmarshalText([]byte(s)) != nil || t.UTC().Year() < 1 || t.UTC().Year() > 9999 {
		return time.Time{}, false
	}
	return t.UTC(), true
}

func (e *Event) takePayload(v []byte, where string) *Error {
	if isNull(v) {
		return nil // complete names it
	}
	if v[0] != '{' {
		return &Error{Pointer: where, Reason: "must be an object"}
	}
	e.Payload = compact(v)
	return nil
}
