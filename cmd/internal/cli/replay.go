package cli

import (
	"context"
	"fmt"

	"github.com/spf13/cobra"

	"example.com/belfry/api/client"
	"example.com/belfry/dispatch/event"
	"example.com/belfry/fsm/model"
)

func replayCommand(o *Options) *cobra.Command {
	cmd := group(&cobra.Command{
		Use: "replay", Short: "Deliver dead letters again",
		Long: "Start, follow or cancel a replay of dead letters. Replays run in the cluster and continue after this\n" +
			"command exits. Use \"belfry get replays\" to list them.",
	})
	for _, sub := range []func(*objects) *cobra.Command{startReplayCommand, followReplayCommand, cancelReplayCommand} {
		x := &objects{o: o, r: &remote{}, k: kindByName("replay")}
		c := sub(x)
		x.r.registerWithAccount(c, model.ScopeAdminEvents)
		cmd.AddCommand(c)
	}
	return cmd
}

func startReplayCommand(x *objects) *cobra.Command {
	var (
		all, detach bool
		rate        int
	)
	cmd := &cobra.Command{
		Use: "start [DELIVERY...]", Short: "Replay dead letters by ID or by filter",
		Long: "Replay individual dead letters by delivery ID, or all that match the flags. With flags, the command\n" +
			"shows progress until all of them are pending again.",
		Example:           "  belfry replay start --profile shop --from 2h\n  belfry replay start --all --rate 10",
		ValidArgsFunction: completeIDs(x.o, x.r, kindByName("dead-letter")),
	}
	registerOptions(x.o, x.r, cmd, deadFilters())
	f := cmd.Flags()
	f.BoolVar(&all, "all", false, "replay all dead letters of the account")
	f.IntVar(&rate, "rate", 0, fmt.Sprintf("deliveries per second (default %d)", event.DefaultReplayRate))
	f.BoolVar(&detach, "detach", false, "return without waiting for the replay to finish")
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		filter, err := givenAs[event.DeadFilter](cmd, deadFilters())
		if err != nil {
			return err
		}
		filtered := filter != event.DeadFilter{}
		given := 0
		for _, way := range []bool{len(args) > 0, filtered, all} {
			if way {
				given++
			}
		}
		if given != 1 {
			return usage("specify exactly one of: delivery IDs, filters such as --profile, or --all")
		}
		if err := x.open(); err != nil {
			return err
		}
		for _, id := range args {
			if err := x.client.ReplayDeadLetter(cmd.Context(), id); err != nil {
				return err
			}
			if err := x.r.done(x.o, "delivery %s is pending again", harmless(id)); err != nil {
				return err
			}
		}
		if len(args) > 0 {
			return nil
		}
		return x.startReplay(cmd.Context(), client.ReplayRequest{Filter: filter, Rate: rate, All: all}, detach)
	}
	return cmd
}

func (x *objects) startReplay(ctx context.Context, req client.ReplayRequest, detach bool) error {
	job, err := x.client.StartReplay(ctx, req)
	if err != nil {
		return err
	}
	if detach {
		return x.showReplay(&job)
	}
	return x.follow(ctx, job.ID)
}

func followReplayCommand(x *objects) *cobra.Command {
	return &cobra.Command{
		Use: "follow ID", Short: "Wait until a replay is done", Args: takes(1, "one ID"), ValidArgsFunction: completeIDs(x.o, x.r, x.k),
		RunE: x.opened(func(cmd *cobra.Command, args []string) error { return x.follow(cmd.Context(), args[0]) }),
	}
}

func cancelReplayCommand(x *objects) *cobra.Command {
	return &cobra.Command{
		Use: "cancel ID", Short: "Cancel a replay", Long: "Cancel a replay. Deliveries that were already replayed are not affected.",
		Args: takes(1, "one ID"), ValidArgsFunction: completeIDs(x.o, x.r, x.k),
		RunE: x.opened(func(cmd *cobra.Command, args []string) error {
			job, err := x.client.CancelReplay(cmd.Context(), args[0])
			if err != nil {
				return err
			}
			return x.showReplay(&job)
		}),
	}
}

// follow waits for the end of a replay, and fails if that is not its success.
func (x *objects) follow(ctx context.Context, id string) error {
	defer x.o.progress("")
	for {
		job, err := x.client.Replay(ctx, id)
		switch {
		case ctx.Err() != nil:
			return fmt.Errorf("the replay is still running: use \"belfry replay follow %s\" or \"belfry replay cancel %s\"", id, id)
		case err != nil:
			return err
		case job.State == event.ReplayCancelled:
			return fmt.Errorf("the replay was cancelled after %d of %d %s", job.Replayed, job.Total, replayed(&job))
		case job.State != event.ReplayRunning && job.Incomplete:
			return fmt.Errorf("%d deliveries are pending again, but a node was unreachable and its deliveries may be missing: run the command again when it is back", job.Replayed)
		case job.State != event.ReplayRunning:
			x.o.progress("")
			return x.showReplay(&job)
		}
		x.o.progress("%d of %d %s replayed", job.Replayed, job.Total, replayed(&job))
		_ = sleep(ctx, waitEvery) // the next round checks ctx
	}
}

func (x *objects) showReplay(job *event.ReplayJob) error {
	if x.r.output != outputTable {
		return x.r.print(x.o, job, nil)
	}
	return x.r.done(x.o, "replay %s is %s: %d of %d %s are pending again", job.ID, job.State, job.Replayed, job.Total, replayed(job))
}

// replayed names what a job counts.
func replayed(job *event.ReplayJob) string {
	if job.Filter.Walks() {
		return "deliveries"
	}
	return "dead letters"
}
