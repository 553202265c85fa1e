package webhook

import (
	"encoding/hex"
	"html"
	"net/http"
	"net/url"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"unicode"

	"example.com/belfry/fsm/model"
)

const (
	// maxDescription is how many bytes of an error_description are shown.
	maxDescription = 200
	// minPiece is the shortest part of a secret that is masked in one: servers quote the
	// beginning or the end of what they were sent.
	minPiece = 10
	// maxUnescapes is how many layers of escapes are looked under.
	maxUnescapes = 3
)

// requestSecrets lists the secrets of a token request.
func requestSecrets(a *Auth, to *url.URL, sent http.Header, refresh model.Secret) []string {
	secrets := secretsOf(a, refresh, sent)
	for _, value := range a.Headers {
		if _, token, ok := strings.Cut(model.HeaderValue(value.Reveal()), " "); ok {
			secrets = append(secrets, token)
		}
	}
	for _, values := range to.Query() { // a long one may be a key
		secrets = append(secrets, slices.DeleteFunc(values, func(v string) bool { return len(v) < minPiece })...)
	}
	return secrets
}

// description is the error_description of an answer as people may see it: one line of
// bounded length without secrets.
//
// INV webhook-secrets-masked.
func description(a answer, secrets []string) string {
	r, _ := readToken(a)
	s := text(r.Description)
	if s == "" {
		return ""
	}
	secrets = append(secrets, r.AccessToken, text(r.RefreshToken))
	m := newMasker(secrets)
	for _, secret := range secrets {
		if len(secret) >= minSecret { // as a server has it that decodes once too often, and in hex
			digits := hex.EncodeToString([]byte(secret))
			m.secrets = append(m.secrets, strings.ReplaceAll(withoutEscapes(secret), "+", " "), strings.ReplaceAll(secret, "+", " "), digits, strings.ToUpper(digits))
		}
	}
	m.prepare()
	s = m.text(printable(m.text(s[:min(len(s), maskWindow+m.longest)])))
	// Encoders differ in which characters they escape, so not all notations can be listed.
	plain := s
	for range maxUnescapes {
		if plain = printable(withoutEscapes(plain)); m.find(plain) != nil {
			plain = m.text(plain)
			s = plain
		}
	}
	s = withoutShort(withoutPieces(s[:min(len(s), maskWindow)], m), secrets)
	return model.Shorten(strings.Join(strings.Fields(validText(s)), " "), maxDescription)
}

// printable replaces what moves the cursor or turns the direction of a text.
func printable(s string) string {
	return strings.Map(func(r rune) rune {
		switch {
		case unicode.IsSpace(r):
			return ' '
		case !unicode.IsGraphic(r):
			return -1
		}
		return r
	}, s)
}

var escape = regexp.MustCompile(`%[[:xdigit:]]{2}|\\x[[:xdigit:]]{2}|\\u[[:xdigit:]]{4}|\\[[:punct:]]`)

// withoutEscapes undoes the escapes of URLs, string literals and HTML.
func withoutEscapes(s string) string {
	return html.UnescapeString(escape.ReplaceAllStringFunc(s, func(e string) string {
		n, err := strconv.ParseUint(strings.TrimLeft(e, `%\xu`), 16, 16)
		switch {
		case err != nil:
			return e[1:]
		case e[1] == 'u':
			return string(rune(n))
		}
		return string([]byte{byte(n)}) //nolint:gosec // two digits
	}))
}

// withoutPieces masks every run of minPiece bytes that a form of a secret has.
func withoutPieces(s string, m *masker) string {
	places := map[string][]int{}
	for i := 0; i+minPiece <= len(s); i++ {
		places[s[i:i+minPiece]] = append(places[s[i:i+minPiece]], i)
	}
	var hidden []bool
	for f := range m.all() {
		for i := 0; i+minPiece <= len(f); i++ {
			piece := f[i : i+minPiece]
			for _, at := range places[piece] {
				hidden = hide(hidden, len(s), at, at+minPiece)
			}
			delete(places, piece)
		}
	}
	return string(without([]byte(s), hidden, len(s)))
}

// withoutShort masks the secrets that are too short for the masker, where they are words
// of their own.
func withoutShort(s string, secrets []string) string {
	for _, secret := range secrets {
		if secret = validText(secret); secret != "" && len(secret) < minSecret {
			s = regexp.MustCompile(`(^|[^\pL\pN])`+regexp.QuoteMeta(secret)+`($|[^\pL\pN])`).ReplaceAllString(s, "${1}"+masked+"${2}")
		}
	}
	return s
}
