package events

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"example.com/belfry/api/client"
	"example.com/belfry/cmd/internal/cli/cmdutil"
	"example.com/belfry/cmd/internal/cli/objects"
	"example.com/belfry/dispatch/event"
	"example.com/belfry/fsm/job"
	"example.com/belfry/fsm/model"
)

// ReplayCommand returns the command "belfry replay".
func ReplayCommand(o *cmdutil.Options) *cobra.Command {
	cmd := cmdutil.Group(&cobra.Command{
		Use: "replay", Short: "Deliver only dead letters again, or follow or cancel a running replay",
		Long: usualWays + "A replay is a job that runs in the cluster. \"start\" makes one for dead letters only. \"follow\" and\n" +
			"\"cancel\" also take the jobs of recover-events, resend and catch-up. \"belfry get replays\" lists them.",
		Example: cmdutil.Examples("belfry replay start --profile shop --from 2h", "belfry replay cancel 01a2e0a8-22d3-7918-a055-89b1e4132ba4"),
	})
	for _, sub := range []func(*runner) *cobra.Command{startReplayCommand, followReplayCommand, cancelReplayCommand} {
		x := newRunner(o)
		c := sub(x)
		x.r.RegisterWithAccount(c, model.ScopeAdminEvents)
		cmdutil.Add(cmd, c)
	}
	return cmd
}

func startReplayCommand(x *runner) *cobra.Command {
	var (
		all bool
		run replayRun
	)
	cmd := &cobra.Command{
		Use: "start [DELIVERY...]", Short: "Replay dead letters by ID or by filter",
		Long: usualWays + "Replay individual dead letters by delivery ID, or all that match the flags. With flags, the command\n" +
			"shows progress until all of them are pending again.",
		Example:           "  belfry replay start --profile shop --from 2h\n  belfry replay start --all --rate 10",
		ValidArgsFunction: objects.CompleteIDs(x.o, x.r, "dead-letter"),
	}
	objects.RegisterOptions(x.o, x.r, cmd, objects.DeadLetterFilters())
	cmd.Flags().BoolVar(&all, "all", false, "replay all dead letters of the account")
	run.register(cmd)
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		filter, err := objects.DecodeOptions[event.DeadFilter](cmd, objects.DeadLetterFilters())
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
			return cmdutil.Usagef("specify exactly one of: delivery IDs, filters such as --profile, or --all")
		}
		if run.dry && len(args) > 0 {
			return cmdutil.Usagef("--dry-run requires filters or --all")
		}
		if err := x.open(); err != nil {
			return err
		}
		for _, id := range args {
			if err := x.client.ReplayDeadLetter(cmd.Context(), id); err != nil {
				return err
			}
			if err := x.r.PrintMessage(x.o, "delivery %s is pending again", cmdutil.Escape(id)); err != nil {
				return err
			}
		}
		if len(args) > 0 {
			return nil
		}
		return x.startReplay(cmd.Context(), client.ReplayRequest{Filter: filter, All: all}, run)
	}
	return cmd
}

// replayRun has the flags of all commands that start a replay.
type replayRun struct {
	rate        int
	detach, dry bool
	warned      bool // the warning about repeated events has been printed
}

func (run *replayRun) register(cmd *cobra.Command) {
	f := cmd.Flags()
	f.IntVar(&run.rate, "rate", 0, fmt.Sprintf("deliveries per second (default %d)", event.DefaultReplayRate))
	f.BoolVar(&run.detach, "detach", false, "return without waiting for the replay to finish")
	f.BoolVar(&run.dry, "dry-run", false, "only count what would be sent")
}

func (x *runner) startReplay(ctx context.Context, req client.ReplayRequest, run replayRun) error {
	req.Rate = run.rate
	if run.dry {
		n, err := x.client.CountReplay(ctx, req)
		if err != nil {
			return err
		}
		return x.showCount(&req.Filter, n)
	}
	job, err := x.client.StartReplay(ctx, req)
	if err != nil {
		return err
	}
	return x.followOrDetach(ctx, &job, run)
}

// followOrDetach waits for the end of a replay that has just been started. With --detach, it only prints
// the replay's state.
func (x *runner) followOrDetach(ctx context.Context, job *event.ReplayJob, run replayRun) error {
	run.warned = run.warned || x.warnIfMayRepeat(job.MayRepeat)
	if run.detach {
		return x.showReplay(job)
	}
	return x.follow(ctx, job.ID, run.warned)
}

func followReplayCommand(x *runner) *cobra.Command {
	return &cobra.Command{
		Use: "follow ID", Short: "Wait until a replay is done", Args: cmdutil.ExactArgs(1, "one ID"), ValidArgsFunction: objects.CompleteIDs(x.o, x.r, "replay"),
		Example: "  belfry replay follow 01a2e0a8-22d3-7918-a055-89b1e4132ba4",
		RunE:    x.opened(func(cmd *cobra.Command, args []string) error { return x.follow(cmd.Context(), args[0], false) }),
	}
}

func cancelReplayCommand(x *runner) *cobra.Command {
	return &cobra.Command{
		Use: "cancel ID", Short: "Cancel a replay", Long: "Cancel a replay. Deliveries that were already replayed are not affected.",
		Example: "  belfry replay cancel 01a2e0a8-22d3-7918-a055-89b1e4132ba4",
		Args:    cmdutil.ExactArgs(1, "one ID"), ValidArgsFunction: objects.CompleteIDs(x.o, x.r, "replay"),
		RunE: x.opened(func(cmd *cobra.Command, args []string) error {
			job, err := x.client.CancelReplay(cmd.Context(), args[0])
			if err != nil {
				return err
			}
			return x.showReplay(&job)
		}),
	}
}

// logProgress is the time between two lines of progress in a file or a pipe.
const logProgress = 5 * time.Second

// progressOf says how far a replay is, as in "3 of 10 events", or "3 events" if its total is not known.
func progressOf(job *event.ReplayJob) string {
	if job.Counting {
		return fmt.Sprint(job.Replayed, " ", replayed(&job.Filter))
	}
	return fmt.Sprint(job.Replayed, " of ", job.Total, " ", replayed(&job.Filter))
}

func stillCounting(job *event.ReplayJob) string {
	if job.Counting && job.State == event.ReplayRunning {
		return "; still counting the rest"
	}
	return ""
}

// follow waits for the end of a replay, and fails if that is not its success.
func (x *runner) follow(ctx context.Context, id string, warned bool) error {
	defer x.o.Progress("")
	for told, logged := "", time.Now(); ; {
		replay, err := x.client.Replay(ctx, id)
		warned = warned || x.warnIfMayRepeat(replay.MayRepeat)
		switch {
		case ctx.Err() != nil:
			return fmt.Errorf("the replay is still running: use \"belfry replay follow %s\" or \"belfry replay cancel %s\"", id, id)
		case err != nil:
			return err
		case replay.State != event.ReplayRunning:
			x.o.Progress("")
			return x.showOutcome(&replay)
		}
		if replay.WaitReason != "" && replay.WaitReason != told {
			x.o.Progress("")
			_ = x.o.Note("the replay is waiting: %s", cmdutil.Escape(replay.WaitReason))
			told = replay.WaitReason
		}
		x.o.Progress("%s replayed%s", progressOf(&replay), stillCounting(&replay))
		if !x.o.StderrIsTerminal() && time.Since(logged) >= logProgress {
			_ = x.o.Note("%s replayed%s", progressOf(&replay), stillCounting(&replay))
			logged = time.Now()
		}
		job.Sleep(ctx, cmdutil.PollInterval) // the next round checks ctx
	}
}

// showOutcome prints a replay that has ended. It returns an error if the replay was cancelled or has left
// something out.
func (x *runner) showOutcome(job *event.ReplayJob) error {
	switch missing := job.Coverage().Besides(job.Skipped); {
	case job.State == event.ReplayCancelled:
		return errors.New(strings.TrimSuffix(fmt.Sprintf("the replay was cancelled after %s: %s", progressOf(job), cmdutil.Escape(job.Reason)), ": "))
	case job.Incomplete && job.Gaps == nil:
		return fmt.Errorf("%d deliveries are pending again, but a node was unreachable and its deliveries may be missing: run the command again when it is back", job.Replayed)
	case job.Filter.Walks() && !job.Filter.Matching() && slices.ContainsFunc(missing.Gaps, func(g event.Gap) bool { return !g.Skips() }): // documented with exit code 1
		return fmt.Errorf("%d deliveries are pending again, but the result may be incomplete: %s", job.Replayed, incompleteReason(&job.Filter, job.Skipped, missing))
	}
	return cmp.Or(x.showReplay(job), incompleteError(&job.Filter, job.Skipped, job.Coverage()))
}

// incompleteReason says which events a replay leaves out, and why. It returns "" if the replay is complete.
func incompleteReason(f *event.DeadFilter, skipped event.Skipped, c event.Coverage) string {
	why := c.Besides(skipped).Why()
	if n := skipped.Total(); n > 0 {
		why = strings.TrimSuffix(fmt.Sprintf("%s skipped (%s); %s", countWithUnit(f, n), skipped.Why(), why), "; ")
	}
	if skipped.NotKept > 0 && !f.Walks() {
		why += `; "belfry resend" also sends the dead letters that only the history has`
	}
	if skipped.Deleted > 0 && f.Status != event.StatusDelivered {
		why += `; "belfry recover-events" sends the undelivered events that the current subscriptions match`
	}
	if skipped.Filtered > 0 {
		why += `; "belfry evaluate" shows what a filter makes of an event`
	}
	return why
}

// incompleteError returns an error that wraps ErrIncomplete if a replay leaves events out, and nil
// otherwise.
func incompleteError(f *event.DeadFilter, skipped event.Skipped, c event.Coverage) error {
	if why := incompleteReason(f, skipped, c); why != "" {
		return fmt.Errorf("%w: %s", cmdutil.ErrIncomplete, why)
	}
	return nil
}

// warnIfMayRepeat warns that receivers may get events twice if mayRepeat is set. It reports whether it has
// warned.
func (x *runner) warnIfMayRepeat(mayRepeat bool) bool {
	if mayRepeat {
		_ = x.o.Note("warning: the history cannot tell whether some of these events were already sent, so receivers may get them twice")
	}
	return mayRepeat
}

func (x *runner) showReplay(job *event.ReplayJob) error {
	are := "pending again"
	if job.Filter.Matching() {
		are = "queued"
	}
	if job.Filter.Recover {
		are += recoveryBreakdown(job.Recovered)
	}
	are += stillCounting(job)
	if job.WaitReason != "" {
		are += "; it is waiting: " + cmdutil.Escape(job.WaitReason)
	}
	return x.report(job, "replay %s is %s: %s are %s", job.ID, job.State, progressOf(job), are)
}

// showCount prints the count of a dry run. It returns ErrIncomplete if the replay would leave events out.
func (x *runner) showCount(f *event.DeadFilter, n event.ReplayCount) error {
	incomplete := incompleteError(f, n.Skipped, n.Coverage)
	x.warnIfMayRepeat(n.MayRepeat)
	text := counted(f, n)
	if n.Count == 0 {
		text += x.r.HistoryNote(n.Coverage)
	}
	return cmp.Or(x.report(n, "%s", text), incomplete)
}

func counted(f *event.DeadFilter, n event.ReplayCount) string {
	text := countWithUnit(f, n.Count) + " would be sent"
	if n.More {
		text = "at least " + text
	}
	if n.AlreadySent > 0 && f.CatchesUp() {
		text += fmt.Sprintf("; the profile already has %d", n.AlreadySent)
	}
	return text
}

// countWithUnit returns n with the unit that a replay with filter f counts, such as "1 event" or "2 dead
// letters".
func countWithUnit(f *event.DeadFilter, n int) string {
	what := replayed(f)
	if n == 1 {
		what = strings.TrimSuffix(strings.Replace(what, "ies", "y", 1), "s")
	}
	return fmt.Sprint(n, " ", what)
}

// replayed names what a job counts.
func replayed(f *event.DeadFilter) string {
	switch {
	case f.Matching():
		return "events"
	case f.Walks():
		return "deliveries"
	}
	return "dead letters"
}
