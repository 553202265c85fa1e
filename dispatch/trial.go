package dispatch

import (
	"time"

	"example.com/belfry/dispatch/internal/flow"
)

const (
	// firstTrials is how many requests an account may initially have in flight
	// to destinations that nothing is known about. Whatever becomes of those,
	// one more may start every trialPause.
	firstTrials = 32
	trialPause  = time.Second / 32
	// trialCut: a trial without an answer reduces the account's window of
	// trials by this fraction 1/n.
	trialCut = 64
)

// trials limits what an account sends to destinations that have not answered
// since this node has work for them. Without it, all of them would get a
// request at once when events go to many destinations or when a node takes over
// partitions. Where they answer, the window doubles with every round. Where
// they hang, the requests would end together, one timeout later, in a burst
// that delays other accounts.
//
// INV dispatch-trials-bounded: an account has at most as many trials in flight
// as its window, plus one for each trialPause.
//
// The zero trials is the initial state.
type trials struct {
	underway int
	window   int       // 0: firstTrials
	at       time.Time // when the next one beyond the window may start
	waiting  flow.Queue[*lane]
}

// trialTurn is a lane's place in the queue for first requests.
type trialTurn struct {
	waits bool
	at    time.Time
}

func (t *trials) limit() int { return max(t.window, firstTrials) }

// untried reports whether nothing is known about the lane's destination.
func (l *lane) untried() bool {
	r := &l.receiver
	return r.window.Unused() && !r.breaker.Failing() && !r.breaker.Open
}

// mayTry reports whether the limit on trials lets a request of l start. If not,
// l waits until trial.at, or until notified.
func (s *scheduler) mayTry(l *lane, now time.Time) bool {
	t := &l.account.trials
	if !l.untried() || t.underway < t.limit() || !now.Before(t.at) {
		t.leave(l)
		return true
	}
	if !l.trial.waits {
		l.trial.waits, l.trial.at = true, t.at.Add(time.Duration(t.waiting.Len())*trialPause)
		t.waiting.Push(l)
	}
	if l.trial.at.Before(t.at) {
		l.trial.at = t.at // others were notified first
	}
	return false
}

// leave removes l from the head of the queue. Elsewhere it stays and is
// notified once in vain.
func (t *trials) leave(l *lane) {
	if l.trial.waits && t.waiting.First() == l {
		t.waiting.Pop()
		l.trial.waits = false
	}
}

// try counts a request that begins, if it is a trial.
func (a *attempt) try(now time.Time) {
	if a.trial = a.lane.untried(); !a.trial {
		return
	}
	t := &a.lane.account.trials
	if t.underway++; t.underway <= t.limit() {
		return
	}
	if t.at = t.at.Add(trialPause); t.at.Before(now) {
		t.at = now.Add(trialPause)
	}
}

// tried records that a trial has ended and lets the next ones begin.
func (s *scheduler) tried(a *attempt) {
	t := &a.lane.account.trials
	t.underway--
	switch res := a.result; {
	case a.unsent, notSent(res): // nothing was learned
	case unanswered(res):
		t.window = t.limit() - max(1, t.limit()/trialCut)
	default:
		t.window = min(t.limit()+1, s.d.opts.MaxInFlight)
	}
	for n := t.limit() - t.underway; n > 0 && t.waiting.Len() > 0; n-- {
		l := t.waiting.Pop()
		l.trial.waits = false
		s.makeReady(l)
	}
}
