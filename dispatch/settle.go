package dispatch

import (
	"context"
	"slices"
	"time"

	"example.com/belfry/dispatch/internal/bufpool"
	"example.com/belfry/dispatch/internal/outage"
	"example.com/belfry/dispatch/outbox"
	"example.com/belfry/dispatch/report"
	"example.com/belfry/fsm/job"
	"example.com/belfry/fsm/model"
)

const (
	// MaxSettleBatch is how many settlements and members of bundles one command
	// carries, unless a single request has more deliveries. Commands for
	// unordered lanes go one at a time, so it also limits how fast outcomes are
	// settled where commits are slow.
	MaxSettleBatch = 2048
	// MaxSettling is how many outcomes may wait to be settled before nothing
	// new starts. If this node dies, so many deliveries at most are sent again,
	// plus those in flight.
	MaxSettling = 2 * MaxSettleBatch

	// SettleSpacing is the least time between commands with outcomes that no request waits for. What was
	// delivered within it is sent again if the node dies: maxLingering at most.
	SettleSpacing = 20 * time.Millisecond
	maxLingering  = 64
	// With slow webhooks, far more deliveries are in flight and would be sent again after a crash anyway.
	// So the spacing grows to 1/spacingShare of the response time, up to maxSpacing.
	spacingShare = 4
	maxSpacing   = 100 * time.Millisecond

	// A finding of an ordered lane is proposed overlapAfter after the last command, even
	// if that is unanswered, unless maxOverlap are. Where commits are faster, none overlap.
	overlapAfter = 2 * time.Millisecond
	maxOverlap   = 4

	minSettleBackoff = 50 * time.Millisecond
	maxSettleBackoff = 2 * time.Second
)

// finding is proposed as a whole: the outcomes of one request, the bundle of a
// request that has not started, or both.
type finding struct {
	outcomeSet
	bundle  *attempt
	patient bool          // no request waits for its commit
	chained bool          // it is of an ordered lane, whose rate is one request for each commit
	took    time.Duration // the response time of its request
}

func (f finding) size() int {
	if f.bundle != nil {
		return len(f.settlements) + len(f.bundle.request.deliveries)
	}
	return len(f.settlements)
}

// group is what one command carries.
type group struct {
	outcomeSet
	attempts []*attempt
	bundles  []outbox.Bundle // of attempts
	size     int             // deliveries
	urgent   bool            // a finding is not patient
	spacings time.Duration   // the sum of the settle spacings that its deliveries allow
}

func (g *group) add(f finding) {
	g.size += f.size()
	g.spacings += min(f.took/spacingShare, maxSpacing) * time.Duration(f.size())
	g.urgent = g.urgent || !f.patient
	g.outcomeSet.add(f.outcomeSet)
	if a := f.bundle; a != nil {
		g.attempts = append(g.attempts, a)
		g.bundles = append(g.bundles, a.request.bundle(a.epoch))
	}
}

// settler proposes outcomes and bundles. While one command is in flight the
// next ones gather, so commands grow with the load. Outcomes that nothing waits
// for also gather until the spacing has passed since the last answer: each command is
// a round of the log on every node. Ordered lanes do not wait for a slow commit.
//
// Commands in flight concern different deliveries (dispatch-taken-once), so their
// order in the log does not matter. Their answers are passed on in the order of the
// findings, which recovery counts on.
//
// INV dispatch-outcome-settled: a known outcome is proposed until there is an
// answer. Settlements are absolute and carry an epoch, so repeating one after
// an unknown outcome is safe. So is repeating a bundle: only the first proposal
// finds the marks that it names.
type settler struct {
	proposer outbox.Proposer
	recorder *report.Recorder
	metrics  *Metrics
	warn     func(msg string, args ...any)
	now      func() time.Time

	in    chan finding  // the capacity covers MaxUnsettled and maxLoneObservations
	hurry chan struct{} // in has a finding that is chained
	done  func(settledGroup)

	groups   bufpool.Pool[group]
	flights  []*flight     // oldest first
	proposed time.Time     // when the last command was
	answered time.Time     // when the last answer came
	allowed  time.Duration // the spacing that the deliveries of the last command allowed on average
	lost     int           // settlements of flights that ended without one
}

// flight is a command that is being proposed. Its fields may be read when over is closed.
type flight struct {
	over chan struct{}
	at   time.Time // of its end
	lost int       // settlements without an answer
}

// send passes on a finding. It never blocks.
func (s *settler) send(f finding) {
	s.in <- f
	if f.chained {
		job.Offer(s.hurry, struct{}{})
	}
}

// run works until in is closed and empty, or ctx ends. It returns how many
// settlements were left unanswered.
func (s *settler) run(ctx context.Context) int {
	for s.awaitTurn(); ctx.Err() == nil; s.awaitTurn() {
		g := s.next(ctx)
		if g == nil {
			break
		}
		s.launch(ctx, g)
	}
	for len(s.flights) > 0 {
		s.land()
	}
	return s.lost + s.left()
}

// awaitTurn returns when no command is in flight, or when the next may overlap those that are.
func (s *settler) awaitTurn() {
	var due <-chan time.Time
	for len(s.flights) > 0 {
		hurry := s.hurry
		if due != nil || len(s.flights) == maxOverlap {
			hurry = nil
		}
		select {
		case <-s.flights[0].over:
			s.land()
		case <-hurry:
			if len(s.in) > 0 { // or the last command has it
				due = time.After(overlapAfter - time.Since(s.proposed))
			}
		case <-due:
			return
		}
	}
}

// next gathers a command; nil: there will be no more.
func (s *settler) next(ctx context.Context) *group {
	select {
	case f, ok := <-s.in:
		if !ok {
			return nil
		}
		g := s.groups.Get()
		g.add(f)
		s.linger(g)
		select {
		case <-s.hurry: // it is about a finding that this command takes
		default:
		}
		s.gather(g)
		return g
	case <-ctx.Done():
		return nil
	}
}

// launch proposes a command.
func (s *settler) launch(ctx context.Context, g *group) {
	f := &flight{over: make(chan struct{})}
	var before *flight
	if n := len(s.flights); n > 0 {
		before = s.flights[n-1]
	}
	s.flights, s.proposed, s.allowed = append(s.flights, f), time.Now(), g.spacings/time.Duration(max(1, g.size))
	go func() {
		defer close(f.over)
		verdicts, ok := s.settle(ctx, g)
		if before != nil {
			<-before.over
		}
		f.at = time.Now()
		if !ok {
			f.lost = len(g.settlements)
			return
		}
		s.done(settledGroup{settlements: slices.Clone(g.settlements), bundled: g.attempts, verdicts: verdicts})
		*g = group{outcomeSet: outcomeSet{settlements: bufpool.Emptied(g.settlements), ends: bufpool.Emptied(g.ends)}}
		s.groups.Put(g)
	}()
}

// land waits for the oldest command in flight.
func (s *settler) land() {
	f := s.flights[0]
	<-f.over
	s.flights, s.answered, s.lost = slices.Delete(s.flights, 0, 1), f.at, s.lost+f.lost
}

// left counts the settlements that will not be proposed any more.
func (s *settler) left() int {
	n := 0
	for range len(s.in) {
		f := <-s.in
		n += len(f.settlements)
		s.recorder.RecordEnds(f.ends, outbox.Transitions{})
	}
	return n
}

// linger adds what comes while the group can wait.
func (s *settler) linger(g *group) {
	wait := max(SettleSpacing, s.allowed) - time.Since(s.answered)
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
func (s *settler) settle(ctx context.Context, g *group) ([]outbox.Verdict, bool) {
	s.metrics.settleBatch.Observe(float64(g.size))
	held := s.recorder.Hold(g.ends)
	defer held.Release()
	backoff := minSettleBackoff
	for {
		cmd := held.Encode(&outbox.Settle{At: s.now(), Settlements: g.settlements, Bundles: g.bundles, Outages: outage.Change{Signs: g.observations}})
		_, resp, err := s.proposer.Propose(ctx, cmd)
		var verdicts []outbox.Verdict
		if err == nil {
			verdicts, err = outbox.DecodeVerdicts(resp)
		}
		if err == nil && len(verdicts) == len(g.settlements)+len(g.bundles) {
			return verdicts, true
		}
		if ctx.Err() != nil {
			return nil, false
		}
		s.metrics.settleErrors.Inc()
		s.warn("outcomes could not be settled, will retry",
			"settlements", len(g.settlements), "bundles", len(g.bundles), "code", model.CodeOf(err), "error", err, "again", backoff)
		if !job.Sleep(ctx, backoff) {
			return nil, false
		}
		backoff = min(2*backoff, maxSettleBackoff)
	}
}
