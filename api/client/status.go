package client

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"

	"example.com/belfry/fsm/model"
)

// StatusError describes a response with an HTTP status of 300 or above, for display to people. It
// is wrapped by the [*model.Error] that the call returns; programs should branch on that error's
// code.
type StatusError struct {
	// Status is the HTTP status code.
	Status int
	// Text is the node's complete error message on one line, cut at 1,000 bytes.
	Text string
}

// Error returns the status code and the text.
func (e *StatusError) Error() string {
	return fmt.Sprintf("the server returned %d: %s", e.Status, e.Text)
}

// statusError makes one line of an answer in any error model, and of any other
// text.
func statusError(status int, a *answer, body []byte) *StatusError {
	detail := a.Detail
	if len(a.Errors) > 0 && a.Errors[0].Detail != "" && strings.HasSuffix(detail, a.Errors[0].Detail) {
		detail = "" // it repeats the first of the errors
	}
	parts := slices.DeleteFunc([]string{a.Request.Service.Text, a.Title, detail}, func(p string) bool { return p == "" })
	violations := a.Request.Service.Errors
	for _, field := range slices.Sorted(maps.Keys(violations)) {
		if text := strings.Join(violations[field], ", "); !strings.Contains(a.Request.Service.Text, field+" "+text) { // else it is said already
			parts = append(parts, field+": "+text)
		}
	}
	for _, e := range a.Errors {
		parts = append(parts, strings.TrimSpace(e.Pointer+" "+e.Detail))
	}
	return &StatusError{status, oneLine(cmp.Or(strings.Join(parts, "; "), string(body)))}
}

// oneLine makes a foreign text fit for a terminal.
func oneLine(s string) string {
	const most = 1000
	s = strings.Map(func(r rune) rune {
		if r < ' ' || r == 0x7f {
			return ' '
		}
		return r
	}, s)
	s = model.Shorten(s, most)
	return cmp.Or(strings.Join(strings.Fields(s), " "), "(no text)")
}
