package events

import (
	"slices"

	"github.com/spf13/cobra"

	"example.com/belfry/cmd/internal/cli/cmdutil"
	"example.com/belfry/cmd/internal/cli/objects"
	"example.com/belfry/fsm/model"
)

func catchUpFilters() []objects.Option {
	return slices.DeleteFunc(objects.DeadLetterFilters(), func(x objects.Option) bool { return x.Flag == "profile" })
}

// CatchUpCommand returns the command "belfry catch-up".
func CatchUpCommand(o *cmdutil.Options) *cobra.Command {
	var run confirmedReplayRun
	x := newRunner(o)
	cmd := &cobra.Command{
		Use: "catch-up SUBSCRIPTION --from TIME", Short: "Send past events to a new or corrected subscription",
		Long: usualWays + "This sends one subscription the kept events that it matches and its profile does not have, oldest\n" +
			"first. It counts them, asks for confirmation, and starts a replay (see \"belfry replay\").",
		Example: "  belfry catch-up reports --from 2h --dry-run\n  belfry catch-up reports --channel SMS --from 2026-12-31T00:00:00Z --yes",
		Args:    cmdutil.ExactArgs(1, "the ID of a subscription"), ValidArgsFunction: objects.CompleteIDs(o, x.r, "subscription"),
	}
	run.register(x, cmd, catchUpFilters())
	atFullSpeed(cmd)
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		f, err := run.filter(o, cmd, catchUpFilters())
		if err != nil {
			return err
		}
		f.SubscriptionID = args[0]
		if f.Channel == "" {
			if f.Channel, err = objects.SubscriptionChannel(cmd.Context(), o, x.r, args[0]); model.CodeOf(err) == model.CodeForbidden {
				return cmdutil.Usagef("--channel is required, because this key cannot look up the subscription")
			} else if err != nil {
				return err
			}
		}
		if err := x.open(); err != nil {
			return err
		}
		return x.startConfirmed(cmd.Context(), &f, run, "subscription "+f.SubscriptionID)
	}
	return cmd
}
