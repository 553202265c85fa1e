package web

import (
	"html/template"
	"strings"
)

const (
	// middleFrom is the length in bytes from which a text may be shortened in the middle. middleKeeps
	// is how many characters at its end always stay visible; app.css has this number too.
	middleFrom  = 20
	middleKeeps = 8
)

// middle renders a text that is shortened in the middle when it does not fit, for IDs and URLs that
// begin alike. The whole text stays in the page, for searching and copying. An end that is not ASCII
// is not split off, because that could break its letters.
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
