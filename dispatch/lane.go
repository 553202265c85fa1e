package dispatch

import (
	"time"

	"golang.org/x/time/rate"

	"example.com/belfry/dispatch/internal/flow"
	"example.com/belfry/dispatch/outbox"
)

// lane is one destination of one account that this node delivers to. Only the
// scheduler's goroutine touches it.
//
// INV dispatch-lane-bounded: a lane holds at most one Take in its queue, or for a
// host two pages, and its window of requests in flight; the rest stays in the outbox.
//
// INV dispatch-queue-one-group: the deliveries in its queue, and so those of a
// request, are of one event group. Window, rate limit and breaker are for all.
type lane struct {
	key     outbox.LaneKey
	epoch   uint64
	account *account

	queue    []outbox.Delivery // taken from the outbox, not sent yet
	size     int               // bytes of payload in queue
	inFlight int               // requests, including those being bundled
	bundling int
	batches  bool // the last event's family allows several per request
	waits    bool // the last Take left deliveries that wait for another event group
	// unshelved: it is blocked and has returned its queue for lack of room. The outbox announces that
	// as new work, and the lane would take and return it without end.
	unshelved bool

	blocked  blocked       // why it starts nothing; zero: not blocked
	answered time.Time     // when the receiver last answered
	wakeAt   time.Time     // when the scheduler checks again; zero: when notified
	ticket   flow.Ticket   // its place in the queues for slots
	trial    trialTurn     // of a first request
	settings settings      // of the profile
	receiver receiver      // what is known of the webhook
	host     *host         // nil: the destination is a profile
	limiter  *rate.Limiter // nil: the profile has no rate limit
	reviewed uint64        // config index that the queue was checked against; 0: check again
	sifted   *sifted       // nil: it has not been read for obsolete deliveries
	recovery recovery      // of scheduled retries
	previous previousOwner // of the partition
	// knownHealthy means that the outbox had no run of failures for this webhook at its last success, so further
	// successes need no observation. lastFailed means that the last request failed, which the outbox may not know
	// yet.
	knownHealthy, lastFailed bool
	// written has the ids of deliveries whose request was cut off by the egress proxy.
	written map[string]bool
	pulled  pulled // if the receiver polls
}

// previousOwner is what the previous owner of the partition may have left.
type previousOwner struct {
	unknown outbox.GroupMask // where frontier has not been read yet
	// frontier marks the deliveries that it may have sent, each alone, by event group.
	frontier map[int]outbox.Frontier
	// held has the ids of those whose outcomes this node has not settled yet, as from an earlier epoch of its own.
	held map[string]bool
}

func (p *previousOwner) hold(id string) {
	if p.held == nil {
		p.held = map[string]bool{}
	}
	p.held[id] = true
}

// await queues the lane for a slot of p.
func (l *lane) await(p *slotPool) { p.Enqueue(&l.account.slots, &l.ticket, l) }

// admitted reports whether p has slots for the lane's next request.
func (l *lane) admitted(p *slotPool) bool { return p.Admits(&l.account.slots, &l.ticket) }

// room is how many requests the lane may have in flight.
func (l *lane) room() int {
	switch h := l.host; {
	case h != nil && (!l.receiver.breaker.Open || !h.down):
		return h.window.Limit()
	case l.receiver.breaker.Open || l.receiver.refusals.row > 0:
		return 1
	}
	return l.receiver.window.Limit(l.settings.profile.WindowSize)
}

// reserveToken takes a token of the rate limit, or returns how long to wait for
// one.
func (l *lane) reserveToken(now time.Time) time.Duration {
	if l.limiter == nil {
		return 0
	}
	r := l.limiter.ReserveN(now, 1)
	wait := r.DelayFrom(now)
	if wait > 0 {
		r.CancelAt(now)
	}
	return wait
}

// tokenWait is reserveToken for a request that is bundled first. The token is
// taken when the request is sent, and will be there unless the profile changes.
func (l *lane) tokenWait(now time.Time) time.Duration {
	if l.limiter == nil {
		return 0
	}
	tokens := l.limiter.TokensAt(now) - float64(l.bundling)
	if tokens >= 1 {
		return 0
	}
	return time.Duration((1-tokens)/float64(l.limiter.Limit())*float64(time.Second)) + time.Nanosecond
}
