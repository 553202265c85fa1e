package cli

import (
	"cmp"
	"context"
	"fmt"
	"time"

	"github.com/spf13/cobra"

	"example.com/belfry/cmd/internal/cli/internal/flagrules"
	"example.com/belfry/cmd/internal/cli/internal/hint"
)

// serveName is the command that runs a node.
const serveName = "serve"

// checkFlags applies the rules for all flags before a command runs.
func (o *Options) checkFlags(cmd *cobra.Command) error {
	warnings, err := flagrules.Check(cmd)
	if err != nil {
		return usageError{err: err}
	}
	if cmd.Name() == serveName {
		o.forLog = warnings
		return nil
	}
	for _, text := range warnings {
		o.warn(text)
	}
	return nil
}

// flagWarnings returns the warnings about the flags of "belfry serve", which belong in the node's log.
func (o *Options) flagWarnings() []string { return o.forLog }

// group makes cmd a command that only holds others, and prints its help when it is run.
func group(cmd *cobra.Command, subs ...*cobra.Command) *cobra.Command {
	cmd.Args = noCommand
	cmd.RunE = func(cmd *cobra.Command, _ []string) error { return cmd.Help() }
	cmd.AddCommand(subs...)
	return cmd
}

// noCommand refuses arguments: on a command that only holds others, an
// argument is a mistyped command.
func noCommand(cmd *cobra.Command, args []string) error {
	if len(args) == 0 {
		return nil
	}
	msg := fmt.Sprintf("unknown command %q for %q", args[0], cmd.CommandPath())
	if !cmd.HasSubCommands() {
		msg = fmt.Sprintf("%q takes no arguments, got %q", cmd.CommandPath(), args[0])
	}
	var names, aliases []string
	for _, sub := range cmd.Commands() {
		if sub.IsAvailableCommand() {
			names, aliases = append(names, sub.Name()), append(aliases, sub.Aliases...)
		}
	}
	msg += cmp.Or(hint.Suggest(args[0], names), hint.Suggest(args[0], aliases))
	return usage("%s; see \"%s --help\"", msg, cmd.CommandPath())
}

// takes requires exactly n arguments, which what describes.
func takes(n int, what string) cobra.PositionalArgs {
	return func(cmd *cobra.Command, args []string) error {
		if len(args) != n {
			return usage("%q takes %s, got %s; see \"%[1]s --help\"", cmd.CommandPath(), what, count(len(args), "argument"))
		}
		return nil
	}
}

// waitEvery is between two looks of a command that waits.
const waitEvery = 200 * time.Millisecond

// sleep waits for d, or returns the error of ctx if that ends first.
func sleep(ctx context.Context, d time.Duration) error {
	select {
	case <-time.After(d):
		return nil
	case <-ctx.Done():
		return ctx.Err()
	}
}
