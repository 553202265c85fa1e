package dispatch

import (
	"context"
	"sync"
	"sync/atomic"

	"example.com/belfry/dispatch/internal/outage"
	"example.com/belfry/fsm/model"
)

// maxLoneObservations is the length of a settler's queue from which observations that come without settlements
// are dropped.
const maxLoneObservations = 4096

// settlers runs one settler for each event group, from the first finding for it on. Only
// the scheduler's goroutine calls its methods.
type settlers struct {
	d       *Dispatcher
	ctx     context.Context //nolint:containedctx // one for all settlers of a Run
	of      [model.MaxEventGroups]*settler
	running sync.WaitGroup
	left    atomic.Int64 // settlements that ended without an answer
}

// send passes a finding to the settler of a group. It never blocks.
func (s *settlers) send(group int, f finding) {
	if s.of[group] == nil {
		s.start(group)
	}
	s.of[group].send(f)
}

// sendObservation queues an observation without settlements for an event group, unless maxLoneObservations
// findings are waiting there. Dropping it is harmless, because the webhook's next request repeats the
// observation.
func (s *settlers) sendObservation(group int, o outage.Observation) {
	if st := s.of[group]; st == nil || len(st.in) < maxLoneObservations {
		s.send(group, finding{outcomeSet: outcomeSet{observations: []outage.Observation{o}}, patient: true})
	}
}

func (s *settlers) start(group int) {
	d := s.d
	st := &settler{
		proposer: d.opts.Groups.Proposer(group), recorder: &d.recorder,
		metrics: d.metrics, warn: d.log.Warn, now: d.opts.Now,
		in: make(chan finding, d.opts.MaxUnsettled+model.MaxMaxBucketSize+maxLoneObservations), hurry: make(chan struct{}, 1),
		done: func(g settledGroup) {
			g.eventGroup = group
			select {
			case d.settled <- g:
			case <-s.ctx.Done():
			}
		},
	}
	s.of[group] = st
	s.running.Go(func() { s.left.Add(int64(st.run(s.ctx))) })
}

// finish lets the settlers end when they have nothing left. The channel then gets the
// number of settlements that were not answered.
func (s *settlers) finish() <-chan int64 {
	for _, st := range s.of {
		if st != nil {
			close(st.in)
		}
	}
	left := make(chan int64, 1)
	go func() {
		s.running.Wait()
		left <- s.left.Load()
	}()
	return left
}
