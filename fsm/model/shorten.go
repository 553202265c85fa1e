package model

import "strings"

// Shorten returns s if it has at most limit bytes. Otherwise it returns the beginning of s in whole
// characters, followed by an ellipsis, within the same limit.
func Shorten(s string, limit int) string {
	const ellipsis = "…"
	if len(s) <= limit {
		return s
	}
	return strings.ToValidUTF8(s[:limit-len(ellipsis)], "") + ellipsis
}
