package model

import "strings"

// The digits of an international phone number. E.164 allows 15, and those with fewer than 7 are short codes.
const minPhoneDigits, maxPhoneDigits = 7, 15

// ResourceKey returns the form in which a resource is compared: a phone number without its "+", and
// any other resource unchanged.
func ResourceKey(resource string) string {
	digits, plus := strings.CutPrefix(resource, "+")
	if !plus || len(digits) < minPhoneDigits || len(digits) > maxPhoneDigits || strings.TrimLeft(digits, "0123456789") != "" {
		return resource
	}
	return digits
}

// SameResource reports whether two resources are equal, or are one phone number with and without "+".
func SameResource(a, b string) bool {
	if len(a) < len(b) {
		a, b = b, a
	}
	return a == b || len(a) == len(b)+1 && a[1:] == b && ResourceKey(a) == b
}
