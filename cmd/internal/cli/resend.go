package cli

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"example.com/belfry/api/client"
	"example.com/belfry/dispatch/event"
	"example.com/belfry/fsm/model"
)

// resendFilters are the members of a replay's filter.
func resendFilters() []option {
	statuses := func() (names []string) {
		for _, s := range event.ReplayStatuses() {
			names = append(names, string(s))
		}
		return names
	}
	return append(slices.DeleteFunc(deadFilters(), func(x option) bool { return x.form == formPast }),
		option{flag: "status", at: "status", help: "only deliveries with this `STATUS`: " + strings.Join(statuses(), ", ") + " (default UNDELIVERED)", values: statuses},
		option{flag: "from", at: "from", help: "only events accepted since this `TIME`, or a duration ago; with --status DEAD, dead letters created since then", form: formPast},
		option{flag: "to", at: "to", help: "only those before this `TIME`, or a duration ago", form: formPast},
	)
}

func resendCommand(o *Options) *cobra.Command {
	var (
		req   client.ReplayRequest
		run   replayRun
		probe bool
	)
	x := newRunner(o)
	cmd := &cobra.Command{
		Use: "resend [DELIVERY...]", Short: "Send pending deliveries now, or resend delivered and dead ones",
		Long: leadsToRecovery + "This resends deliveries by ID (see \"belfry event\"), or starts a replay of all that match the flags,\n" +
			"oldest first (see \"belfry replay\").",
		Example: "  belfry resend 019ab5c0-7e11-7c3a-9d52-6f1b2a8c4e07\n  belfry resend --profile shop --status DELIVERED --from 2h\n" +
			"  belfry resend --profile shop --try",
		ValidArgsFunction: cobra.NoFileCompletions,
	}
	registerOptions(o, x.r, cmd, resendFilters())
	run.register(cmd)
	cmd.Flags().BoolVar(&probe, "try", false, "send one pending request of --profile now, and the rest only if it succeeds")
	x.r.registerWithAccount(cmd, model.ScopeAdminEvents)
	cmd.RunE = func(cmd *cobra.Command, args []string) (err error) {
		if req.Filter, err = givenAs[event.DeadFilter](cmd, resendFilters()); err != nil {
			return err
		}
		switch profile := req.Filter.ProfileID; {
		case (len(args) > 0) == (req.Filter != event.DeadFilter{}):
			return usage("specify either delivery IDs or filters such as --profile and --status")
		case probe && (profile == "" || req.Filter != event.DeadFilter{ProfileID: profile}):
			return usage("--try requires --profile and no other filter")
		case run.dry && (probe || len(args) > 0):
			return usage("--dry-run requires filters, and cannot be combined with --try")
		}
		switch err := x.open(); {
		case err != nil:
			return err
		case probe:
			return x.tryProfile(cmd.Context(), req.Filter.ProfileID)
		case len(args) > 0:
			return x.resendEach(cmd.Context(), args)
		}
		if req.Filter.Status = event.Status(strings.ToUpper(string(req.Filter.Status))); req.Filter.Status == "" {
			req.Filter.Status = event.StatusUndelivered
		}
		return x.startReplay(cmd.Context(), req, run)
	}
	return cmd
}

func (x *runner) resendEach(ctx context.Context, ids []string) error {
	for _, id := range ids {
		resent, err := x.client.Resend(ctx, id, "")
		switch {
		case err != nil:
			return fmt.Errorf("delivery %s: %w", harmless(id), err)
		case x.r.output != outputTable:
			err = x.r.print(x.o, resent, nil)
		case resent.PreviousStatus.Final():
			err = x.r.done(x.o, "delivery %s was %s and is pending again", harmless(id), resent.PreviousStatus)
		default:
			err = x.r.done(x.o, "delivery %s is being sent now", harmless(id))
		}
		if err != nil {
			return err
		}
	}
	return nil
}

func (x *runner) tryProfile(ctx context.Context, id string) error {
	switch pending, err := x.client.RetryProfile(ctx, id); {
	case err != nil:
		return err
	case x.r.output != outputTable:
		return x.r.print(x.o, map[string]int{"pending": pending}, nil)
	case pending == 0:
		return x.r.done(x.o, "no pending deliveries for %s", harmless(id))
	default:
		return x.r.done(x.o, "trying the endpoint of %s now; if it succeeds, all pending deliveries (%d) are sent", harmless(id), pending)
	}
}
