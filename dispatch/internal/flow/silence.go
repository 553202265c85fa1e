package flow

import "time"

const (
	// MinSilence is the shortest time without a response after which a destination counts as silent.
	MinSilence = time.Second
	// SilenceFactor times the usual response time replaces MinSilence for a slow destination.
	SilenceFactor = 3
)

// Silence detects that a destination has stopped responding, long before its first request times out.
type Silence struct {
	since time.Time     // of the last response, or of the first request after a pause
	usual time.Duration // a moving average of the response times
}

// Begin records the start of a request while no other is in flight.
func (s *Silence) Begin(now time.Time) { s.since = now }

// End records a response and its response time.
func (s *Silence) End(now time.Time, took time.Duration) {
	s.since = now
	if s.usual == 0 {
		s.usual = took
	}
	s.usual += (took - s.usual) / 4
}

// Long reports whether a destination with requests in flight should have responded by now.
func (s *Silence) Long(now time.Time) bool {
	return !s.since.IsZero() && now.Sub(s.since) >= max(MinSilence, SilenceFactor*s.usual)
}
