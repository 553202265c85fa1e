package bench

import (
	"cmp"
	"context"
	"slices"
)

// comparison is a report with the result of a second subject, if there was one.
type comparison struct {
	*Report
	Reference *Result
	// Ratio is the median of belfry's deliveries a second over those of the reference
	// in the round that followed; after a search, the ratio of the highest rates.
	Ratio float64
}

func compareRounds(l Load, subjects []*subject) comparison {
	c := comparison{Report: newReport(l, subjects[:1])}
	if len(subjects) > 1 {
		c.Reference = newReport(l, subjects[1:]).Belfry
		c.Ratio = c.Belfry.over(c.Reference)
	}
	return c
}

// latencyRatios compares the times to arrival in neighbouring rounds. p50 is the median ratio, and p99
// the ratio that three quarters of the rounds reach. On a slow machine, a round's p99 is that of its worst
// stall, so the same build differs fourfold from round to round. On a fast one the ratios are close
// together, and their lower quartile is close to their median.
func (c comparison) latencyRatios() (p50, p99 float64) {
	own, base := c.Belfry.Rounds, c.Reference.Rounds
	tails := make([]float64, len(own))
	for i := range own {
		tails[i] = own[i].Arrival.P99 / base[i].Arrival.P99
	}
	slices.Sort(tails)
	return median(len(own), func(i int) float64 { return own[i].Arrival.P50 / base[i].Arrival.P50 }), tails[len(tails)/4]
}

func compareSearches(l Load, subjects []*subject) comparison {
	c := comparison{Report: newSearchReport(l, subjects[0])}
	if len(subjects) > 1 {
		if c.Reference = newSearchReport(l, subjects[1]).Belfry; c.Reference.Rate > 0 {
			c.Ratio = float64(c.Belfry.Rate) / float64(c.Reference.Rate)
		}
	}
	return c
}

// searchInTurns finds the highest rate of each subject. They take turns by step, after the warm-up.
func searchInTurns(ctx context.Context, subjects []*subject) error {
	var all []*turnTaker
	for _, s := range subjects {
		all = append(all, &turnTaker{searcher: searcher{subject: s}})
	}
	for slices.ContainsFunc(all, func(s *turnTaker) bool { return s.nextStep().rate != 0 }) {
		for _, s := range all {
			if s.nextStep().rate == 0 {
				continue
			}
			if err := s.turn(ctx, all); err != nil {
				return err
			}
		}
	}
	for _, s := range all {
		s.awaitLate(ctx)
	}
	return ctx.Err()
}

// turnTaker is one of several subjects during a search.
type turnTaker struct {
	searcher
	cold bool // its connections were closed
}

// turn makes one step. If the file descriptors do not suffice for the connections of all
// subjects, it closes those of the others and makes all its remaining steps.
func (s *turnTaker) turn(ctx context.Context, all []*turnTaker) error {
	alone := s.cold
	if s.cold {
		s.closeOthers(all)
		p := s.plan()
		p.rate = cmp.Or(highest(s.rounds[1:]).Rate, s.nextStep().rate)
		r, err := s.step(ctx, p)
		if err != nil {
			return err
		}
		s.cold, r.Ignored, r.Failure = false, true, "warm-up"
	}
	for p := s.nextStep(); p.rate != 0; p = s.nextStep() {
		r, err := s.step(ctx, p)
		if err != nil {
			return err
		}
		if r.Unaccepted > 0 && s.closeOthers(all) {
			alone, r.Unaccepted, r.Ignored, r.Failure = true, 0, true, "ignored: too few file descriptors to keep both connected"
		}
		if !alone {
			break
		}
	}
	return nil
}

// closeOthers reports whether another subject had connections.
func (s *turnTaker) closeOthers(all []*turnTaker) (closed bool) {
	for _, other := range all {
		if other != s && !other.cold {
			other.receiver.closeIdle()
			other.cold, closed = true, true
		}
	}
	return closed
}

// closeIdle frees the file descriptors of idle HTTP/1.1 connections. HTTP/2 has only one per host.
func (r *receiver) closeIdle() {
	for _, s := range r.servers {
		s.SetKeepAlivesEnabled(false)
		s.SetKeepAlivesEnabled(true)
	}
}
