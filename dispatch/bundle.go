package dispatch

import (
	"math"

	"example.com/belfry/dispatch/outbox"
	"example.com/belfry/dispatch/webhook"
	"example.com/belfry/fsm/model"
)

// bundle records the members of a request before it is sent: if this node dies
// in between, the next owner must send the same members under the same
// webhook-id.
//
// INV dispatch-bundle-recorded: the webhook-id of a request is on record for
// each of its deliveries, unless it is a single delivery's own id.
func (s *scheduler) bundle(a *attempt) {
	s.settle.send(a.request.group(), finding{bundle: s.awaitBundle(a), chained: a.lane.settings.order != outbox.OrderNone})
}

func (s *scheduler) awaitBundle(a *attempt) *attempt {
	a.lane.bundling++
	s.bundling[a] = struct{}{}
	return a
}

// bundleAhead returns the batch that follows a delivered request of a lane with OrderStrict, to be
// recorded by the command that settles that request: one commit between two batches instead of
// two. It takes over the slots of that request. nil: there is none, or it could not start now.
//
// INV dispatch-ahead-only-bundled: such a batch returns to the outbox, and is sent only when a
// Take hands it out. So order depends on nothing that is decided here.
func (s *scheduler) bundleAhead(done *attempt) *attempt {
	l := done.lane
	if l.settings.order != outbox.OrderStrict || !l.batches || done.result.Class != webhook.ClassOK ||
		!s.live(l) || l.epoch != done.epoch || l.inFlight > 0 || len(l.queue) > 0 || s.d.running.Err() != nil {
		return nil
	}
	next, err := s.d.opts.Groups.TakeAhead(done.request.group(), l.key, outbox.TakeOptions{Limit: l.settings.profile.MaxBucketSize, MaxBytes: s.bytesFor(l)})
	if err != nil { // the Take in their turn reports it
		return nil
	}
	s.hold(l, next)
	defer s.returnQueue(l)
	t := &turn{scheduler: s, lane: l, now: s.d.opts.Now()}
	if len(l.queue) < 2 || checkProfile(t) != ready || checkLargeSlot(t) != ready || formRequest(t) != ready ||
		!t.bundle || checkHeldSlots(t) != ready || checkRateLimit(t) != ready {
		return nil
	}
	s.setQueue(l, t.rest)
	t.request.ahead = true
	return s.awaitBundle(s.reserve(l, t.request))
}

// unbundle ends the wait for a bundle. Its deliveries stay with this node.
func (s *scheduler) unbundle(a *attempt) {
	delete(s.bundling, a)
	a.lane.bundling--
	s.unreserve(a)
	s.count(-len(a.request.deliveries))
}

// bundled handles the verdict on a bundle. The request does not start here: it
// goes to the head of the lane's queue, so that whatever may have changed
// (lease, profile, breaker, window) is checked as for any other. It will not be
// bundled again, whoever takes it.
//
// If the bundle is refused, nothing was sent, and the outbox has the current
// state. This also happens to a bundle that was applied by an earlier proposal
// whose answer was lost.
func (s *scheduler) bundled(a *attempt, v outbox.Verdict) {
	if _, waits := s.bundling[a]; !waits {
		return // the shutdown did not wait for it
	}
	s.unbundle(a)
	l, members := a.lane, a.request.deliveries
	if v == outbox.Settled && s.live(l) && !a.request.ahead {
		if l.receiver.refusals.batches.has(members[0].WebhookID) {
			l.receiver.refusals.parts.add(a.request.webhookID)
		}
		for i := range members {
			members[i].WebhookID = a.request.webhookID
		}
		s.putBack(a, members)
	} else {
		if v == outbox.Fenced {
			s.d.metrics.fenced.Inc()
			s.fenced(l.key.Partition, a.epoch)
		}
		s.release(members)
	}
	s.makeReady(l)
	s.leave(l.account)
}

// readFrontier determines which deliveries of a newly claimed lane a previous
// owner may have sent alone, without a record. They go alone again, because
// together with others they would get another webhook-id.
//
// With OrderStrict that can be one delivery; with OrderKey any, since it may
// have overtaken those with other keys; otherwise as many as a node has in
// flight, unsettled and queued.
func (s *scheduler) readFrontier(l *lane) {
	unknown := l.previous.unknown
	if unknown == 0 {
		return
	}
	l.previous.unknown = 0
	n := s.d.opts.MaxUnsettled + 2*model.MaxMaxBucketSize
	switch l.settings.order {
	case outbox.OrderStrict:
		n = 1
	case outbox.OrderKey:
		n = math.MaxInt
	case outbox.OrderNone:
	}
	if l.previous.frontier == nil {
		l.previous.frontier = map[int]outbox.Frontier{}
	}
	for g, store := range s.d.opts.Groups.Of(l.key.Account) {
		if unknown.Has(g) {
			//mutant:sent-alone-then-together
			l.previous.frontier[g] = store.Frontier(l.key, n)
		}
	}
}
