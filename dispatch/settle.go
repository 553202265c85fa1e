package dispatch

import (
	"context"
	"time"

	"example.com/belfry/dispatch/outbox"
	"example.com/belfry/fsm/model"
)

const (
	// MaxSettleBatch is how many settlements and members of bundles one command
	// carries, unless a single request has more deliveries. Commands go one at
	// a time, so it also limits how fast outcomes are settled where commits are
	// slow.
	MaxSettleBatch = 2048
	// MaxSettling is how many outcomes may wait to be settled before nothing
	// new starts. If this node dies, so many deliveries at most are sent again,
	// plus those in flight.
	MaxSettling = 2 * MaxSettleBatch

	// SettleSpacing is what a node has as DispatcherOptions.SettleSpacing. What was
	// delivered within it is sent again if the node dies: maxLingering at most.
	SettleSpacing = 20 * time.Millisecond
	maxLingering  = 64

	minSettleBackoff = 50 * time.Millisecond
	maxSettleBackoff = 2 * time.Second
)

// finding is proposed as a whole: the outcomes of one request, the bundle of a
// request that has not started, or both.
type finding struct {
	settlements []outbox.Settlement
	bundle      *attempt
	patient     bool // no request waits for its commit
}

func (f finding) size() int {
	if f.bundle != nil {
		return len(f.settlements) + len(f.bundle.request.deliveries)
	}
	return len(f.settlements)
}

// group is what one command carries.
type group struct {
	settlements []outbox.Settlement
	attempts    []*attempt
	bundles     []outbox.Bundle // of attempts
	size        int             // deliveries
	urgent      bool            // a finding is not patient
}

func (g *group) add(f finding) {
	g.size += f.size()
	g.urgent = g.urgent || !f.patient
	g.settlements = append(g.settlements, f.settlements...)
	if a := f.bundle; a != nil {
		g.attempts = append(g.attempts, a)
		g.bundles = append(g.bundles, a.request.bundle(a.epoch))
	}
}

// settler proposes outcomes and bundles. While one command is in flight the
// next ones gather, so commands grow with the load. Outcomes that nothing waits
// for also gather until spacing has passed since the last command: each one is a
// round of the log on every node.
//
// INV dispatch-outcome-settled: a known outcome is proposed until there is an
// answer. Settlements are absolute and carry an epoch, so repeating one after
// an unknown outcome is safe. So is repeating a bundle: only the first proposal
// finds the marks that it names.
type settler struct {
	proposer Proposer
	metrics  *Metrics
	warn     func(msg string, args ...any)
	now      func() time.Time
	spacing  time.Duration
	last     time.Time // of the last command

	in   chan finding // the capacity covers MaxUnsettled
	done func(settledGroup)
}

// run works until in is closed and empty, or ctx ends. It returns how many
// settlements were left unanswered.
func (s *settler) run(ctx context.Context) int {
	for {
		g := &group{}
		select {
		case f, ok := <-s.in:
			if !ok {
				return 0
			}
			g.add(f)
		case <-ctx.Done():
			return s.left()
		}
		s.linger(g)
		s.gather(g)
		s.last = time.Now()
		if !s.settle(ctx, g) {
			return len(g.settlements) + s.left()
		}
	}
}

// left counts the settlements that will not be proposed any more.
func (s *settler) left() int {
	n := 0
	for range len(s.in) {
		f := <-s.in
		n += len(f.settlements)
	}
	return n
}

// linger adds what comes while the group can wait.
func (s *settler) linger(g *group) {
	wait := s.spacing - time.Since(s.last)
	if wait <= 0 {
		return
	}
	for over := time.After(wait); !g.urgent && g.size < maxLingering; {
		select {
		case f, ok := <-s.in:
			if !ok {
				return
			}
			g.add(f)
		case <-over:
			return
		}
	}
}

// gather adds what is already waiting. A finding is never split: members of a
// request that are settled by two commands could be separated by a crash.
func (s *settler) gather(g *group) {
	for g.size < MaxSettleBatch {
		select {
		case f, ok := <-s.in:
			if !ok {
				return
			}
			g.add(f)
		default:
			return
		}
	}
}

// settle proposes one command until it is answered; false: ctx ended first.
func (s *settler) settle(ctx context.Context, g *group) bool {
	s.metrics.settleBatch.Observe(float64(g.size))
	backoff := minSettleBackoff
	for {
		cmd := outbox.Encode(&outbox.Settle{At: s.now(), Settlements: g.settlements, Bundles: g.bundles})
		_, resp, err := s.proposer.Propose(ctx, cmd)
		var verdicts []outbox.Verdict
		if err == nil {
			verdicts, err = outbox.DecodeVerdicts(resp)
		}
		if err == nil && len(verdicts) == len(g.settlements)+len(g.bundles) {
			s.done(settledGroup{settlements: g.settlements, bundled: g.attempts, verdicts: verdicts})
			return true
		}
		if ctx.Err() != nil {
			return false
		}
		s.metrics.settleErrors.Inc()
		s.warn("outcomes could not be settled, will retry",
			"settlements", len(g.settlements), "bundles", len(g.bundles), "code", model.CodeOf(err), "error", err, "again", backoff)
		if !sleep(ctx, backoff) {
			return false
		}
		backoff = min(2*backoff, maxSettleBackoff)
	}
}

// sleep waits for d; false: ctx ended first.
func sleep(ctx context.Context, d time.Duration) bool {
	t := time.NewTimer(d)
	defer t.Stop()
	select {
	case <-t.C:
		return true
	case <-ctx.Done():
		return false
	}
}
