package web

import (
	"html/template"
	"strings"
)

const (
	// middleFrom is the length in bytes from which a text may lose its middle, and
	// middleKeeps how many characters of its end always stay. app.css has the latter too.
	middleFrom  = 20
	middleKeeps = 8
)

// middle is a text that loses its middle where it has no room, for ids and URLs that
// begin alike. The page has all of it, to find and to copy. An end in another script
// than ASCII is not set apart, which could break its letters.
func middle(text string) template.HTML {
	head, end := text, ""
	if n := len(text) - middleKeeps; len(text) >= middleFrom && !strings.ContainsFunc(text[n:], func(r rune) bool { return r < ' ' || r > '~' }) {
		head, end = text[:n], text[n:]
	}
	out := "<bdi>" + template.HTMLEscapeString(text) + "</bdi>"
	if end != "" {
		out = `<bdi class="middle"><span>` + template.HTMLEscapeString(head) + `</span><span>` + template.HTMLEscapeString(end) + `</span></bdi>`
	}
	return template.HTML(out) //nolint:gosec // every part is escaped
}
