package cmdutil

import (
	"errors"
	"fmt"
	"strings"

	"github.com/spf13/cobra"

	"example.com/belfry/fsm/model"
)

// Explain says what the result of a command does not cover: other accounts, and names that do not exist.
// It prints these hints, or adds them to err if err says that something was not found.
func (o *Options) Explain(cmd *cobra.Command, err error) error {
	switch code := model.CodeOf(err); {
	case o.query.Client == nil:
	case err == nil, errors.Is(err, ErrIncomplete), errors.Is(err, ErrDifferent):
		o.PrintHints(cmd)
	case code == model.CodeNotFound, code == model.CodeInvalid && strings.Contains(err.Error(), "there is no "):
		for _, line := range o.query.For(cmd, true) {
			err = fmt.Errorf("%w; %s", err, line)
		}
	}
	return err
}

// PrintHints prints the hints once. A command that runs until it is stopped calls it at its start.
func (o *Options) PrintHints(cmd *cobra.Command) {
	for _, line := range o.query.For(cmd, false) {
		_ = o.Note("%s", Escape(line)) // the result is good without it
	}
	o.query.Client = nil
}

// SetEmptyResult records whether the command has found nothing, which decides the hints that follow.
func (o *Options) SetEmptyResult(empty bool) { o.query.Empty = empty }
