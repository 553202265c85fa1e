package server

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/spf13/cobra"

	"example.com/belfry/cmd/internal/cli/cmdutil"
	"example.com/belfry/fsm/job"
)

func recoverAdminCommand(o *cmdutil.Options) *cobra.Command {
	var dir string
	var wait time.Duration
	cmd := &cobra.Command{
		Use:   "recover-admin",
		Short: "Create a new admin key when all others are lost",
		Long: "Create an admin key with all scopes for the account \"default\". Run this on the machine of any node,\n" +
			"as root or as the node's user. No node has to stop. If the node is not running, it creates the key\n" +
			"if you start it within an hour.\n\n" +
			"The key expires after 24 hours, so use it to create a permanent one. The audit log records when and\n" +
			"on which node it was created.",
		Example: "  belfry cluster recover-admin --data-dir /var/lib/belfry",
		Args:    cmdutil.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			if dir == "" {
				return cmdutil.Usagef("--data-dir is required: specify the data directory of the node on this machine")
			}
			key, answered, err := o.RequestAdminKey(dir)
			if err != nil {
				return err
			}
			if _, err := fmt.Fprintf(o.Stdout, "New admin key of account \"default\". Save it now, it will not be shown again:\n  %s\n", key); err != nil {
				return err
			}
			ctx, cancel := context.WithTimeout(cmd.Context(), wait)
			defer cancel()
			for !answered() {
				if !job.Sleep(ctx, cmdutil.PollInterval) {
					return cmp.Or(cmd.Context().Err(), errors.New("the node has not created the key yet: start it within the hour or check its log. The key works once the node has a quorum"))
				}
			}
			_, err = fmt.Fprintln(o.Stdout, "It works now and expires in 24 hours: use it to create a permanent key.")
			return err
		},
	}
	f := cmd.Flags()
	f.SortFlags = false
	f.StringVar(&dir, "data-dir", "", "data `DIR` of the node")
	f.DurationVar(&wait, "wait", 30*time.Second, "`DURATION` to wait for the node")
	return cmd
}
