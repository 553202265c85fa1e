package strictjson

import (
	"bytes"
	"encoding/json"
	"maps"
	"slices"
	"strings"
)

// Equal reports whether two JSON texts have the same value, whatever the order of their fields
// and the spelling of their strings and numbers.
func Equal(a, b []byte) bool {
	if bytes.Equal(a, b) {
		return true
	}
	x, errA := ParseDeep(a, len(a))
	y, errB := ParseDeep(b, len(b))
	return errA == nil && errB == nil && equalNodes(x, y)
}

func equalNodes(a, b any) bool {
	switch x := a.(type) {
	case *Object:
		y, ok := b.(*Object)
		return ok && maps.EqualFunc(x.Values, y.Values, equalNodes)
	case []any:
		y, ok := b.([]any)
		return ok && slices.EqualFunc(x, y, equalNodes)
	case json.Number:
		y, ok := b.(json.Number)
		return ok && (x == y || equalNumbers(x, y))
	}
	return a == b
}

// equalNumbers also compares the significant digits, because a float64 rounds long ids.
func equalNumbers(a, b json.Number) bool {
	digits := func(n json.Number) string {
		mantissa, _, _ := strings.Cut(strings.ToLower(string(n)), "e")
		return strings.Trim(strings.Replace(mantissa, ".", "", 1), "-0")
	}
	x, errA := a.Float64()
	y, errB := b.Float64()
	return errA == nil && errB == nil && x == y && digits(a) == digits(b)
}
