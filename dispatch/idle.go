package dispatch

import (
	"math"
	"time"

	"golang.org/x/time/rate"

	"example.com/belfry/dispatch/internal/cache"
	"example.com/belfry/dispatch/outbox"
)

const (
	// idleMemory is how long after its last answer a destination keeps its window.
	idleMemory = 10 * time.Minute
	// idleLaneBytes is the memory of an idleLane in its cache, without texts and retry schedule.
	idleLaneBytes = 800
)

// idleLanes remembers destinations that have answered and have nothing pending, so that their
// next events start with the window that was learned, and without reading the config. They are
// not among the scheduler's lanes and have no timer, so they cost nothing but memory.
//
// INV dispatch-idle-bounded: they take at most maxBytes; the one that has been idle longest goes first.
type idleLanes struct {
	lanes           cache.LRU[outbox.LaneKey, *idleLane]
	bytes, maxBytes int
}

// idleLane is what outlasts a lane. Its settings are compared with the config as those of any
// lane are, so another URL or profile resets the rest.
type idleLane struct {
	settings settings
	receiver receiver
	limiter  *rate.Limiter
	answered time.Time
	batches  bool
}

func newIdleLanes(maxBytes int) *idleLanes {
	x := &idleLanes{maxBytes: maxBytes}
	x.lanes = cache.New(math.MaxInt, func(k outbox.LaneKey, l *idleLane) { x.bytes -= l.size(k) })
	return x
}

func (l *idleLane) size(k outbox.LaneKey) int {
	n := idleLaneBytes + len(k.Account) + len(k.Destination) + len(l.settings.url)
	if r := l.settings.profile.Retry; r != nil {
		n += 8 * len(r.Schedule)
	}
	return n
}

// keep remembers a lane that is being forgotten, if it has learned anything of use.
func (x *idleLanes) keep(l *lane, now time.Time) {
	if now.Sub(l.answered) >= idleMemory || l.receiver.breaker.Open || l.settings.state != profileActive {
		return
	}
	kept := &idleLane{settings: l.settings, receiver: l.receiver, limiter: l.limiter, answered: l.answered, batches: l.batches}
	kept.receiver.refusals = refusals{accepted: l.receiver.refusals.accepted} // the rest is about what was pending
	x.lanes.Add(l.key, kept)
	x.bytes += kept.size(l.key)
	for {
		_, oldest, ok := x.lanes.GetOldest()
		if !ok || x.bytes <= x.maxBytes && now.Sub(oldest.answered) < idleMemory {
			return
		}
		x.lanes.RemoveOldest()
	}
}

// restore gives a new lane what is remembered of its destination.
func (x *idleLanes) restore(l *lane, now func() time.Time) {
	kept, ok := x.lanes.Peek(l.key)
	if !ok {
		return
	}
	if x.lanes.Remove(l.key); now().Sub(kept.answered) < idleMemory {
		l.settings, l.receiver, l.limiter, l.answered, l.batches = kept.settings, kept.receiver, kept.limiter, kept.answered, kept.batches
	}
}
