package openapi

import (
	"regexp"
	"strings"
)

// spaces lists the characters that \s matches in JavaScript, whose regular expressions JSON Schema
// uses. In Go, \s matches only ASCII. The list begins and ends with a class, so that a hyphen beside
// it makes no range.
const spaces = `\s\v\x{FEFF}\p{Z}`

var (
	patternToken = regexp.MustCompile(`(?s)\\u[[:xdigit:]]{4}|\\u\{[[:xdigit:]]+}|\\.|\[:[a-z]+:]|\[\^?|.`)
	surrogate    = regexp.MustCompile(`^\\u[dD][89a-fA-F]`)
)

// goPattern translates a JavaScript regular expression to Go's syntax. It returns false if Go cannot
// express the pattern.
func goPattern(pattern string) (string, bool) {
	var out strings.Builder
	class, opened := "", 0 // how the open class began, and at which token
	for i, token := range patternToken.FindAllString(pattern, -1) {
		text := token
		switch {
		case surrogate.MatchString(token), token == `\S` && class == "[^", token == "]" && class != "" && i == opened+1:
			return "", false
		case strings.HasPrefix(token, `\u`):
			text = `\x{` + strings.Trim(token[2:], "{}") + "}"
		case token == `\s` && class != "":
			text = spaces
		case token == `\s`:
			text = "[" + spaces + "]"
		case token == `\S` && class == "":
			text = "[^" + spaces + "]"
		case class == "" && (token == "[" || token == "[^"):
			class, opened = token, i
		case token == "]":
			class = ""
		}
		out.WriteString(text)
	}
	_, err := regexp.Compile(out.String())
	return out.String(), err == nil
}
