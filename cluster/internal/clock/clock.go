// Package clock keeps the time that the members of a cluster agree on: the median of
// their wall clocks, which the leader computes and every node extrapolates.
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

	mu     sync.Mutex
	agreed time.Time
	at     time.Time // when that was the agreed time, on the monotonic clock; zero: not known
}

// Reading is the wall clock of another voter, from its latest report.
type Reading struct {
	UnixNano int64     // 0: its build reports no clock
	At       time.Time // when the report arrived; zero: there is no recent one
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

// Now returns this node's wall clock or, while that is wrong, the agreed time.
func (c *Clock) Now() time.Time {
	own := c.Wall()
	if d, _ := c.offset(own); d.Abs() > MaxSkew {
		return own.Add(-d)
	}
	return own
}

// Ahead returns how far this node's wall clock is ahead of the agreed time, or 0 if that
// is not known.
func (c *Clock) Ahead() (d time.Duration, known bool) { return c.offset(c.Wall()) }

func (c *Clock) offset(own time.Time) (d time.Duration, known bool) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.at.IsZero() {
		return 0, false
	}
	return own.Round(0).Sub(c.agreed.Add(time.Since(c.at))), true
}

// Update has a leader set the agreed time from one reading of each other voter.
func (c *Clock) Update(others []Reading) {
	if ahead, known := c.AheadOfMedian(others); known {
		c.Set(c.Wall().Add(-ahead), time.Now())
	}
}

// AheadOfMedian returns how far this node's wall clock is ahead of the median of all voters,
// which no minority can move. Of two clocks in the middle, the one nearer to its own counts.
// known is false until a majority has reported.
func (c *Clock) AheadOfMedian(others []Reading) (ahead time.Duration, known bool) {
	now, own := time.Now(), c.Wall()
	offsets, voters, reported := []time.Duration{0}, len(others)+1, 1
	for _, r := range others {
		if r.At.IsZero() {
			continue
		}
		if reported++; r.UnixNano != 0 {
			offsets = append(offsets, r.Ahead(own, now))
		}
	}
	slices.Sort(offsets)
	median := offsets[(len(offsets)-1)/2]
	if other := offsets[len(offsets)/2]; other.Abs() < median.Abs() {
		median = other
	}
	// Reports are up to a lease old, so clocks that are wrong one after the other can look like
	// a majority. A median that no second clock confirms does not replace the agreed time.
	clocks := len(offsets)
	near := slices.DeleteFunc(offsets, func(d time.Duration) bool { return (d - median).Abs() > MaxSkew })
	if voters > 2 && clocks > 1 && len(near) == 1 && c.Known() {
		return 0, false
	}
	return -median, 2*reported > voters
}
