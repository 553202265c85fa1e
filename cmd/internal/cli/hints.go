package cli

import (
	"errors"
	"fmt"
	"strings"

	"github.com/spf13/cobra"

	"example.com/belfry/fsm/model"
)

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

// setEmpty records whether the command has found nothing, which decides the hints that follow.
func (o *Options) setEmpty(empty bool) { o.query.Empty = empty }
