package cmdutil

import (
	"time"

	"github.com/spf13/cobra"
)

// CompletionTimeout is how long a completion waits for the node.
const CompletionTimeout = 2 * time.Second

// CompleteRemoteFlags adds completion for the flags of [Remote] to cmd and all commands below it.
func CompleteRemoteFlags(o *Options, cmd *cobra.Command) {
	for _, sub := range cmd.Commands() {
		CompleteRemoteFlags(o, sub)
	}
	for name, complete := range map[string]cobra.CompletionFunc{
		"context": completeContexts(o),
		"output":  cobra.FixedCompletions([]string{OutputTable, OutputJSON, OutputYAML}, cobra.ShellCompDirectiveNoFileComp),
		"url":     cobra.NoFileCompletions,
	} {
		if cmd.Flags().Lookup(name) != nil || cmd.PersistentFlags().Lookup(name) != nil {
			_ = cmd.RegisterFlagCompletionFunc(name, complete) // the flag exists
		}
	}
}
