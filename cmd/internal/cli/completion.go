package cli

import (
	"time"

	"github.com/spf13/cobra"
)

// completionTime is how long a completion waits for the node.
const completionTime = 2 * time.Second

// completeShared completes the flags that all commands have from remote.
func completeShared(o *Options, cmd *cobra.Command) {
	for _, sub := range cmd.Commands() {
		completeShared(o, sub)
	}
	for name, complete := range map[string]cobra.CompletionFunc{
		"context": completeContexts(o),
		"output":  cobra.FixedCompletions([]string{outputTable, outputJSON, outputYAML}, cobra.ShellCompDirectiveNoFileComp),
		"url":     cobra.NoFileCompletions,
	} {
		if cmd.Flags().Lookup(name) != nil || cmd.PersistentFlags().Lookup(name) != nil {
			_ = cmd.RegisterFlagCompletionFunc(name, complete) // the flag exists
		}
	}
}
