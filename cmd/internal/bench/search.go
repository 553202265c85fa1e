package bench

import (
	"context"
	"math"
	"slices"
	"time"

	"example.com/belfry/fsm/job"
)

const (
	// arrivalLimit is what the p99 of a rate that holds stays under.
	arrivalLimit = time.Second
	// maxSlip is how fast the time to the arrival may grow at a rate that holds. Without it
	// a short step would pass at a rate that builds a backlog.
	maxSlip = 0.05
	// searchGrowth is the factor between steps until one has held and one has not; after that
	// the search bisects until the two are within searchPrecision, which takes three steps.
	searchGrowth    = 1.6
	searchPrecision = 1.07
	maxSteps        = 12
	// stepPatience keeps a delivery that waits for a retry from holding up the next step.
	stepPatience = 2 * time.Second
	// judgements is how often a step is judged while it runs.
	judgements = 50

	// UsualConfirmation is the default length of a confirmation, a long step that checks the rate that
	// the short steps found. It is long enough for several garbage collections, flushes and a
	// snapshot.
	UsualConfirmation = time.Minute
	// stepDown is the factor by which the rate falls after a failed confirmation. The last of
	// maxConfirmations runs at less than a third of the first one's rate.
	stepDown         = 0.9
	maxConfirmations = 12
)

// bounds returns the highest rate of the steps that held, and the lowest that did not; 0: none.
func bounds(steps []Round) (held, failed int) {
	for _, s := range steps {
		if s.Ignored {
			continue
		} else if s.Failure == "" {
			held = max(held, s.Rate)
		} else if failed == 0 || s.Rate < failed {
			failed = s.Rate
		}
	}
	return held, failed
}

// nextRate is that of the next step, or 0 when the search is over.
func nextRate(first int, steps []Round) int {
	held, failed := bounds(steps)
	var next float64
	switch lo, hi := float64(held), float64(failed); {
	case len(steps) >= maxSteps:
	case held == 0 && failed == 0:
		return first
	case failed == 0:
		next = min(math.Ceil(lo*searchGrowth), MaxObjects)
	case held == 0:
		next = hi / searchGrowth
	case hi > lo*searchPrecision:
		next = math.Sqrt(lo * hi)
	}
	if int(next) == held {
		return 0
	}
	return int(next)
}

// confirmations returns the steps that are confirmations, without the ignored ones.
func confirmations(steps []Round) []Round {
	return slices.DeleteFunc(slices.Clone(steps), func(s Round) bool { return !s.Confirmation || s.Ignored })
}

// highest returns the step with the highest rate that held, or the zero Round. Once there is a
// confirmation, only confirmations are considered.
func highest(steps []Round) (best Round) {
	if long := confirmations(steps); len(long) > 0 {
		steps = long
	}
	for _, s := range steps {
		if s.Failure == "" && s.Rate > best.Rate {
			best = s
		}
	}
	return best
}

// searcher is a subject during a search.
type searcher struct {
	*subject
	trackers []*tracker // of its steps
}

// nextStep returns the plan of the subject's next step. The plan's rate is 0 when the search is over.
func (s *searcher) nextStep() plan {
	p, steps := s.plan(), s.rounds[1:]
	switch long := confirmations(steps); {
	case len(long) == 0:
		if p.rate = nextRate(p.rate, steps); p.rate != 0 || s.Confirm == 0 {
			return p
		}
		p.rate = highest(steps).Rate
	case len(long) == maxConfirmations || highest(long).Rate > 0:
		return plan{}
	default:
		p.rate = int(stepDown * float64(long[len(long)-1].Rate))
	}
	p.length, p.confirmation = s.Confirm, true
	return p
}

func (s *searcher) step(ctx context.Context, p plan) (*Round, error) {
	s.Progress("step %d: %s at %d events/s for %s", len(s.rounds), s.name, p.rate, p.length)
	p.step = true
	err := s.measure(ctx, p)
	s.trackers = append(s.trackers, s.receiver.tracker.Load())
	return &s.rounds[len(s.rounds)-1], err
}

// awaitLate counts the deliveries that were late in their step, and so are not lost.
func (s *searcher) awaitLate(ctx context.Context) {
	for n, tr := range s.trackers {
		tr.await(ctx, s.Patience)
		late, step := tr.round(), &s.rounds[1+n]
		step.Delivered, step.Lost, step.Repeated = late.Delivered, late.Lost, late.Repeated
	}
}

// search finds the highest rate of a subject, after its warm-up.
func search(ctx context.Context, of *subject) error {
	s := &searcher{subject: of}
	for p := s.nextStep(); p.rate != 0; p = s.nextStep() {
		if _, err := s.step(ctx, p); err != nil {
			return err
		}
	}
	s.awaitLate(ctx)
	return ctx.Err()
}

// verdict returns why a finished step failed, or "" if its rate held.
func (tr *tracker) verdict(p plan) string {
	failure := tr.failure(0)
	if failure == "" && float64(tr.counted()+tr.batch) < (1-maxSlip)*float64(p.rate)*p.length.Seconds() {
		return "the posts fell behind: raise --connections"
	}
	return failure
}

// judge stops a step as soon as it has failed, which keeps its backlog small.
func judge(ctx context.Context, tr *tracker, p plan, stop func()) {
	for ; ctx.Err() == nil; job.Sleep(ctx, p.length/judgements) {
		if tr.failure(int(float64(p.rate)*p.length.Seconds())*tr.fanOut) != "" {
			stop()
		}
	}
}

// failure says why the rate does not hold, as far as is known. While events are being posted,
// planned is the number of deliveries that will count; afterwards it is 0.
func (tr *tracker) failure(planned int) string {
	tr.mu.Lock()
	defer tr.mu.Unlock()
	var times []time.Duration
	late, now := 0, tr.now()
	for n, q := range tr.requests {
		switch {
		case q.sent < tr.leadIn, q.dropped:
			continue
		case q.answered != 0 && !q.accepted:
			return "events were refused"
		}
		for _, at := range tr.arrivalsOf(n) {
			if at == unexpected {
				continue
			} else if at == 0 {
				at = now
			}
			if at-q.sent >= arrivalLimit {
				late++
			}
			if planned == 0 {
				times = append(times, at-q.sent)
			}
		}
	}
	switch half := len(times) / 2; {
	case late*100 > max(planned, len(times)):
		return "over 1 % late or missing"
	case planned > 0:
	case half == 0:
		return "too few events were posted"
	case latencyOf(times[half:]).P50-latencyOf(times[:half]).P50 > maxSlip*milliseconds(tr.posting()-tr.leadIn)/2:
		return "the backlog grew"
	}
	return ""
}
