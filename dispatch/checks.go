package dispatch

import (
	"slices"
	"time"

	"example.com/belfry/dispatch/event"
	"example.com/belfry/dispatch/internal/flow"
	"example.com/belfry/dispatch/outbox"
	"example.com/belfry/fsm/model"
)

// turn is a lane's chance to start its next request.
type turn struct {
	*scheduler
	lane *lane
	now  time.Time

	small   bool // only a request of LargeRequest at most may start
	request request
	rest    []outbox.Delivery // of the queue
	bundle  bool              // the request has to be recorded before it is sent
}

// blocked is why a lane starts nothing. The zero value: it is not blocked.
type blocked struct {
	reason event.BlockReason
	since  time.Time
	until  time.Time // when it is checked again; zero: when notified
}

// decision is the result of a check. The zero decision is ready: the next check
// follows.
type decision struct {
	reason event.BlockReason // why nothing can start now
	until  time.Time         // when to check again; zero: the lane is notified
	slot   *slotPool         // the lane waits for a slot of this pool
	long   bool              // return the queue to the outbox meanwhile

	again bool // the check did some work; run all of them again
	idle  bool // nothing pending can be sent
}

var ready = decision{}

// check is a condition for starting a request.
type check struct {
	name string
	ask  func(*turn) decision
}

// checks run in this order before each request. Cheap ones that block for long
// come first. From "deliveries due" on the lane has a queue, and from "next
// request" on the content of the request is known.
//
//nolint:gochecknoglobals // a constant table
var checks = []check{
	{"account and profile enabled, and not paused", checkProfile},
	{"profile pushes", checkPulled},
	{"receiver takes requests", checkReceiver},
	{"window", checkWindow},
	{"slot for a retry", checkRetrySlot},
	{"deliveries due", checkDue},
	{"deliveries still wanted", checkWanted},
	{"URL not held back", checkURL},
	{"responses, or slots to spare", checkSilence},
	{"slot for a large request", checkLargeSlot},
	{"next request", formRequest},
	{"slots for its deliveries", checkHeldSlots},
	{"pace of first requests", checkFirstRequests},
	{"rate limit", checkRateLimit},
}

func checkProfile(t *turn) decision {
	a := decision{until: t.now.Add(holdRecheck), long: true}
	switch t.lane.settings.state {
	case accountDisabled:
		a.reason = event.BlockedAccountDisabled
	case profileDisabled:
		a.reason = event.BlockedDisabled
	case profilePaused:
		a.reason = event.BlockedPaused
	case profilePlainHTTP:
		a.reason, t.lane.receiver.untried = event.BlockedPlainHTTP, t.now
	case profileActive, profileDeleted:
		return ready
	}
	return a
}

// checkReceiver blocks after a Retry-After, a 410 or refused access tokens, and while the circuit is
// open or the egress proxy unavailable.
func checkReceiver(t *turn) decision {
	until, paused := t.lane.paused(t.now)
	if !paused {
		return ready
	}
	a := decision{reason: event.BlockedCircuitOpen, until: until, long: true}
	if p := t.lane.receiver.pause; p.until.Equal(until) {
		a.reason = event.BlockedRetryAfter
		switch {
		case p.gone:
			a.reason = event.BlockedGone
		case p.unauthorized:
			a.reason = event.BlockedUnauthorized
		case p.proxy:
			a.reason = event.BlockedProxy
		}
	}
	return t.passPaused(a)
}

func checkWindow(t *turn) decision {
	switch {
	case t.lane.inFlight < t.lane.room():
		return ready
	case t.lane.receiver.breaker.Open:
		return decision{reason: event.BlockedCircuitOpen} // a probe is under way
	}
	return decision{reason: event.BlockedWindowFull}
}

func checkRetrySlot(t *turn) decision {
	if t.lane.receiver.breaker.Failing() && !t.lane.admitted(&t.risky) {
		return decision{reason: event.BlockedNoSlot, slot: &t.risky}
	}
	return ready
}

// checkDue ensures that the queue has something to send.
func checkDue(t *turn) decision {
	l, freshOnly := t.lane, !t.lane.admitted(&t.risky)
	if len(l.queue) > 0 && retried(&l.queue[0]) && freshOnly {
		t.returnQueue(l)
	}
	if len(l.queue) > 0 {
		return ready
	}
	return t.fetch(l, t.now, freshOnly)
}

// checkWanted drops obsolete deliveries from the queue, once for each config
// state.
//
// INV dispatch-stale-config-drops-nothing: only a config at least as new as the
// one that a delivery was matched with can tell that its profile or
// subscriptions are gone.
func checkWanted(t *turn) decision {
	l := t.lane
	index := l.settings.index
	if l.reviewed == index && index != 0 {
		return ready
	}
	if slices.ContainsFunc(l.queue, func(d outbox.Delivery) bool { return d.ConfigIndex > index }) {
		return decision{reason: event.BlockedConfigOld, until: t.now.Add(behindRecheck)}
	}
	if t.historyCrowded() && slices.ContainsFunc(l.queue, func(d outbox.Delivery) bool { return t.orphaned(l, &d) != "" }) {
		return decision{reason: event.BlockedNoSlot, until: t.now.Add(siftRecheck)}
	}
	l.reviewed = index
	return decision{again: t.dropQueued(l, t.now)}
}

// checkSilence holds back a lane whose destination has stopped responding. That keeps request slots free when
// many destinations begin to hang at once, before any of them counts as failing.
//
// INV dispatch-silent-get-spare-slots: a destination that has stopped responding gets another
// request only while less than half of the slots are in use.
func checkSilence(t *turn) decision {
	if l := t.lane; 2*t.all.Used() >= t.all.Size && l.inFlight > l.bundling && l.receiver.silence.Long(t.now) {
		return decision{reason: event.BlockedNoSlot, until: t.now.Add(flow.MinSilence)}
	}
	return ready
}

func checkLargeSlot(t *turn) decision {
	if t.small = !t.lane.admitted(&t.large); t.small && !t.lane.smallFirst(t.now) {
		return decision{reason: event.BlockedNoSlot, slot: &t.large}
	}
	return ready
}

// formRequest takes the next request from the head of the queue.
func formRequest(t *turn) decision {
	l := t.lane
	maxBytes := t.bytesFor(l)
	if t.small {
		maxBytes = min(maxBytes, LargeRequest)
	}
	head := &l.queue[0]
	l.batches = head.Event.Batches() && !l.settings.profile.alone && !model.IsForm(head.Target.ContentType)
	t.request, t.rest = takeBatch(l.queue, grouping{
		limit: min(l.settings.profile.MaxBucketSize, max(1, t.held.Room(&l.account.slots))), maxBytes: maxBytes,
		inOrder: l.settings.order == outbox.OrderStrict, frontier: l.previous.frontier[head.Group], written: l.written,
		alone: !l.batches, refused: l.receiver.refusals.batches, bucket: l.settings.profile.MaxBucketSize,
	})
	t.bundle = t.request.unbundled()
	return ready
}

// bytesFor is how large a new batch of the lane may be.
func (s *scheduler) bytesFor(l *lane) int {
	return min(MaxBatchBytes, max(SmallRequest, s.bytes.Room(&l.account.slots)))
}

func checkHeldSlots(t *turn) decision {
	l, size := t.lane, t.request.size()
	l.ticket.Needs[flow.Deliveries], l.ticket.Needs[flow.Bytes] = len(t.request.deliveries), size
	switch {
	case !l.admitted(&t.held):
		return decision{reason: event.BlockedNoSlot, slot: &t.held}
	case size > SmallRequest && !l.admitted(&t.bytes):
		return decision{reason: event.BlockedNoSlot, slot: &t.bytes}
	}
	return ready
}

func checkFirstRequests(t *turn) decision {
	if t.bundle || t.mayTry(t.lane, t.now) {
		return ready
	}
	return decision{reason: event.BlockedFirstTries, until: t.lane.trial.at}
}

// checkRateLimit comes last, because it takes a token.
func checkRateLimit(t *turn) decision {
	wait := t.lane.reserveToken
	if t.bundle {
		wait = t.lane.tokenWait
	}
	if d := wait(t.now); d > 0 {
		return decision{reason: event.BlockedRateLimit, until: t.now.Add(d)}
	}
	return ready
}
