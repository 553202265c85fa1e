package clock

import "time"

const (
	// MaxHold is the longest time for which a jump of the wall clock is ignored.
	MaxHold = time.Hour
	// bootGrace is how long after a reboot or a first start a jump is taken for NTP setting the clock.
	bootGrace = 10 * time.Minute
)

// jumpFilter filters short-lived jumps out of the wall clock. It describes each setting of the clock
// by its base, the wall time minus the uptime, which changes only when the clock is set.
type jumpFilter struct {
	// Base is the base in effect; zero: the clock has not been read yet.
	Base time.Time `json:"base"`
	// Began is the uptime of the first reading.
	Began time.Duration `json:"began,omitempty"`
	// Ignored is the base after a jump that is being ignored, and Since the uptime of that jump; zero:
	// there is none.
	Ignored time.Time     `json:"ignored,omitzero"`
	Since   time.Duration `json:"since,omitempty"`
	// Former is the Base before a jump that was followed although nothing confirmed it.
	Former time.Time `json:"former,omitzero"`
	// Rebooted says that the node also ran during an earlier boot of the machine.
	Rebooted bool `json:"rebooted,omitempty"`

	earliest time.Time // see Boot.Installed
}

// near reports whether two times differ by at most MaxSkew.
func near(a, b time.Time) bool { return a.Sub(b).Abs() <= MaxSkew }

// isNew reports whether the clock has jumped to base since the last reading.
func (s *jumpFilter) isNew(base time.Time) bool { return !near(base, s.Base) && !near(base, s.Ignored) }

// read records a reading of the clock, and returns the jump to ignore, or 0. confirmed says that the
// reading is known to be right.
//
// INV clock-jump-held: a jump of more than MaxSkew counts only when it has lasted as long as its size
// or MaxHold, unless it is known to be a correction. Expiry and log time cannot be undone.
func (s *jumpFilter) read(base time.Time, uptime time.Duration, confirmed bool) (jump time.Duration) {
	tooEarly := func(base time.Time) bool { return base.Add(uptime + MaxSkew).Before(s.earliest) }
	switch jump = base.Sub(s.Base); {
	case s.Base.IsZero():
		s.Began = uptime
	case jump.Abs() <= MaxSkew:
	case confirmed, near(base, s.Former), s.Rebooted && uptime <= bootGrace, tooEarly(s.Base) && !tooEarly(base):
		s.Former = time.Time{}
	case jump < 0 && uptime-s.Began <= bootGrace && !s.earliest.IsZero() && !tooEarly(base): // it started ahead
		s.Former = s.Base
	case !near(base, s.Ignored):
		s.Ignored, s.Since = base, uptime
		return jump
	case uptime-s.Since < min(jump.Abs(), MaxHold):
		return jump
	default:
		s.Former = s.Base
	}
	s.Base, s.Ignored, s.Since = base, time.Time{}, 0
	return 0
}
