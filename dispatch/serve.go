package dispatch

import (
	"time"

	"example.com/belfry/dispatch/event"
	"example.com/belfry/dispatch/internal/flow"
	"example.com/belfry/dispatch/outbox"
	"example.com/belfry/fsm/model"
)

// serve runs the checks and starts at most one request of l. It reports whether
// l may have another one to start.
func (s *scheduler) serve(l *lane, now time.Time) (again bool) {
	s.readConfig(l, now)
	l.unshelved = false
	t := &s.turn
	*t = turn{scheduler: s, lane: l, now: now}
	for i := range checks {
		switch a := checks[i].ask(t); {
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
	s.begin(t)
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
		l.unshelved = !a.long && len(l.queue) > 0
		s.returnQueue(l)
	}
}

// overQueued reports whether lanes must wait for their next turn without a queue.
//
// INV dispatch-bytes-bounded: however many lanes there are, they hold at most maxQueued bytes of
// payload and one Take, and requests MaxInFlightBytes beside SmallRequest for each slot.
func (s *scheduler) overQueued() bool { return s.queued > maxQueued }

// begin sends the request of a turn, or has it bundled first.
func (s *scheduler) begin(t *turn) {
	s.setQueue(t.lane, t.rest)
	if t.lane.settings.order == outbox.OrderStrict || s.overQueued() {
		// With OrderStrict nothing else may start before this one is settled;
		// then the outbox provides what is next.
		s.returnQueue(t.lane)
	}
	a := s.reserve(t.lane, t.request)
	if t.bundle {
		s.bundle(a)
	} else {
		// A balancer may have moved on behind the address of the connections that have failed.
		a.request.fresh = t.lane.recovery.urged || t.lane.receiver.breaker.Open
		a.try(t.now)
		if t.lane.inFlight-t.lane.bundling == 1 {
			t.lane.receiver.silence.Begin(t.now)
		}
		s.sends.Start(a)
	}
}

// reserve takes the slots for a request.
func (s *scheduler) reserve(l *lane, q request) *attempt {
	retry := model.Retry{}
	if l.settings.profile.Retry != nil {
		retry = *l.settings.profile.Retry
	}
	a := s.attempts.Get()
	*a = attempt{
		buffer: a.buffer, lane: l, epoch: l.epoch, request: q, retry: retry, resumed: l.settings.profile.ResumedAt, cost: s.costOf(l, &q),
		reviewed: l.reviewed, checked: l.settings.index, rests: s.d.opts.Now().Before(l.receiver.refusals.rest),
		works: !l.receiver.breaker.Open && l.receiver.refusals.works(s.d.opts.Now()), down: l.receiver.refusals.failed >= maxFailedRow,
	}
	l.inFlight++
	if l.host != nil {
		a.own = q.deliveries[0].Target.URL
		l.host.count(a.own, 1)
	}
	for _, p := range s.pools() {
		p.Acquire(&l.account.slots, &a.cost)
	}
	s.count(len(q.deliveries))
	s.d.metrics.inFlight.Set(float64(s.all.Used()))
	return a
}

// costOf is what a request takes of each pool.
//
// INV dispatch-retries-bounded: a retry or a request to a failing destination takes as many slots
// of their pool as keep all of them within half of the deliveries and bytes in flight, plus one
// request. Otherwise a fifth of many slots could hold them all.
func (s *scheduler) costOf(l *lane, q *request) flow.Cost {
	c, size := flow.Cost{flow.All: 1, flow.Deliveries: len(q.deliveries)}, q.size()
	if size > SmallRequest {
		c[flow.Bytes] = size
	}
	if size > LargeRequest {
		c[flow.Large] = 1
	}
	if l.receiver.breaker.Failing() || retried(&q.deliveries[0]) {
		part := func(p *slotPool) int { return (2*c[p.Kind]*s.risky.Size + p.Size - 1) / p.Size }
		c[flow.Retries] = max(part(&s.held), part(&s.bytes))
	}
	return c
}

func (s *scheduler) pools() [5]*slotPool {
	return [...]*slotPool{&s.all, &s.risky, &s.large, &s.held, &s.bytes}
}

// unreserve returns the slots, but leaves the count of unsettled deliveries.
func (s *scheduler) unreserve(a *attempt) {
	a.lane.inFlight--
	if h := a.lane.host; h != nil {
		h.count(a.own, -1)
	}
	for _, p := range s.pools() {
		p.Release(&a.lane.account.slots, &a.cost)
	}
	s.d.metrics.inFlight.Set(float64(s.all.Used()))
}
