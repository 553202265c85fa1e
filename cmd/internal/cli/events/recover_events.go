package events

import (
	"cmp"
	"context"
	"fmt"

	"github.com/spf13/cobra"

	"example.com/belfry/api/client"
	"example.com/belfry/cmd/internal/cli/cmdutil"
	"example.com/belfry/cmd/internal/cli/objects"
	"example.com/belfry/dispatch/event"
)

// usualWays begins the help of the commands that send events again in special cases.
const usualWays = "This command is for a special case. To send a profile the events that it has missed, use\n" +
	"\"belfry recover-events\". To send delivered events again, use \"belfry resend\".\n\n"

// RecoverEventsCommand returns the command "belfry recover-events".
func RecoverEventsCommand(o *cmdutil.Options) *cobra.Command {
	var run confirmedReplayRun
	x := newRunner(o)
	cmd := &cobra.Command{
		Use: "recover-events PROFILE --from TIME", Short: "Send a profile the events that it has missed",
		Long: "Send a profile each event that failed, is waiting or was never sent, once, in all its channels. Events\n" +
			"that failed since --from are included however old they are. The command counts the events, asks for\n" +
			"confirmation, and starts a replay (see \"belfry replay\").\n\n" +
			"To send delivered events again, use \"belfry resend\".",
		Example: "  belfry recover-events shop --from 2h\n  belfry recover-events shop --from 2026-12-31T00:00:00Z --yes",
		Args:    cmdutil.ExactArgs(1, "the ID of a profile"), ValidArgsFunction: objects.CompleteIDs(o, x.r, "profile"),
	}
	run.register(x, cmd, objects.TimeRange())
	atFullSpeed(cmd)
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		f, err := run.filter(o, cmd, objects.TimeRange())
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

func (x *runner) recoverEvents(ctx context.Context, f *event.DeadFilter, run confirmedReplayRun) error {
	req := client.RecoveryRequest{From: f.From, To: f.To, Rate: run.rate}
	if run.yes && !run.dry {
		return x.startRecovery(ctx, f.ProfileID, req, run.replayRun)
	}
	x.o.Progress("counting")
	n, err := x.client.CountRecovery(ctx, f.ProfileID, req)
	x.o.Progress("")
	if err != nil {
		return err
	}
	run.warned = x.warnIfMayRepeat(n.MayRepeat)
	text, incomplete := counted(f, event.ReplayCount{Count: n.Count, More: n.More})+recoveryBreakdown(n.Recovery), incompleteError(f, n.Skipped, n.Coverage)
	if n.Earlier > 0 {
		text += fmt.Sprintf("; %d more failed before --from", n.Earlier)
	}
	if run.dry || n.Count == 0 && !n.More {
		return cmp.Or(x.report(n, "%s", text), incomplete)
	}
	if err := x.confirmSending(ctx, text, incomplete, "profile "+f.ProfileID); err != nil {
		return err
	}
	return x.startRecovery(ctx, f.ProfileID, req, run.replayRun)
}

func (x *runner) startRecovery(ctx context.Context, profileID string, req client.RecoveryRequest, run replayRun) error {
	job, err := x.client.Recover(ctx, profileID, req)
	if err != nil {
		return err
	}
	return x.followOrDetach(ctx, &job, run)
}

// recoveryBreakdown returns, in parentheses, how many events of a recovery have failed, are waiting and
// were never sent.
func recoveryBreakdown(r event.Recovery) string {
	return fmt.Sprintf(" (%d failed, %d waiting, %d never sent)", r.Failed, r.Waiting, r.NeverSent)
}
