package dispatch

import (
	"math"
	"time"

	"example.com/belfry/dispatch/internal/cache"
	"example.com/belfry/dispatch/outbox"
)

const (
	// idleMemory is how long after its last answer a destination keeps its window.
	idleMemory = 10 * time.Minute
	// idleLaneBytes is the memory of a lane in the cache, without texts and retry schedule.
	idleLaneBytes = 1240
)

// idleLanes remembers destinations that have answered and have nothing pending, so that their
// next events start with the window that was learned, and without reading the config. They are
// not among the scheduler's lanes and have no timer, so they cost nothing but memory. Their settings
// are compared with the config as those of any lane are, so another URL or profile resets the rest.
//
// INV dispatch-idle-bounded: they take at most maxBytes; the one that has been idle longest goes first.
type idleLanes struct {
	lanes           cache.LRU[outbox.LaneKey, *lane]
	bytes, maxBytes int
}

func newIdleLanes(maxBytes int) *idleLanes {
	x := &idleLanes{maxBytes: maxBytes}
	x.lanes = cache.New(math.MaxInt, func(_ outbox.LaneKey, l *lane) { x.bytes -= l.idleBytes() })
	return x
}

func (l *lane) idleBytes() int {
	n := idleLaneBytes + len(l.key.Account) + len(l.key.Destination) + len(l.settings.url)
	if h := l.host; h != nil {
		n += hostBytes + len(h.answered) + len(h.suspect) + len(h.asked)
	}
	if r := l.settings.profile.Retry; r != nil {
		n += 8 * len(r.Schedule)
	}
	return n
}

// keep caches a lane that the scheduler has removed, if its destination has responded recently, its breaker is
// closed and its profile is active.
func (x *idleLanes) keep(l *lane, now time.Time) {
	if now.Sub(l.answered) >= idleMemory || l.receiver.breaker.Open || l.settings.state != profileActive {
		return
	}
	// l itself is reused unless a queue still holds it. Any other stale reference costs one needless turn at most.
	kept := l
	if l.ticket.Queued() || l.trial.waits || l.recovery.recorded < l.recovery.postponed {
		kept = new(lane)
	}
	if h := l.host; h != nil {
		l.host = &host{window: h.window, inFlight: map[string]int{}, answered: h.answered, suspect: h.suspect, failing: h.failing, asked: h.asked}
	}
	*kept = lane{key: l.key, settings: l.settings, receiver: l.receiver, host: l.host, limiter: l.limiter, answered: l.answered, batches: l.batches}
	kept.receiver.refusals = refusals{accepted: kept.receiver.refusals.accepted} // the other fields describe deliveries that are gone
	x.lanes.Add(l.key, kept)
	x.bytes += kept.idleBytes()
	for {
		_, oldest, ok := x.lanes.GetOldest()
		if !ok || x.bytes <= x.maxBytes && now.Sub(oldest.answered) < idleMemory {
			return
		}
		x.lanes.RemoveOldest()
	}
}

// restore returns the cached lane of a destination, or a new one. The caller sets its epoch and account.
func (x *idleLanes) restore(k outbox.LaneKey, now func() time.Time) *lane {
	if l, ok := x.lanes.Peek(k); ok && x.lanes.Remove(k) && now().Sub(l.answered) < idleMemory {
		return l
	}
	return &lane{key: k, batches: true}
}
