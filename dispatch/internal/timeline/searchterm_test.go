package timeline

import (
	"slices"
	"testing"

	"example.com/belfry/dispatch/event"
)

func TestTerm(t *testing.T) {
	t.Parallel()
	const composed, decomposed = "Arr\u00eat ", "ARRE\u0302T"
	for value, want := range map[string]bool{composed: true, decomposed: true, "Arret": false} {
		e := &event.Event{User: value}
		for _, typed := range []string{composed, decomposed} {
			term := Term(typed)
			indexed := slices.ContainsFunc(slices.Collect(e.ValueHashes), func(h uint32) bool { return slices.Contains(term.Hashes(), h) })
			if term.InEvent(e) != want || indexed != want {
				t.Errorf("%+q in %+q: found %t, in the index %t", typed, value, term.InEvent(e), indexed)
			}
		}
	}
}
