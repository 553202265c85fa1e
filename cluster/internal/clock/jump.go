package clock

import "time"

const (
	// MaxHold is the longest time for which a jump of the wall clock is ignored.
	MaxHold = time.Hour
	// bootGrace is how long after a reboot or a first start a jump is taken for NTP setting the clock.
	bootGrace = 10 * time.Minute
)

// steady is a wall clock without its short jumps. It describes each setting of the clock by
// its base, the time that it gives for uptime 0, which changes only when the clock is set.
type steady struct {
	// Base is the setting that counts; zero: the clock has not been read yet.
	Base time.Time `json:"base"`
	// Began is the uptime of the first reading.
	Began time.Duration `json:"began,omitempty"`
	// Ignored is the setting that the clock has had since the uptime Since; zero: Base.
	Ignored time.Time     `json:"ignored,omitzero"`
	Since   time.Duration `json:"since,omitempty"`
	// Former is the Base before a jump that was followed without proof.
	Former time.Time `json:"former,omitzero"`
	// Rebooted says that the node has run before the machine's boot.
	Rebooted bool `json:"rebooted,omitempty"`

	earliest time.Time // see Boot.Installed
}

func near(a, b time.Time) bool { return a.Sub(b).Abs() <= MaxSkew }

// isNew reports whether the clock has jumped to base since the last reading.
func (s *steady) isNew(base time.Time) bool { return !near(base, s.Base) && !near(base, s.Ignored) }

// read takes a reading of the clock, and returns the jump that is to be ignored. confirmed says
// that the reading is right.
//
// INV clock-jump-held: a jump of more than MaxSkew counts only when it has lasted as long as its size
// or MaxHold, unless it is known to be a correction. Expiry and log time cannot be undone.
func (s *steady) read(base time.Time, uptime time.Duration, confirmed bool) (jump time.Duration) {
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
