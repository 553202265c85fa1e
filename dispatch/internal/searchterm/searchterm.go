// Package searchterm builds search terms that ignore Unicode normalization. Keyboards write é as one
// character, and some programs as e and an accent, so a term finds both. Package event cannot do that itself,
// because it imports only the standard library.
package searchterm

import (
	"golang.org/x/text/unicode/norm"

	"example.com/belfry/dispatch/event"
)

// New returns a term that matches the typed text as it is, and in its NFC and NFD forms.
func New(typed string) event.Term {
	term := event.NewTerm(typed)
	for _, form := range []norm.Form{norm.NFC, norm.NFD} {
		if other := form.String(typed); other != typed {
			term = term.Or(other)
		}
	}
	return term
}
