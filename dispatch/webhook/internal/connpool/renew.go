package connpool

import (
	"slices"
	"time"
)

const (
	// FailuresToRenew is the number of failed requests to a host from which a retry gets a new connection.
	FailuresToRenew = 2
	// FreshSpacing is the least time between two such new connections to a host. Only requests with
	// Request.Fresh may come faster, in a burst.
	FreshSpacing = 500 * time.Millisecond
	// FreshBurst is how many requests with Request.Fresh may get a new connection at once.
	FreshBurst = 8
	// RenewPause is the least time between two replacements of all connections to a host. It does not
	// apply after a request with Request.Fresh.
	RenewPause = 10 * time.Second
)

// Outcome is the result of a request, as far as it shows whether the server behind a connection works.
type Outcome int

// The outcomes.
const (
	Unknown  Outcome = iota // the request shows nothing about the server
	Accepted                // 2xx
	Rejected                // another response
	Failed                  // 5xx, or no response
)

// renewal decides when to try a new connection to a host whose old connections fail. A load balancer keeps
// a connection on the backend that it first chose, even after that backend is retired.
//
// INV connpool-renewal-bounded: a host that fails gets one new connection in FreshSpacing, in
// place of an old one. The others are replaced only after a new one has worked.
type renewal struct {
	failed      int       // failed requests since a new connection last worked
	streak      int       // consecutive requests that were not accepted
	nextAllowed time.Time // when the rate limit allows the next new connection
	renewed     time.Time // when all connections were last replaced
	// suspect and outdated are values of Conn.number. Connections below suspect are closed at their next
	// failure, and connections below outdated get no more requests.
	suspect, outdated int
}

// grants reports whether a request gets a new connection, and if so counts it against the rate limit.
func (r *renewal) grants(fresh, retry bool, now time.Time) bool {
	if !fresh && (!retry || r.failed < FailuresToRenew) {
		return false
	}
	debt := max(0, r.nextAllowed.Sub(now))
	if debt > 0 && (!fresh || debt > (FreshBurst-1)*FreshSpacing) {
		return false
	}
	r.nextAllowed = now.Add(debt + FreshSpacing)
	return true
}

// replace retires the connection that the next request would get, if busy matches its state. An idle
// connection is retired before its successor is dialled, because a server may accept only one at a time. A
// busy one is retired when the successor is there.
func (h *host[K, U]) replace(now time.Time, busy bool) {
	if c := h.pick(now); c != nil && (c.requests > 0) == busy {
		c.until = time.Time{}
		c.retire()
	}
}

// recordOutcome updates the host's renewal state with the outcome of a request. The pool's lock is held.
func (c *Conn[K, U]) recordOutcome(o Outcome) {
	h, r, trial := c.host, &c.host.renewal, c.trial
	c.trial = false
	switch o {
	case Unknown:
	case Failed:
		r.failed++
		if c.number < r.suspect {
			c.until = time.Time{}
		}
		r.streak++
	case Rejected:
		r.streak++
	case Accepted:
		if trial {
			h.trialSucceeded(c, time.Now())
		}
		r.streak = 0
	}
}

// trialSucceeded handles a 2xx on the new connection c. If the requests just before it failed, the host
// has probably moved to another backend, so all older connections are retired.
func (h *host[K, U]) trialSucceeded(c *Conn[K, U], now time.Time) {
	r := &h.renewal
	r.failed, r.suspect = 0, max(r.suspect, c.number)
	if c.asked && r.streak > 0 || r.streak >= FailuresToRenew && now.Sub(r.renewed) >= RenewPause {
		r.renewed, r.outdated = now, max(r.outdated, c.number)
		h.retireStale(now)
	}
}

func (h *host[K, U]) retireStale(now time.Time) {
	for _, c := range slices.Clone(h.free) {
		if c.stale(now) {
			c.retire()
		}
	}
}
