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

var (
	// privateKey matches a PEM block, also in a JSON string or without its end.
	privateKey = regexp.MustCompile(`(-----BEGIN [A-Z ]*PRIVATE KEY-----)(?:[\w\s+/=\\:,]|-\w)+`)
	// secretName matches the name of a variable, field or header whose value is a secret.
	secretName = `(?i:(?:key|secret|token|password|passphrase|credential)s?)`
	// secretVariable matches such a variable of the environment.
	secretVariable = regexp.MustCompile(`^\w*` + secretName + `=`)
	// namedKeys match a key by what precedes it, which is their first group. They are tried only on lines
	// with one of keyHints, because they are slow.
	namedKeys = []*regexp.Regexp{
		regexp.MustCompile(`(?i)((?:authorization|cookie)\\?["']?\s*[:=]\s*\[?\\?["']?)[^"'\\\r\n]+`),
		regexp.MustCompile(`(\b(?:App|Basic|Bearer|IBSSO)[ :])[^\s"'\\]{16,}`),
		regexp.MustCompile(`(` + secretName + `\\?"?\s*[:=]\s*\\?")(?:[^"\\]|\\[^"])+`),
		regexp.MustCompile(`(` + secretName + `'?\s*[:=]\s*')[^']+`),
		regexp.MustCompile(`(` + secretName + `[ \t]*[:=][ \t]*)[^\s"'\\]{6,}`),
		regexp.MustCompile(`(://[^\s/:@"]*:)[^\s/@"]+(@)`),
	}
	keyHints = strings.Fields("key secret token pass credential authorization cookie app basic bearer ibsso @")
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
	masked := []byte("${1}" + model.SecretMask + "${2}")
	out := make([]byte, 0, len(text))
	for line := range bytes.Lines(privateKey.ReplaceAll(text, masked)) {
		lower := strings.ToLower(string(line))
		if slices.ContainsFunc(keyHints, func(hint string) bool { return strings.Contains(lower, hint) }) {
			for _, named := range namedKeys {
				line = named.ReplaceAll(line, masked)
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
