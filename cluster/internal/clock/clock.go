// Package clock keeps the time that the members of a cluster agree on: the median of
// their wall clocks, which the leader computes and every node extrapolates. A wall clock
// that jumps is not followed at once, so a single node has a steady time too.
package clock

import (
	"slices"
	"sync"
	"time"
)

// MaxSkew is how far a wall clock may be from the agreed time before it counts as wrong.
const MaxSkew = time.Minute

// Clock is the agreed time, extrapolated with this node's monotonic clock. It is safe for
// concurrent use.
type Clock struct {
	// Wall is the wall clock of this node.
	Wall func() time.Time

	mu           sync.Mutex
	agreed       time.Time
	at           time.Time // when that was the agreed time, on the monotonic clock; zero: not known
	jumps        jumpFilter
	followsJumps bool                 // every jump counts at once
	booted       time.Time            // when the uptime was 0, on the monotonic clock
	uptime       func() time.Duration // of the machine; nil: not known
}

// Reading is the wall clock of another voter, from its latest report.
type Reading struct {
	UnixNano int64     // 0: not known
	At       time.Time // when the report arrived; zero: there is no recent one
	Agreed   bool      // it matches the agreed time that the voter knows
}

// Ahead returns how far the voter's clock is ahead of one that shows own at now. The reading
// is extrapolated on the monotonic clock: with a difference taken on arrival, all voters
// would seem to follow a jump of this node's clock.
func (r Reading) Ahead(own, now time.Time) time.Duration {
	return time.Unix(0, r.UnixNano).Add(now.Sub(r.At)).Sub(own.Round(0))
}

// Set records that the agreed time was agreed at the instant at.
func (c *Clock) Set(agreed, at time.Time) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.agreed, c.at = agreed.Round(0), at
}

// Known reports whether there is an agreed time yet.
func (c *Clock) Known() bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	return !c.at.IsZero()
}

// Now returns the time of Own or, while that is further than MaxSkew from the agreed time, the agreed
// time.
func (c *Clock) Now() time.Time {
	_, own, agreed := c.read()
	if agreed.IsZero() || near(own, agreed) {
		return own
	}
	return agreed
}

// Own returns this node's wall clock, corrected for a jump that is being ignored, and the size of that
// jump.
func (c *Clock) Own() (own time.Time, jump time.Duration) {
	wall, own, _ := c.read()
	return own, wall.Sub(own)
}

// Ahead returns how far this node's wall clock is ahead of the agreed time, or 0 if that
// is not known.
func (c *Clock) Ahead() (d time.Duration, known bool) {
	wall, _, agreed := c.read()
	if agreed.IsZero() {
		return 0, false
	}
	return wall.Sub(agreed), true
}

// read returns the wall clock, Own, and the agreed time or zero. A corrected time has no monotonic
// reading: Add would shift that too, and the time would compare wrongly with those before the jump.
func (c *Clock) read() (wall, own, agreed time.Time) {
	c.mu.Lock()
	defer c.mu.Unlock()
	wall, now := c.Wall(), time.Now()
	if c.booted.IsZero() {
		c.booted = now
	}
	if c.uptime != nil && c.jumps.isNew(wall.Round(0).Add(-now.Sub(c.booted))) {
		slept := c.uptime() - time.Since(c.booted) // which looks like a jump
		c.booted, c.agreed = c.booted.Add(-slept), c.agreed.Add(slept)
	}
	if !c.at.IsZero() {
		agreed = c.agreed.Add(now.Sub(c.at))
	}
	uptime := now.Sub(c.booted)
	if jump := c.jumps.read(wall.Round(0).Add(-uptime), uptime, c.followsJumps || near(wall, agreed)); jump != 0 {
		return wall, c.jumps.Base.Add(uptime), agreed
	}
	return wall, wall, agreed
}

// Update has a leader set the agreed time from one reading of each other voter.
func (c *Clock) Update(others []Reading) {
	if median, known := c.median(others); known {
		c.Set(median, time.Now())
	}
}

// AheadOfMedian returns how far this node's wall clock is ahead of the median of all voters.
// known is false until a majority has reported.
func (c *Clock) AheadOfMedian(others []Reading) (ahead time.Duration, known bool) {
	median, known := c.median(others)
	return c.Wall().Sub(median), known
}

// median returns the median of all voters' own times, which no minority can move. Of two
// clocks in the middle, the one nearer to its own counts.
func (c *Clock) median(others []Reading) (_ time.Time, known bool) {
	own, _ := c.Own()
	now := time.Now()
	offsets, voters, reported := []time.Duration{0}, len(others)+1, 1
	for _, r := range others {
		if r.At.IsZero() {
			continue
		}
		reported++
		if r.UnixNano != 0 {
			offsets = append(offsets, r.Ahead(own, now))
		}
	}
	slices.Sort(offsets)
	median := offsets[(len(offsets)-1)/2]
	if other := offsets[len(offsets)/2]; other.Abs() < median.Abs() {
		median = other
	}
	// Reports are up to a lease old, so clocks that are wrong one after the other can look like
	// a majority. A median that no second clock confirms does not replace the agreed time,
	// which a leader that has just started learns from a voter.
	clocks := len(offsets)
	alike := slices.DeleteFunc(offsets, func(d time.Duration) bool { return (d - median).Abs() > MaxSkew })
	if voters > 2 && clocks > 1 && len(alike) == 1 {
		if c.Known() {
			return time.Time{}, false
		}
		if i := slices.IndexFunc(others, func(r Reading) bool { return r.Agreed }); i >= 0 {
			median = others[i].Ahead(own, now)
		}
	}
	return own.Round(0).Add(median), 2*reported > voters
}
