package events

import (
	"context"
	"errors"
	"fmt"

	"github.com/spf13/cobra"

	"example.com/belfry/cmd/internal/cli/internal/cmdutil"
	"example.com/belfry/cmd/internal/cli/internal/objects"
	"example.com/belfry/dispatch/event"
	"example.com/belfry/fsm/model"
)

// askingRun has the flags of the commands that count events since a time, and ask before they send them.
type askingRun struct {
	replayRun
	yes bool
}

func (run *askingRun) register(x *runner, cmd *cobra.Command, filters []objects.Option) {
	objects.RegisterOptions(x.o, x.r, cmd, filters)
	run.replayRun.register(cmd)
	cmd.Flags().BoolVar(&run.yes, "yes", false, "skip the confirmation prompt")
	x.r.RegisterWithAccount(cmd, model.ScopeAdminEvents)
}

func (run *askingRun) filter(o *cmdutil.Options, cmd *cobra.Command, filters []objects.Option) (event.DeadFilter, error) {
	f, err := objects.DecodeOptions[event.DeadFilter](cmd, filters)
	switch {
	case err != nil:
		return f, err
	case f.From.IsZero():
		return f, cmdutil.Usagef("--from is required, such as 2h for the last two hours")
	case !run.yes && !run.dry && !o.Terminal:
		return f, cmdutil.Usagef("cannot prompt for confirmation without a terminal: count with --dry-run, then use --yes")
	}
	return f, nil
}

// confirmSending shows a count and what it lacks, and fails unless the user wants the events sent.
func (x *runner) confirmSending(ctx context.Context, count string, lacks error, to string) error {
	if lacks != nil {
		count += "\nwarning: " + lacks.Error()
	}
	answer, err := x.o.Ask(ctx, fmt.Sprintf("%s\nSend them to the %s at %s? (yes/no) ", count, cmdutil.Escape(to), x.r.NodeURL(x.o)), false)
	if err != nil || answer != "yes" && answer != "y" {
		return errors.New("nothing was sent")
	}
	return nil
}
