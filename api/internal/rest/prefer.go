package rest

import "strings"

// Preference returns the value of the first preference with that name in Prefer headers (RFC 7240, 2).
func Preference(headers []string, name string) string {
	for _, rest := range headers {
		for rest != "" {
			var one string
			one, rest = cutUnquoted(rest, ',')
			one, _ = cutUnquoted(one, ';') // its parameters
			if token, value, _ := strings.Cut(one, "="); strings.EqualFold(strings.TrimSpace(token), name) {
				if value = strings.TrimSpace(value); len(value) >= 2 && value[0] == '"' && value[len(value)-1] == '"' {
					return strings.ReplaceAll(value[1:len(value)-1], `\`, "")
				}
				return value
			}
		}
	}
	return ""
}

// cutUnquoted cuts s at the first sep that is in no quoted string.
func cutUnquoted(s string, sep byte) (before, after string) {
	quoted := false
	for i := 0; i < len(s); i++ {
		switch {
		case s[i] == '"':
			quoted = !quoted
		case s[i] == '\\' && quoted:
			i++
		case s[i] == sep && !quoted:
			return s[:i], s[i+1:]
		}
	}
	return s, ""
}
