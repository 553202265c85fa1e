package cli

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/spf13/cobra"

	"example.com/belfry/api/client"
	"example.com/belfry/dispatch/event"
	"example.com/belfry/fsm/model"
)

func catchUpFilters() []option {
	return slices.DeleteFunc(deadFilters(), func(x option) bool { return x.flag == "profile" })
}

func catchUpCommand(o *Options) *cobra.Command {
	var (
		run replayRun
		yes bool
	)
	x := &objects{o: o, r: &remote{}, k: kindByName("replay")}
	cmd := &cobra.Command{
		Use: "catch-up SUBSCRIPTION --from TIME", Short: "Send past events to a new or corrected subscription",
		Long: "Send a subscription the kept events that it matches, oldest first, including events that matched\n" +
			"nothing. Events that its profile already has are left out; it warns if the history cannot tell. The\n" +
			"command counts the events and asks for confirmation. It then starts a replay in the cluster, which\n" +
			"you can follow or cancel with \"belfry replay\".",
		Example: "  belfry catch-up reports --from 2h --dry-run\n  belfry catch-up reports --channel SMS --from 2026-12-31T00:00:00Z --yes",
		Args:    takes(1, "the ID of a subscription"), ValidArgsFunction: completeIDs(o, x.r, kindByName("subscription")),
	}
	registerOptions(o, x.r, cmd, catchUpFilters())
	run.register(cmd)
	cmd.Flags().BoolVar(&yes, "yes", false, "skip the confirmation prompt")
	x.r.registerWithAccount(cmd, model.ScopeAdminEvents)
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		f, err := givenAs[event.DeadFilter](cmd, catchUpFilters())
		switch ask := !yes && !run.dry; {
		case err != nil:
			return err
		case f.From.IsZero():
			return usage("--from is required, such as 2h for the last two hours")
		case ask && !o.Terminal:
			return usage("cannot prompt for confirmation without a terminal: count with --dry-run, then use --yes")
		}
		if f.SubscriptionID = args[0]; f.Channel == "" {
			subs := &objects{o: o, r: x.r, k: kindByName("subscription")}
			if err := subs.open(); err != nil {
				return err
			}
			if f.Channel, err = subs.channelOf(cmd.Context(), args[0]); model.CodeOf(err) == model.CodeForbidden {
				return usage("--channel is required, because this key cannot look up the subscription")
			} else if err != nil {
				return err
			}
		}
		if err := x.open(); err != nil {
			return err
		}
		req := client.ReplayRequest{Filter: f, Rate: run.rate}
		if !run.dry {
			n, err := x.client.CountReplay(cmd.Context(), req)
			if err != nil {
				return err
			}
			if run.warned = x.warnOfRepeats(n.MayRepeat); !yes {
				if send, err := x.confirmCatchUp(cmd.Context(), req, n); !send {
					return err
				}
			}
		}
		return x.startReplay(cmd.Context(), req, run)
	}
	return cmd
}

// confirmCatchUp shows the count, and asks if there is something to send.
func (x *objects) confirmCatchUp(ctx context.Context, req client.ReplayRequest, n event.ReplayCount) (send bool, _ error) {
	if n.Count == 0 && !n.More {
		return false, x.showCount(&req.Filter, n)
	}
	question := counted(&req.Filter, n) + "\n"
	if err := lackOf(&req.Filter, n.Skipped, n.Coverage); err != nil {
		question += "warning: " + err.Error() + "\n"
	}
	answer, err := x.o.ask(ctx, fmt.Sprintf("%sSend them to the subscription %s at %s? (yes/no) ", question, harmless(req.Filter.SubscriptionID), x.r.node(x.o)), false)
	if err != nil || answer != "yes" && answer != "y" {
		return false, errors.New("nothing was sent")
	}
	return true, nil
}
