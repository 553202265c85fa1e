package cmdutil

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"example.com/belfry/dispatch/event"
)

// ErrIncomplete ends a command that has printed a result which may be incomplete. The exit code is 3.
var ErrIncomplete = errors.New("the result may be incomplete")

// Completeness is the part of a response from the history that says which records may be missing.
type Completeness struct {
	event.Coverage
	Unreachable []string `json:"unreachableNodes"`
}

// Merge returns the completeness of l and another page of the same list together.
func (l Completeness) Merge(page Completeness) Completeness {
	c := page.Given(page.Unreachable)
	l.Add(c.Gaps...)
	l.HistoryFrom = c.HistoryFrom
	if c.Away() {
		l.Unreachable = slices.Compact(slices.Sorted(slices.Values(slices.Concat(l.Unreachable, page.Unreachable))))
	}
	return l
}

// Err returns an error that wraps [ErrIncomplete], or nil if nothing is missing.
func (l Completeness) Err() error {
	c := l.Given(l.Unreachable)
	switch {
	case !c.Incomplete:
		return nil
	case c.Away() && len(l.Unreachable) > 0:
		return fmt.Errorf("%w: %s (no response from %s)", ErrIncomplete, c.Why(), strings.Join(l.Unreachable, ", "))
	}
	return fmt.Errorf("%w: %s", ErrIncomplete, c.Why())
}

// HistoryNote says how far back the history reaches, as the end of a note that nothing was found.
func (r *Remote) HistoryNote(c event.Coverage) string {
	if c.HistoryFrom.IsZero() {
		return ""
	}
	return "; history reaches back to " + r.FormatTime(c.HistoryFrom)
}
