package cli

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/spf13/cobra"

	"example.com/belfry/api/client"
	"example.com/belfry/dispatch/event"
	"example.com/belfry/fsm/model"
)

// leadsToRecovery begins the help of the commands that do a part of what recover-events does.
const leadsToRecovery = "To send a profile all that it has missed, use \"belfry recover-events\".\n"

func recoverEventsCommand(o *Options) *cobra.Command {
	var run askingRun
	x := &objects{o: o, r: &remote{}, k: kindByName("replay")}
	cmd := &cobra.Command{
		Use: "recover-events PROFILE --from TIME", Short: "Send a profile the events that it has missed",
		Long: "Send a profile each event that failed, is waiting or was never sent, once, in all its channels. Events\n" +
			"that failed since --from are included however old they are. The command counts the events, asks for\n" +
			"confirmation, and starts a replay (see \"belfry replay\").",
		Example: "  belfry recover-events shop --from 2h\n  belfry recover-events shop --from 2026-12-31T00:00:00Z --yes",
		Args:    takes(1, "the ID of a profile"), ValidArgsFunction: completeIDs(o, x.r, kindByName("profile")),
	}
	run.register(x, cmd, timeRange())
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		f, err := run.filter(o, cmd, timeRange())
		if err != nil {
			return err
		}
		if err := x.open(); err != nil {
			return err
		}
		f.ProfileID, f.Recover = args[0], true
		return x.recoverEvents(cmd.Context(), &f, run)
	}
	return cmd
}

func (x *objects) recoverEvents(ctx context.Context, f *event.DeadFilter, run askingRun) error {
	req := client.RecoveryRequest{From: f.From, To: f.To, Rate: run.rate}
	n, err := x.client.CountRecovery(ctx, f.ProfileID, req)
	if err != nil {
		return err
	}
	run.warned = x.warnOfRepeats(n.MayRepeat)
	text, lacks := counted(f, event.ReplayCount{Count: n.Count, More: n.More})+byKind(n.Recovery), lackOf(f, n.Skipped, n.Coverage)
	if n.Earlier > 0 {
		text += fmt.Sprintf("; %d more failed before --from", n.Earlier)
	}
	switch show := run.dry || !run.yes && n.Count == 0 && !n.More; {
	case show && x.r.output != outputTable:
		return cmp.Or(x.r.print(x.o, n, nil), lacks)
	case show:
		return cmp.Or(x.r.done(x.o, "%s", text), lacks)
	case !run.yes:
		if err := x.confirmSending(ctx, text, lacks, "profile "+f.ProfileID); err != nil {
			return err
		}
	}
	job, err := x.client.Recover(ctx, f.ProfileID, req)
	if err != nil {
		return err
	}
	return x.started(ctx, &job, run.replayRun)
}

// byKind divides the events of a recovery.
func byKind(r event.Recovery) string {
	return fmt.Sprintf(" (%d failed, %d waiting, %d never sent)", r.Failed, r.Waiting, r.NeverSent)
}

// askingRun has the flags of the commands that count events since a time, and ask before they send them.
type askingRun struct {
	replayRun
	yes bool
}

func (run *askingRun) register(x *objects, cmd *cobra.Command, filters []option) {
	registerOptions(x.o, x.r, cmd, filters)
	run.replayRun.register(cmd)
	cmd.Flags().BoolVar(&run.yes, "yes", false, "skip the confirmation prompt")
	x.r.registerWithAccount(cmd, model.ScopeAdminEvents)
}

func (run *askingRun) filter(o *Options, cmd *cobra.Command, filters []option) (event.DeadFilter, error) {
	f, err := givenAs[event.DeadFilter](cmd, filters)
	switch {
	case err != nil:
		return f, err
	case f.From.IsZero():
		return f, usage("--from is required, such as 2h for the last two hours")
	case !run.yes && !run.dry && !o.Terminal:
		return f, usage("cannot prompt for confirmation without a terminal: count with --dry-run, then use --yes")
	}
	return f, nil
}

func catchUpFilters() []option {
	return slices.DeleteFunc(deadFilters(), func(x option) bool { return x.flag == "profile" })
}

func catchUpCommand(o *Options) *cobra.Command {
	var run askingRun
	x := &objects{o: o, r: &remote{}, k: kindByName("replay")}
	cmd := &cobra.Command{
		Use: "catch-up SUBSCRIPTION --from TIME", Short: "Send past events to a new or corrected subscription",
		Long: leadsToRecovery + "This sends one subscription the kept events that it matches and its profile does not have, oldest\n" +
			"first. It counts them, asks for confirmation, and starts a replay (see \"belfry replay\").",
		Example: "  belfry catch-up reports --from 2h --dry-run\n  belfry catch-up reports --channel SMS --from 2026-12-31T00:00:00Z --yes",
		Args:    takes(1, "the ID of a subscription"), ValidArgsFunction: completeIDs(o, x.r, kindByName("subscription")),
	}
	run.register(x, cmd, catchUpFilters())
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		f, err := run.filter(o, cmd, catchUpFilters())
		if err != nil {
			return err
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
			if run.warned = x.warnOfRepeats(n.MayRepeat); !run.yes {
				if n.Count == 0 && !n.More {
					return x.showCount(&f, n)
				}
				if err := x.confirmSending(cmd.Context(), counted(&f, n), lackOf(&f, n.Skipped, n.Coverage), "subscription "+f.SubscriptionID); err != nil {
					return err
				}
			}
		}
		return x.startReplay(cmd.Context(), req, run.replayRun)
	}
	return cmd
}

// confirmSending shows a count and what it lacks, and fails unless the user wants the events sent.
func (x *objects) confirmSending(ctx context.Context, count string, lacks error, to string) error {
	if lacks != nil {
		count += "\nwarning: " + lacks.Error()
	}
	answer, err := x.o.ask(ctx, fmt.Sprintf("%s\nSend them to the %s at %s? (yes/no) ", count, harmless(to), x.r.node(x.o)), false)
	if err != nil || answer != "yes" && answer != "y" {
		return errors.New("nothing was sent")
	}
	return nil
}
