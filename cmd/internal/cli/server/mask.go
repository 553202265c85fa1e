package server

import (
	"bytes"
	"regexp"
	"slices"
	"strings"

	"example.com/belfry/fsm/model"
)

// minKnownKey is the length from which the value of a variable is masked wherever it occurs. A shorter one
// may be an ordinary word or number.
const minKnownKey = 8

// The forms of a value after its name. Each has the separator as a group. A colon needs a space after it,
// because logs name an API key by its ID as key:ID.
const (
	doubleQuoted = `(\\?"?\s*[:=]\s*\\?")(?:[^"\\]|\\[^"])+`
	singleQuoted = `('?\s*[:=]\s*')[^']+`
	unquoted     = `([ \t]*(?:=|:[ \t])[ \t]*)[^\s"'\\]{6,}`
)

// namedKey is a pattern with its replacement. It is slow, so it is tried only on lines with one of its hints.
type namedKey struct {
	hints   []string // in lower case
	pattern *regexp.Regexp
	masked  string
}

var (
	// privateKey matches a PEM block, also in a JSON string or without its end.
	privateKey = regexp.MustCompile(`(-----BEGIN [A-Z ]*PRIVATE KEY-----)(?:[\w\s+/=\\:,]|-\w)+`)
	// secretNames end the names of variables, fields and headers whose values are secrets.
	secretNames = []string{"key", "secret", "token", "password", "passphrase", "credential"}
	secretName  = `(?i:(?:` + strings.Join(secretNames, "|") + `)s?)`
	// secretVariable matches such a variable of the environment.
	secretVariable = regexp.MustCompile(`^\w*` + secretName + `=`)
	// namedKeys find a key by what precedes it.
	namedKeys = []namedKey{
		{[]string{"authorization", "cookie"}, regexp.MustCompile(`(?i)((?:authorization|cookie)\\?["']?\s*[:=]\s*\[?\\?["']?)[^"'\\\r\n]+`), "${1}" + model.SecretMask},
		{[]string{"app ", "basic ", "bearer ", "ibsso"}, regexp.MustCompile(`(\b(?:App|Basic|Bearer|IBSSO)[ :])[^\s"'\\]{16,}`), "${1}" + model.SecretMask},
		{secretNames, regexp.MustCompile(`(` + secretName + `)(?:` + doubleQuoted + `|` + singleQuoted + `|` + unquoted + `)`), "${1}${2}${3}${4}" + model.SecretMask},
		{[]string{"://"}, regexp.MustCompile(`(://[^\s/:@"]*:)[^\s/@"]+@`), "${1}" + model.SecretMask + "@"},
	}
	// keyForm matches belfry's own keys and tokens, signing secrets, JWTs, and padded Base64 such as a master key.
	keyForm = regexp.MustCompile(`(?:blfp?_|belfry-join-\d+-|whsec_|whsk_|eyJ)[\w+/.-]{16,}=*|[A-Za-z0-9+/]{43}=`)
	// longWord matches what may hold a key, and randomPart the part of it that gives one away.
	longWord   = regexp.MustCompile(`[\w+/=.-]{20,}`)
	randomPart = regexp.MustCompile(`[A-Za-z0-9]{24,}`)
)

// knownKeys returns the API key in use and the values of the variables that hold secrets, longest first.
func knownKeys(inUse model.Secret, environ []string) []string {
	keys := []string{inUse.Reveal()}
	for _, variable := range environ {
		if _, value, _ := strings.Cut(variable, "="); secretVariable.MatchString(variable) && len(value) >= minKnownKey {
			keys = append(keys, value)
		}
	}
	slices.SortFunc(keys, func(a, b string) int { return len(b) - len(a) })
	return keys
}

// maskKeys returns text without the known keys, and without anything that looks like a key.
func maskKeys(text []byte, known []string) []byte {
	for _, key := range known {
		text = bytes.ReplaceAll(text, []byte(key), []byte(model.SecretMask))
	}
	out := make([]byte, 0, len(text))
	for line := range bytes.Lines(privateKey.ReplaceAll(text, []byte("${1}"+model.SecretMask))) {
		lower := strings.ToLower(string(line))
		for _, named := range namedKeys {
			if slices.ContainsFunc(named.hints, func(hint string) bool { return strings.Contains(lower, hint) }) {
				line = named.pattern.ReplaceAll(line, []byte(named.masked))
			}
		}
		out = append(out, longWord.ReplaceAllFunc(line, maskWord)...)
	}
	return out
}

// maskWord masks the keys in a word. A long run of letters with digits counts as one, so names, paths and
// UUIDs stay readable.
func maskWord(word []byte) []byte {
	word = keyForm.ReplaceAllLiteral(word, []byte(model.SecretMask))
	if slices.ContainsFunc(randomPart.FindAll(word, -1), func(part []byte) bool { return bytes.ContainsAny(part, "0123456789") }) {
		return []byte(model.SecretMask)
	}
	return word
}
