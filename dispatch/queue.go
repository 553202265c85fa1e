package dispatch

import (
	"maps"
	"slices"
	"time"

	"github.com/hashicorp/go-hclog"

	"example.com/belfry/dispatch/event"
	"example.com/belfry/dispatch/internal/flow"
	"example.com/belfry/dispatch/outbox"
	"example.com/belfry/dispatch/report"
)

// fetch takes due deliveries from the outbox. freshOnly: there is no slot for a
// retry.
func (s *scheduler) fetch(l *lane, now time.Time, freshOnly bool) decision {
	//mutant:order-forgotten
	o := outbox.TakeOptions{Limit: l.settings.profile.MaxBucketSize, MaxBytes: s.bytesFor(l), Order: l.settings.order, FreshOnly: freshOnly}
	switch {
	case l.batches:
	case o.Order == outbox.OrderStrict:
		o.Limit = 1
	default: // one request per delivery: no more than can start
		o.Limit = l.room() - l.inFlight
	}
	s.readFrontier(l)
	b, err := s.take(l, now, o)
	if err != nil {
		s.d.report.Tell(hclog.Error, report.Subject{What: outboxUnreadable}, 1, "error", err)
		return decision{reason: event.BlockedStorage, until: now.Add(time.Second)}
	}
	s.hold(l, b.Deliveries)
	if l.waits {
		s.wakeLane(l, now.Add(groupRecheck))
	}
	if b.Held {
		l.await(&s.risky)
	}
	switch {
	case len(l.queue) > 0:
		return ready
	case b.More, len(b.Deliveries) > 0 && s.groups > 1: // this node held them already, and a later group was not asked
		return decision{again: true}
	case b.Held:
		return decision{reason: event.BlockedNoSlot, until: b.NextAt}
	case !b.NextAt.IsZero():
		return decision{reason: event.BlockedRetryLater, until: b.NextAt}
	case l.waits:
		return decision{reason: event.BlockedOtherGroup}
	case l.inFlight == 0:
		s.retire(l, now)
	}
	return decision{idle: true}
}

// take takes from the event groups in which the lane's partition is claimed.
func (s *scheduler) take(l *lane, due time.Time, o outbox.TakeOptions) (outbox.Batch, error) {
	b, err := s.d.opts.Groups.Take(l.key, due, o, s.owned[l.key.Partition].claimed)
	l.waits = b.Waits
	return b, err
}

// laneLinger is how long after an answer a lane waits for its retries to reach the outbox, or in an
// ordered lane for what the settlement releases, so that it keeps what it knows of them.
const laneLinger = 100 * time.Millisecond

// retire forgets an idle lane when idleLanes can remember what is left: its rate
// limit is full, no failed batch is to be judged by what else was accepted, and its breaker is closed, or has been open for so long that
// nobody seems to send there any more.
func (s *scheduler) retire(l *lane, now time.Time) {
	if l.sifted != nil && l.sifted.queued { // it is made ready afterwards
		return
	}
	// Outcomes of an earlier epoch are refused. Their deliveries return then, and need the frontier to keep their webhook-ids.
	maps.DeleteFunc(l.previous.held, func(id string, _ bool) bool { return s.have[id] == nil })
	if len(l.previous.held) > 0 {
		s.wakeLane(l, now.Add(time.Second))
		return
	}
	if l.limiter != nil && l.limiter.TokensAt(now) < float64(l.limiter.Burst()) {
		s.wakeLane(l, now.Add(time.Second))
		return
	}
	if end := l.answered.Add(laneLinger); now.Before(end) && (l.recovery.recorded < l.recovery.postponed || l.settings.order != outbox.OrderNone) {
		s.wakeLane(l, end)
		return
	}
	if end := l.receiver.refusals.until; now.Before(end) {
		s.wakeLane(l, end)
		return
	}
	b := &l.receiver.breaker
	if end := b.ProbeAt.Add(flow.MaxOpen); b.Open && now.Before(end) {
		s.wakeLane(l, end)
		return
	}
	s.forget(l)
	s.idle.keep(l, now)
}

// hold queues deliveries taken from the outbox.
func (s *scheduler) hold(l *lane, taken []outbox.Delivery) {
	l.reviewed = 0
	queue := taken[:0]
	for _, d := range taken {
		if _, known := s.have[d.ID]; known {
			if l.previous.frontier[d.Group].Holds(&d) {
				l.previous.hold(d.ID)
			}
			continue // the outcome of an earlier attempt is not committed yet
		}
		s.have[d.ID] = l
		queue = append(queue, d)
	}
	s.setQueue(l, queue)
}

// setQueue replaces a lane's queue and updates the count of queued bytes.
func (s *scheduler) setQueue(l *lane, q []outbox.Delivery) {
	s.queued -= l.size
	l.queue, l.size = q, 0
	for i := range q {
		l.size += len(q[i].Event.Payload)
	}
	s.queued += l.size
}

// returnQueue returns the queue to the outbox.
func (s *scheduler) returnQueue(l *lane) {
	if h := l.host; h != nil && h.ahead {
		if slices.ContainsFunc(l.queue, func(o outbox.Delivery) bool { return o.Target.URL != h.suspect }) {
			h.cursor = outbox.Cursor{}
		}
		h.ahead = false
	}
	if len(l.queue) > 0 {
		s.release(l.queue)
		s.setQueue(l, nil)
	}
}

// release returns unsent deliveries to the outbox.
func (s *scheduler) release(ds []outbox.Delivery) {
	for i := range ds {
		delete(s.have, ds[i].ID)
	}
	s.d.opts.Groups.Release(ds)
}

// smallFirst moves a request that is not large to the head of the queue and
// reports whether there is one. In an ordered lane only the head counts.
func (l *lane) smallFirst(now time.Time) bool {
	for i := range l.queue {
		if groupBytes(l.queue, i) <= LargeRequest && !l.holds(l.queue[i].Target.URL, now) {
			l.toFront(i)
			return true
		}
		if l.settings.order != outbox.OrderNone {
			return false
		}
	}
	return false
}

// toFront moves a queued delivery to the head of the queue.
func (l *lane) toFront(i int) {
	d := l.queue[i]
	copy(l.queue[1:i+1], l.queue[:i])
	l.queue[0] = d
}

// retried reports whether the next attempt is not the first of its series.
func retried(d *outbox.Delivery) bool { return d.Attempt > d.Base }
