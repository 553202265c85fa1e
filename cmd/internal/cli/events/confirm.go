package events

import (
	"context"
	"errors"
	"fmt"

	"github.com/spf13/cobra"

	"example.com/belfry/api/client"
	"example.com/belfry/cmd/internal/cli/cmdutil"
	"example.com/belfry/cmd/internal/cli/objects"
	"example.com/belfry/dispatch/event"
	"example.com/belfry/fsm/model"
)

// confirmedReplayRun has the flags of catch-up, recover-events and resend, which count the events since a
// time and ask for confirmation before they start a replay.
type confirmedReplayRun struct {
	replayRun
	yes bool
}

func (run *confirmedReplayRun) register(x *runner, cmd *cobra.Command, filters []objects.Option) {
	objects.RegisterOptions(x.o, x.r, cmd, filters)
	run.replayRun.register(cmd)
	cmd.Flags().BoolVar(&run.yes, "yes", false, "skip the confirmation prompt")
	x.r.RegisterWithAccount(cmd, model.ScopeAdminEvents)
}

// atFullSpeed describes --rate for a job that keeps to the pace of its endpoint.
func atFullSpeed(cmd *cobra.Command) {
	cmd.Flags().Lookup("rate").Usage = "most events per second (default: as fast as the endpoint takes them)"
}

// filter returns the event filter that the flags give. It fails if --from is missing, or if confirmation is
// needed and there is no terminal.
func (run *confirmedReplayRun) filter(o *cmdutil.Options, cmd *cobra.Command, filters []objects.Option) (event.DeadFilter, error) {
	f, err := objects.DecodeOptions[event.DeadFilter](cmd, filters)
	switch {
	case err != nil:
		return f, err
	case f.From.IsZero():
		return f, cmdutil.Usagef("--from is required, such as 2h for the last two hours")
	}
	return f, run.canConfirm(o)
}

// canConfirm fails if confirmation is needed and there is no terminal.
func (run *confirmedReplayRun) canConfirm(o *cmdutil.Options) error {
	if !run.yes && !run.dry && !o.Terminal {
		return cmdutil.Usagef("cannot prompt for confirmation without a terminal: count with --dry-run, then use --yes")
	}
	return nil
}

// startConfirmed counts what a replay would send, and starts it if the user agrees. to names the receiver.
func (x *runner) startConfirmed(ctx context.Context, f *event.DeadFilter, run confirmedReplayRun, to string) error {
	req := client.ReplayRequest{Filter: *f, Rate: run.rate}
	if run.dry || run.yes {
		return x.startReplay(ctx, req, run.replayRun)
	}
	x.o.Progress("counting")
	n, err := x.client.CountReplay(ctx, req)
	x.o.Progress("")
	if err != nil {
		return err
	}
	if n.Count == 0 && !n.More {
		return x.showCount(f, n)
	}
	run.warned = x.warnIfMayRepeat(n.MayRepeat)
	if err := x.confirmSending(ctx, counted(f, n), incompleteError(f, n.Skipped, n.Coverage), to); err != nil {
		return err
	}
	return x.startReplay(ctx, req, run.replayRun)
}

// confirmSending prints count, with incomplete as a warning if it is not nil, and asks whether to send the
// events. It returns an error unless the user agrees. to names the receiver, such as "profile shop".
func (x *runner) confirmSending(ctx context.Context, count string, incomplete error, to string) error {
	if incomplete != nil {
		count += "\nwarning: " + incomplete.Error()
	}
	if !x.o.Confirm(ctx, fmt.Sprintf("%s\nSend them to the %s at %s?", count, cmdutil.Escape(to), x.r.NodeURL(x.o))) {
		return errors.New("nothing was sent")
	}
	return nil
}
