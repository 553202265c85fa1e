package cli

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"example.com/belfry/dispatch/event"
)

// errIncomplete ends a command that has printed its answer, with ExitIncomplete.
var errIncomplete = errors.New("the result may be incomplete")

// lack is what answers from the history say about themselves.
type lack struct {
	event.Coverage
	Unreachable []string `json:"unreachableNodes"`
}

// and returns it together with that of another page.
func (l lack) and(page lack) lack {
	c := page.Given(page.Unreachable)
	l.Add(c.Gaps...)
	if l.HistoryFrom = c.HistoryFrom; c.Away() {
		l.Unreachable = slices.Compact(slices.Sorted(slices.Values(slices.Concat(l.Unreachable, page.Unreachable))))
	}
	return l
}

// err wraps errIncomplete; nil: nothing is missing.
func (l lack) err() error {
	c := l.Given(l.Unreachable)
	switch {
	case !c.Incomplete:
		return nil
	case c.Away() && len(l.Unreachable) > 0:
		return fmt.Errorf("%w: %s (no response from %s)", errIncomplete, c.Why(), strings.Join(l.Unreachable, ", "))
	}
	return fmt.Errorf("%w: %s", errIncomplete, c.Why())
}

// reach says how far back the history reaches, behind a note that nothing was found.
func (r *remote) reach(c event.Coverage) string {
	if c.HistoryFrom.IsZero() {
		return ""
	}
	return "; history reaches back to " + r.showTime(c.HistoryFrom)
}
