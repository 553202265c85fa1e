package config

import (
	"errors"
	"fmt"
	"os"
	"regexp"
	"strings"
	"unicode"

	"example.com/belfry/fsm/model"
)

// unwrap takes off white space, and the plain quotes that env files of Docker and lists of arguments
// keep.
func unwrap(text string) string {
	s := strings.TrimSpace(text)
	if m := quoted.FindStringSubmatch(s); m != nil {
		return strings.TrimSpace(m[1] + m[2])
	}
	return s
}

// unwrapPath is unwrap for a path. One that exists under the whole name keeps it:
// it may hold the data of a node.
func unwrapPath(text string) string {
	if s := unwrap(text); s == text || !exists(text) {
		return s
	}
	return text
}

func exists(path string) bool {
	_, err := os.Lstat(path)
	return path != "" && err == nil
}

const quotes = "\"'`“”„‟«»‹›‘’‚‛"

var (
	quoted    = regexp.MustCompile(`^"([^"]*)"$|^'([^']*)'$`)
	templates = regexp.MustCompile(`\$\{|\$\(|\{\{`)
	variables = regexp.MustCompile(`(^|/)\$[A-Za-z_]|%[A-Za-z_][A-Za-z0-9_]*%`)
	homes     = regexp.MustCompile(`^~[A-Za-z0-9._-]*(/|$)`)
	// assignments are lines of an env file: the name has an underscore or is a
	// usual one, for keys in Base64 end with = too.
	assignments = regexp.MustCompile(`^(?i:export\s+|set\s+|\$env:)?(?i:[a-z][a-z0-9]*(_[a-z0-9]+)+|key|apikey|token|secret|password)\s*=\s*[^=\s]`)
)

// misread says what in a value only a shell, a template or a word processor
// understands, or "". Of paths and addresses it knows more.
func misread(s string, place bool) string {
	switch {
	case strings.ContainsFunc(s, func(r rune) bool { return !unicode.IsPrint(r) }):
		return "contains an invisible character: type the value again"
	case strings.Trim(s, quotes) != s:
		return "begins or ends with a quotation mark: write the value without quotes"
	case templates.MatchString(s):
		return "contains an unexpanded variable such as ${NAME}: write the value itself"
	case place && variables.MatchString(s):
		return "contains an unexpanded variable such as $NAME: write the value itself"
	case place && homes.MatchString(s):
		return "begins with ~, which only a shell expands: write the full path"
	}
	return ""
}

// checkTexts refuses values that would be taken literally and are not meant so. A
// path that exists under such a name is used, with a warning.
func (o *Loaded) checkTexts() error {
	var found ValidationErrors
	for _, f := range table {
		if f.secret || o.sources[f.flag] == "" {
			continue
		}
		for _, s := range f.entries(&o.Config) {
			reason := misread(s, f.path() || f.arg == "HOST:PORT")
			switch {
			case reason == "":
			case f.path() && exists(s):
				o.Warnings = append(o.Warnings, fmt.Sprintf("%s %s; %q exists and is used: rename it", o.givenName(f), reason, model.Shorten(s, maxQuoted)))
			default:
				found = append(found, fmt.Sprintf("%s %s; it is %q", o.givenName(f), reason, model.Shorten(s, maxQuoted)))
			}
		}
	}
	if len(found) > 0 {
		return found
	}
	return nil
}

// givenName is how the source of a field's value calls it.
func (o *Loaded) givenName(f *field) string {
	switch o.sources[f.flag] {
	case SourceEnv:
		return f.env
	case SourceFile:
		return f.key
	case SourceDefault, SourceFlag, SourceData:
	}
	return f.name()
}

// Key reads an API key as people keep it in files and variables: quotes, line ends
// and a byte order mark around it are no part of it. The error says what else is
// there and never repeats it. Nothing is "".
func Key(text []byte) (string, error) {
	s := unwrap(string(model.PlainText(text)))
	switch {
	case strings.ContainsAny(s, "\r\n"):
		return "", errors.New("has more than one line: keep only the key")
	case assignments.MatchString(s):
		return "", errors.New("has the form NAME=VALUE: keep only the value")
	case templates.MatchString(s) && strings.ContainsAny(s[len(s)-1:], "})"):
		return "", errors.New("is an unexpanded variable such as ${NAME}: write the key itself")
	case strings.ContainsFunc(s, func(r rune) bool { return r <= ' ' || r >= 0x7f }):
		return "", errors.New("must be printable ASCII without spaces, because it is sent in a header")
	}
	return s, nil
}
