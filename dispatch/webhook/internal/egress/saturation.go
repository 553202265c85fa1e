package egress

import "time"

const (
	// fullAge is for how long a sign of a full proxy explains why no tunnel opens. It covers the
	// backoff until idle tunnels are closed again.
	fullAge = freeBackoff + proofAge
	// A destination is at fault after minStrikes refusals in a row, or after maxStrikes if the proxy may
	// be full.
	minStrikes, maxStrikes = 2, 8
)

// saturation tracks the signs that the proxy is full, to tell refusals for lack of capacity from refusals
// by its rules. A node's own count of tunnels is not enough for that: other nodes use the proxy too, and a
// proxy still counts a connection for a moment after it is closed.
//
// INV egress-full-no-attempt: a refusal that a full proxy explains is no strike against its destination.
type saturation struct {
	lastFull    time.Time // when the proxy was last found full
	peerFreedAt time.Time // when MakeWay last returned true on another node
	latest      address   // the address of the last strike
	struck      time.Time // the time of the last strike
	several     time.Time // when two addresses last got strikes within proofAge of each other
}

// strikes counts the consecutive refusals of one address that a full proxy does not explain.
type strikes struct {
	count int
	at    time.Time // when the last refusal was judged, whether or not it counted
	tried bool      // the proxy said that it had tried to connect
}

// recentlyFull reports whether the proxy was full within fullAge, or another node has closed tunnels in
// that time to find out.
func (c *saturation) recentlyFull() bool {
	return min(time.Since(c.lastFull), time.Since(c.peerFreedAt)) < fullAge
}

// mayFill reports whether the proxy is known to be small enough to fill up again at any time.
func (c *saturation) mayFill() bool { return time.Since(c.lastFull) < limitLife || c.recentlyFull() }

// explains reports whether a full proxy explains the refusal. Refusals of kind Unwelcome and Overloaded
// name another cause, so for them the check itself must have found the proxy full.
func (c *saturation) explains(r *RefusalError, f *checkResult) bool {
	return f.full || r.Kind != Unwelcome && r.Kind != Overloaded && f.stuck && (f.peerFreed || time.Since(c.lastFull) < fullAge)
}

// strike counts r against its address, or resets the count if r is excused. It reports whether the address
// has enough strikes to be at fault. One strike proves little: another client may have taken the proxy's
// last slot, and freed it before a known-good host was tried.
func (c *saturation) strike(last *refusal, r *RefusalError, excused bool) (out bool) {
	s, now := &last.strikes, time.Now()
	if c.lastFull.After(s.at) || now.Sub(s.at) >= verdictAge {
		s.count = 0
	}
	if r.at.After(s.at) { // concurrent refusals count once
		*s = strikes{s.count + 1, now, r.Kind.tried()}
	}
	if excused {
		s.count = 0
	}
	if c.latest != r.to.address() && now.Sub(c.struck) < proofAge {
		c.several = now
	}
	c.latest, c.struck = r.to.address(), now
	// A proxy that fills up for the first time refuses several addresses, and soon gives other signs.
	filling := now.Sub(c.several) < proofAge && now.Sub(last.since) < probeTimeout
	if last.settled.IsZero() && (c.mayFill() || filling) {
		return s.count >= maxStrikes
	}
	return s.count >= minStrikes
}

// noteOpened records that a tunnel has opened to an address with the strikes s. Rules do not change from
// one second to the next, so a recent strike means that the proxy was full, unless the webhook itself was
// down and has come back.
func (c *saturation) noteOpened(s strikes, now time.Time) {
	if now.Sub(s.at) < proofAge && (!s.tried || c.mayFill()) {
		c.lastFull = now
	}
}
