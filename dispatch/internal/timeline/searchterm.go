package timeline

import (
	"golang.org/x/text/unicode/norm"

	"example.com/belfry/dispatch/event"
)

// Term returns a term that matches the typed text as it is, and in its NFC and NFD forms. Keyboards write é
// as one character, and some programs as e and an accent. Package event cannot do this itself, because it
// imports only the standard library.
func Term(typed string) event.Term {
	term := event.NewTerm(typed)
	for _, form := range []norm.Form{norm.NFC, norm.NFD} {
		if other := form.String(typed); other != typed {
			term = term.Or(other)
		}
	}
	return term
}
