package query

import (
	"context"
	"slices"
	"time"

	"example.com/belfry/dispatch/event"
	"example.com/belfry/fsm/model"
)

const (
	// maxWalks is how many jobs and counts of a node read a page or make a step at a time. The others
	// wait for a place, accounts in turns, and a job says so after placePatience.
	maxWalks      = 16
	placePatience = 2 * time.Second
)

// Why a job waits, as far as only its leader knows. They are replicated with a step of their own.
const (
	waitPlace = "many replays are running, and accounts take turns"
	waitRoom  = "too many deliveries are pending, or disk space is low"
	waitOrder = "an earlier event must be delivered first, to keep the order"
	waitRival = "an earlier replay or recovery of the same events is still running"
	waitNodes = "part of the history is temporarily unavailable"
	waitRetry = "an error interrupted it, and it will be retried"
)

// whyWait returns why a job of an event group cannot go on, as far as every node knows; empty: it can.
//
// INV query-wait-explained: a running job that does not advance says why, on every node.
func (s *Service) whyWait(group int, job *event.ReplayJob) string {
	o := &s.o
	switch {
	case s.account(job.Account).disabled:
		return "the account is disabled"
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

// place is a walk's hold on one of maxWalks.
//
// INV query-replays-take-turns: a place is held for one page or step, and never while a job rests, so
// however many jobs other accounts run, an account waits for at most one turn of each.
type place struct {
	turns   *model.Turns
	account string
	held    bool
	// waits is told why the walk does not advance. It may be nil.
	waits func(ctx context.Context, why string)
}

// next ends the turn, if there is one, and waits for another.
func (p *place) next(ctx context.Context) error {
	p.leave()
	told := make(chan struct{})
	patience := time.AfterFunc(placePatience, func() {
		defer close(told)
		p.tell(ctx, waitPlace)
	})
	err := p.turns.Take(ctx, p.account)
	if p.held = err == nil; !patience.Stop() {
		<-told
	}
	return err
}

func (p *place) leave() {
	if p.held {
		p.held = false
		p.turns.Give()
	}
}

// rest leaves the place for a while, and reports false if ctx ends first.
func (p *place) rest(ctx context.Context, why string, d time.Duration) bool {
	p.leave()
	p.tell(ctx, why)
	return pause(ctx, d)
}

func (p *place) tell(ctx context.Context, why string) {
	if p.waits != nil && why != "" {
		p.waits(ctx, why)
	}
}
