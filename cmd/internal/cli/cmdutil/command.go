package cmdutil

import (
	"cmp"
	"fmt"
	"time"

	"github.com/spf13/cobra"
)

// ServeName is the name of the command that runs a node.
const ServeName = "serve"

// CheckFlags applies the rules for all flags and arguments before a command runs.
func (o *Options) CheckFlags(cmd *cobra.Command, args []string) error {
	if err := checkEmpty(cmd, args); err != nil {
		return UsageError{Err: err}
	}
	if err := o.checkVariables(cmd); err != nil {
		return err
	}
	warnings, err := CheckFlagRules(cmd)
	if err != nil {
		return UsageError{Err: err}
	}
	if cmd.Name() == ServeName {
		o.flagWarnings = warnings
		return nil
	}
	for _, text := range warnings {
		o.Warn(text)
	}
	return nil
}

// checkVariables refuses an empty variable that chooses the cluster or the key, unless its flag is given.
// Otherwise the command would act in the current context.
func (o *Options) checkVariables(cmd *cobra.Command) error {
	for _, x := range []struct{ env, flag string }{{EnvURL, "url"}, {envContext, "context"}, {EnvAPIKey, "key-file"}} {
		value, set := o.lookupEnv(x.env)
		if f := cmd.Flag(x.flag); f != nil && !f.Changed && set && Blank(value) {
			return Usagef("%s is set but empty: set %[1]s to a value, or unset it", x.env)
		}
	}
	return nil
}

// FlagWarnings returns the warnings about the flags of "belfry serve", which belong in the node's log.
func (o *Options) FlagWarnings() []string { return o.flagWarnings }

// Group makes cmd a command that only holds others, and prints its help when it is run.
func Group(cmd *cobra.Command, subs ...*cobra.Command) *cobra.Command {
	cmd.Args = NoArgs
	cmd.RunE = func(cmd *cobra.Command, _ []string) error { return cmd.Help() }
	Add(cmd, subs...)
	return cmd
}

// NoArgs rejects arguments. On a command that only holds others, an argument is a mistyped command.
func NoArgs(cmd *cobra.Command, args []string) error {
	if len(args) == 0 {
		return nil
	}
	msg := fmt.Sprintf("unknown command %q for %q", args[0], cmd.CommandPath())
	if !cmd.HasSubCommands() {
		msg = fmt.Sprintf("%q takes no arguments, got %q", cmd.CommandPath(), args[0])
	}
	var names, aliases []string
	for _, sub := range cmd.Commands() {
		if !sub.Hidden {
			names, aliases = append(names, sub.Name()), append(aliases, sub.Aliases...)
		}
	}
	msg += cmp.Or(Suggest(args[0], names), Suggest(args[0], aliases))
	return Usagef("%s; see \"%s --help\"", msg, cmd.CommandPath())
}

// ExactArgs requires exactly n arguments. what describes them in the error, such as "one ID".
func ExactArgs(n int, what string) cobra.PositionalArgs {
	return func(cmd *cobra.Command, args []string) error {
		if len(args) != n {
			return Usagef("%q takes %s, got %s; see \"%[1]s --help\"", cmd.CommandPath(), what, Plural(len(args), "argument"))
		}
		return nil
	}
}

// PollInterval is the time between two requests of a command that waits for a job or a node.
const PollInterval = 200 * time.Millisecond
