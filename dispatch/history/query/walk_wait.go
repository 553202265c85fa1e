package query

import (
	"context"
	"slices"
	"time"

	"example.com/belfry/dispatch/event"
	"example.com/belfry/fsm/job"
	"example.com/belfry/fsm/model"
)

const (
	// maxWalks is the number of slots: how many jobs and counts on a node may read a page or make a step at a time.
	// The others wait, and accounts take turns. A job reports its wait after slotWaitNotice.
	maxWalks       = 16
	slotWaitNotice = 2 * time.Second
)

// These are the reasons for waiting that only the leader that runs a job knows. They are replicated in a separate
// step.
const (
	waitSlot     = "many replays are running, and accounts take turns"
	waitBacklog  = "too many deliveries are pending, or disk space is low"
	waitOrder    = "an earlier event must be delivered first, to keep the order"
	waitEndpoint = "the endpoint has yet to take the events that are queued for it"
	waitConflict = "an earlier replay or recovery of the same events is still running"
	waitNodes    = "part of the history is temporarily unavailable"
	waitRetry    = "an error interrupted it, and it will be retried"
)

// whyWait returns the reason why a job of an event group cannot continue, or "". It covers the reasons that every
// node can read from replicated state.
//
// INV query-wait-explained: a running job that does not advance says why, on every node.
func (s *Service) whyWait(group int, job *event.ReplayJob) string {
	o := &s.o
	switch {
	case s.account(job.Account).disabled:
		return "the account is disabled"
	case o.Outbox.Crowded(job.Account, o.MaxBacklog):
		return waitBacklog
	case !job.Filter.Matching():
		return ""
	case o.Index.ConfigIndex() < job.ConfigIndex:
		return "the subscription is still being replicated"
	}
	if why, _ := s.whyStop(job); why != "" { // the run reports an error
		return ""
	}
	switch p, err := o.Profile(job.Account, job.Filter.ProfileID); {
	case err != nil:
	case p.Disabled && job.Filter.Recover:
		return "the endpoint is disabled: enable it to continue"
	case p.Paused && job.Filter.Recover:
		return "the endpoint is paused: resume it to continue"
	case p.Disabled:
		return "the endpoint is disabled"
	}
	// Each group remembers only the deliveries that were made in it.
	for g, store := range o.Outbox.Of(job.Account) {
		if g < group && slices.ContainsFunc(store.Replays(job.Account), func(j event.ReplayJob) bool {
			return j.State == event.ReplayRunning && j.Filter.Matching() && j.Filter.ProfileID == job.Filter.ProfileID
		}) {
			return "an earlier catch-up or recovery of the same destination is still running"
		}
	}
	return ""
}

// slot is a walk's handle on one of the node's maxWalks slots.
//
// INV query-replays-take-turns: a slot is held for one page or step, and never while a job sleeps. So however many
// jobs other accounts run, an account waits for at most one turn of each.
type slot struct {
	turns   *model.Turns
	account string
	held    bool
	// onWait is called with the reason why the walk does not advance. It may be nil.
	onWait func(ctx context.Context, why string)
}

// acquire releases the slot, if it is held, and waits for the account's next turn.
func (s *slot) acquire(ctx context.Context) error {
	s.release()
	told := make(chan struct{})
	patience := time.AfterFunc(slotWaitNotice, func() {
		defer close(told)
		s.reportWait(ctx, waitSlot)
	})
	err := s.turns.Take(ctx, s.account)
	s.held = err == nil
	if !patience.Stop() {
		<-told
	}
	return err
}

func (s *slot) release() {
	if s.held {
		s.held = false
		s.turns.Give()
	}
}

// sleep releases the slot, reports the reason why, and sleeps for d. It returns false if ctx ends first.
func (s *slot) sleep(ctx context.Context, why string, d time.Duration) bool {
	s.release()
	s.reportWait(ctx, why)
	return job.Sleep(ctx, d)
}

func (s *slot) reportWait(ctx context.Context, why string) {
	if s.onWait != nil && why != "" {
		s.onWait(ctx, why)
	}
}
