package egress

import "time"

const (
	// crowdAge is for how long a lack of room explains that no tunnel opens. It covers the wait
	// until idle tunnels are closed again.
	crowdAge = freeRest + proofAge
	// A refusal is the destination's after minStrikes in a row, or after maxStrikes if the proxy may be full.
	minStrikes, maxStrikes = 2, 8
)

// crowd tells the refusals of a full proxy from those of its rules. A node's own count of tunnels
// cannot: other nodes take places too, and a proxy counts a connection for a moment after its end.
//
// INV egress-full-no-attempt: a refusal that a lack of room explains is no strike against its destination.
type crowd struct {
	crowded time.Time // when the proxy last had no room
	helped  time.Time // when another node last made way
	// latest is the address of the last strike, at struck, and several when two had one within proofAge.
	latest          address
	struck, several time.Time
}

// strikes are the refusals of an address in a row for which no excuse was found.
type strikes struct {
	count int
	at    time.Time // when the last refusal was judged, with or without an excuse
	tried bool      // the proxy said that it had tried to connect
}

// pressed reports whether the proxy has just been full, or other nodes are finding out whether it is.
func (c *crowd) pressed() bool { return min(time.Since(c.crowded), time.Since(c.helped)) < crowdAge }

// small reports whether the proxy may run out of room at any time.
func (c *crowd) small() bool { return time.Since(c.crowded) < limitLife || c.pressed() }

// explains reports whether a refusal is for lack of room. Those that name another cause need proof.
func (c *crowd) explains(r *RefusalError, f *finding) bool {
	return f.full || r.Kind != Unwelcome && r.Kind != Overloaded && f.stuck && (f.shared || time.Since(c.crowded) < crowdAge)
}

// strike adds r to last, and reports whether there have been enough. One proves little: others may
// have taken the last place, and left it before the witness came.
func (c *crowd) strike(last *refusal, r *RefusalError, excused bool) (out bool) {
	s, now := &last.strikes, time.Now()
	if c.crowded.After(s.at) || now.Sub(s.at) >= verdictAge {
		s.count = 0
	}
	if r.at.After(s.at) { // those of one moment count once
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
	if last.settled.IsZero() && (c.small() || filling) {
		return s.count >= maxStrikes
	}
	return s.count >= minStrikes
}

// overturn notes a tunnel to an address with these strikes. Rules do not change from one second to
// the next, so the proxy was full, unless it is the webhook that has come back.
func (c *crowd) overturn(s strikes, now time.Time) {
	if now.Sub(s.at) < proofAge && (!s.tried || c.small()) {
		c.crowded = now
	}
}
