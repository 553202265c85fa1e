package cli

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"example.com/belfry/dispatch/event"
	"example.com/belfry/fsm/model"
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

// explain says what the result of a command does not cover: other accounts, and names that do not
// exist. If err says that something was not found, that becomes a part of it.
func (o *Options) explain(cmd *cobra.Command, err error) error {
	switch code := model.CodeOf(err); {
	case o.query.Client == nil:
	case err == nil, errors.Is(err, errIncomplete), errors.Is(err, errDifferent):
		o.printHints(cmd)
	case code == model.CodeNotFound, code == model.CodeInvalid && strings.Contains(err.Error(), "there is no "):
		for _, line := range o.query.For(cmd, true) {
			err = fmt.Errorf("%w; %s", err, line)
		}
	}
	return err
}

// printHints prints the hints once. A command that runs until it is stopped calls it at its start.
func (o *Options) printHints(cmd *cobra.Command) {
	for _, line := range o.query.For(cmd, false) {
		_ = o.note("%s", harmless(line)) // the result is good without it
	}
	o.query.Client = nil
}

// statusOf is the status of a delivery for people.
func statusOf(status event.Status, outcomeUnknown bool) string {
	if outcomeUnknown {
		return "UNKNOWN"
	}
	return string(status)
}
