package dispatch

import (
	"time"

	"example.com/belfry/dispatch/event"
	"example.com/belfry/dispatch/outbox"
	"example.com/belfry/fsm/model"
)

// serve runs the checks and starts at most one request of l. It reports whether
// l may have another one to start.
func (s *scheduler) serve(l *lane, now time.Time) (again bool) {
	s.readConfig(l, now)
	t := turn{scheduler: s, lane: l, now: now}
	for i := range checks {
		switch a := checks[i].ask(&t); {
		case a.again:
			return true
		case a.idle:
			l.blocked = blocked{}
			return false
		case a.reason != "":
			s.block(l, a, now)
			return false
		}
	}
	l.blocked = blocked{}
	s.begin(&t)
	return true
}

// block records why a lane cannot start anything and when to check again. The
// lane keeps its queue if the wait is short and there is room for it.
//
// INV dispatch-blocked-lanes-bounded: blocked lanes hold at most MaxShelf bytes
// of payload and what one Take gave.
func (s *scheduler) block(l *lane, a decision, now time.Time) {
	switch {
	case a.reason == event.BlockedCircuitOpen:
		l.blocked.since = l.receiver.breaker.OpenedAt // a failed probe changes nothing
	case l.blocked.reason != a.reason:
		l.blocked.since = now
	}
	l.blocked.reason, l.blocked.until = a.reason, a.until
	if !a.until.IsZero() {
		s.wakeLane(l, a.until)
	}
	if a.slot != nil {
		l.await(a.slot)
	}
	if a.long || s.queued > MaxShelf {
		s.returnQueue(l)
	}
}

// begin sends the request of a turn, or has it bundled first.
func (s *scheduler) begin(t *turn) {
	s.setQueue(t.lane, t.rest)
	if t.lane.settings.order == outbox.OrderStrict {
		// Nothing else may start before this one is settled; then the outbox
		// provides what is next.
		s.returnQueue(t.lane)
	}
	a := s.reserve(t.lane, t.request)
	if t.bundle {
		s.bundle(a)
	} else {
		a.try(t.now)
		s.sends.Start(a)
	}
}

// reserve takes the slots for a request.
func (s *scheduler) reserve(l *lane, q request) *attempt {
	retry := model.Retry{}
	if l.settings.profile.Retry != nil {
		retry = *l.settings.profile.Retry
	}
	a := &attempt{
		lane: l, epoch: l.epoch, request: q, retry: retry,
		risky: l.receiver.breaker.Failing() || retried(&q.deliveries[0]), large: q.size() > LargeRequest,
		reviewed: l.reviewed, rests: s.d.opts.Now().Before(l.receiver.refusals.rest),
		works: !l.receiver.breaker.Open && l.receiver.refusals.works(s.d.opts.Now()), down: l.receiver.refusals.failed >= maxFailedRow,
	}
	l.inFlight++
	for _, p := range s.poolsOf(a) {
		p.Acquire(&l.account.slots, len(q.deliveries))
	}
	s.count(len(q.deliveries))
	s.d.metrics.inFlight.Set(float64(s.all.Used()))
	return a
}

func (s *scheduler) poolsOf(a *attempt) []*slotPool {
	ps := append(make([]*slotPool, 0, 4), &s.all, &s.held)
	if a.risky {
		ps = append(ps, &s.risky)
	}
	if a.large {
		ps = append(ps, &s.large)
	}
	return ps
}

// unreserve returns the slots, but leaves the count of unsettled deliveries.
func (s *scheduler) unreserve(a *attempt) {
	a.lane.inFlight--
	for _, p := range s.poolsOf(a) {
		p.Release(&a.lane.account.slots, len(a.request.deliveries))
	}
	s.d.metrics.inFlight.Set(float64(s.all.Used()))
}
