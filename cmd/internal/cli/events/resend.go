package events

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"example.com/belfry/api/client"
	"example.com/belfry/cmd/internal/cli/cmdutil"
	"example.com/belfry/cmd/internal/cli/objects"
	"example.com/belfry/dispatch/event"
)

// resendFilters are the members of a replay's filter.
func resendFilters() []objects.Option {
	statuses := func() (names []string) {
		for _, s := range event.ReplayStatuses() {
			names = append(names, string(s))
		}
		return names
	}
	return append(slices.DeleteFunc(objects.DeadLetterFilters(), func(x objects.Option) bool { return x.Form == objects.FormPast }),
		objects.Option{Flag: "status", Field: "status", Help: "only deliveries with this `STATUS`: " + strings.Join(statuses(), ", ") + " (default UNDELIVERED)", Values: statuses},
		objects.Option{Flag: "from", Field: "from", Help: "only events accepted since this `TIME`, or a duration ago; with --status DEAD, dead letters created since then", Form: objects.FormPast},
		objects.Option{Flag: "to", Field: "to", Help: "only those before this `TIME`, or a duration ago", Form: objects.FormPast},
	)
}

// ResendCommand returns the command "belfry resend".
func ResendCommand(o *cmdutil.Options) *cobra.Command {
	var (
		req   client.ReplayRequest
		run   confirmedReplayRun
		probe bool
	)
	x := newRunner(o)
	cmd := &cobra.Command{
		Use: "resend [DELIVERY...]", Short: "Send delivered events again, or chosen pending and dead ones now",
		Long: "Resend deliveries by ID (see \"belfry event\"), or start a replay of all that match the flags, oldest\n" +
			"first (see \"belfry replay\"). Flags select delivered events only with --status DELIVERED or ANY, which\n" +
			"need --from or --event-id. The command then counts the deliveries and asks for confirmation.\n\n" +
			"To send a profile the events that it has missed, use \"belfry recover-events\".",
		Example: "  belfry resend 019ab5c0-7e11-7c3a-9d52-6f1b2a8c4e07\n  belfry resend --profile shop --status DELIVERED --from 2h\n" +
			"  belfry resend --profile shop --try",
		ValidArgsFunction: cobra.NoFileCompletions,
	}
	cmd.Flags().BoolVar(&probe, "try", false, "send one pending request of --profile now, and the rest only if it succeeds")
	run.register(x, cmd, resendFilters())
	cmd.RunE = func(cmd *cobra.Command, args []string) (err error) {
		if req.Filter, err = objects.DecodeOptions[event.DeadFilter](cmd, resendFilters()); err != nil {
			return err
		}
		switch profile := req.Filter.ProfileID; {
		case (len(args) > 0) == (req.Filter != event.DeadFilter{}):
			return cmdutil.Usagef("specify either delivery IDs or filters such as --profile and --status")
		case probe && (profile == "" || req.Filter != event.DeadFilter{ProfileID: profile}):
			return cmdutil.Usagef("--try requires --profile and no other filter")
		case run.dry && (probe || len(args) > 0):
			return cmdutil.Usagef("--dry-run requires filters, and cannot be combined with --try")
		}
		req.Filter.Status = cmp.Or(event.Status(strings.ToUpper(strings.TrimSpace(string(req.Filter.Status)))), event.StatusUndelivered)
		if req.Filter.Status == event.StatusDelivered || req.Filter.Status == event.StatusAny {
			return x.resendDelivered(cmd.Context(), &req.Filter, run)
		}
		switch err := x.open(); {
		case err != nil:
			return err
		case probe:
			return x.tryProfile(cmd.Context(), req.Filter.ProfileID)
		case len(args) > 0:
			return x.resendEach(cmd.Context(), args)
		}
		return x.startReplay(cmd.Context(), req, run.replayRun)
	}
	return cmd
}

// resendDelivered starts a replay that repeats what receivers already have.
func (x *runner) resendDelivered(ctx context.Context, f *event.DeadFilter, run confirmedReplayRun) error {
	if f.From.IsZero() && f.EventID == "" {
		return cmdutil.Usagef("--status %s sends delivered events again, so it requires --from, such as 2h for the last two hours, or --event-id", f.Status)
	}
	if err := run.canConfirm(x.o); err != nil {
		return err
	}
	if err := x.open(); err != nil {
		return err
	}
	to := "profile " + f.ProfileID
	if f.ProfileID == "" {
		to = "profiles of the whole account"
	}
	return x.startConfirmed(ctx, f, run, to)
}

func (x *runner) resendEach(ctx context.Context, ids []string) error {
	for _, id := range ids {
		resent, err := x.client.Resend(ctx, id, "")
		switch {
		case err != nil:
			return fmt.Errorf("delivery %s: %w", cmdutil.Escape(id), err)
		case resent.PreviousStatus.Final():
			err = x.report(resent, "delivery %s was %s and is pending again", cmdutil.Escape(id), resent.PreviousStatus)
		default:
			err = x.report(resent, "delivery %s is being sent now", cmdutil.Escape(id))
		}
		if err != nil {
			return err
		}
	}
	return nil
}

func (x *runner) tryProfile(ctx context.Context, id string) error {
	pending, err := x.client.RetryProfile(ctx, id)
	if err != nil {
		return err
	}
	result := map[string]int{"pending": pending}
	if pending == 0 {
		return x.report(result, "no pending deliveries for %s", cmdutil.Escape(id))
	}
	return x.report(result, "trying the endpoint of %s now; if it succeeds, all pending deliveries (%d) are sent", cmdutil.Escape(id), pending)
}
