package bench

import (
	"context"
	"math"
	"time"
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
	judgePause   = 100 * time.Millisecond
)

// bounds returns the highest rate of the steps that held, and the lowest that did not; 0: none.
func bounds(steps []Round) (held, failed int) {
	for _, s := range steps {
		if s.Failure == "" {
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
	case len(steps) == 0:
		return first
	case len(steps) == maxSteps:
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

// search finds the highest rate of each subject. They take turns by step, after the warm-up.
func search(ctx context.Context, o Options, subjects []*subject) error {
	ledgers := make([][]*ledger, len(subjects))
	for goesOn := true; goesOn; {
		goesOn = false
		for i, s := range subjects {
			p := o.plan()
			if p.rate, p.step = nextRate(p.rate, s.rounds[1:]), true; p.rate == 0 {
				continue
			}
			o.Progress("step %d: %s at %d events/s", len(s.rounds), s.name, p.rate)
			if err := s.measure(ctx, p); err != nil {
				return err
			}
			ledgers[i], goesOn = append(ledgers[i], s.receiver.ledger.Load()), true
		}
	}
	for i, s := range subjects { // what was late in its step is not lost
		for n, l := range ledgers[i] {
			l.await(ctx, s.Patience)
			late, step := l.round(), &s.rounds[1+n]
			step.Delivered, step.Lost, step.Repeated = late.Delivered, late.Lost, late.Repeated
		}
	}
	return ctx.Err()
}

// judge stops a step as soon as it has failed, which keeps its backlog small.
func judge(ctx context.Context, l *ledger, p plan, stop func()) {
	for ; ctx.Err() == nil; pause(ctx, judgePause) {
		if l.failure(int(float64(p.rate)*p.length.Seconds())*l.fanOut) != "" {
			stop()
		}
	}
}

// failure says why the rate does not hold, as far as is known. While events are being posted,
// planned is the number of deliveries that will count; afterwards it is 0.
func (l *ledger) failure(planned int) string {
	l.mu.Lock()
	defer l.mu.Unlock()
	var times []time.Duration
	late, now := 0, l.now()
	for n, q := range l.requests {
		switch {
		case q.sent < l.leadIn, q.dropped:
			continue
		case q.answered != 0 && !q.accepted:
			return "events were refused"
		}
		for _, at := range l.arrivalsOf(n) {
			if at == unexpected {
				continue
			} else if at == 0 {
				at = now
			}
			if times = append(times, at-q.sent); at-q.sent >= arrivalLimit {
				late++
			}
		}
	}
	switch half := len(times) / 2; {
	case late*100 > max(planned, len(times)):
		return "p99 above " + arrivalLimit.String()
	case planned > 0:
	case half == 0:
		return "too few events were posted"
	case latencyOf(times[half:]).P50-latencyOf(times[:half]).P50 > maxSlip*milliseconds(l.posting()-l.leadIn)/2:
		return "the backlog grew"
	}
	return ""
}
