package outage

import (
	"context"
	"sync/atomic"
	"time"
)

const (
	// Tick is the step of a Stopwatch.
	Tick = time.Minute
	// maxSilence is the longest gap since the previous failure at which a failed first attempt still proves that
	// the webhook was not repaired in between.
	maxSilence = time.Hour
)

// Stopwatch measures the time in which a node can send. It counts ticks and reads no clock, so a jump
// of the clock or a suspended machine adds nothing. The zero value is ready.
type Stopwatch struct{ ticks atomic.Int64 }

// Run counts the ticks at which canSend holds, until ctx ends.
func (w *Stopwatch) Run(ctx context.Context, canSend func() bool) {
	ticker := time.NewTicker(Tick)
	defer ticker.Stop()
	for {
		select {
		case <-ctx.Done():
			return
		case <-ticker.C:
			if canSend() {
				w.ticks.Add(1)
			}
		}
	}
}

// Elapsed returns the time that the stopwatch has counted.
func (w *Stopwatch) Elapsed() time.Duration { return time.Duration(w.ticks.Load()) * Tick }

// Reading is the state of the sending node's Stopwatch at a failure.
type Reading struct {
	// Setup changes when the profile gets another URL, or is enabled or resumed.
	Setup uint64
	// Tenure changes when a node takes the partition, or starts. Elapsed counts from then.
	Tenure  uint64
	Elapsed time.Duration
}

// countedAt returns the run's failing time up to a further failure, whose reading is next. The time that an
// earlier owner measured after its last failure is unknown, and left out.
func (r *Run) countedAt(next Reading) time.Duration {
	switch {
	case !r.confirmed, next.Setup != r.reading.Setup:
		return 0
	case next.Tenure != r.reading.Tenure:
		return r.counted + next.Elapsed
	}
	return max(0, r.counted+next.Elapsed-r.reading.Elapsed)
}

// Lasted returns how long the webhook has been failing, given the further failure s. It returns 0 for a first
// attempt more than maxSilence after the previous failure, which may be a blip of a webhook that was repaired
// long ago.
//
// INV outage-counts-sending-time: only time counts in which the owner could send to the profile's present URL.
func (r *Run) Lasted(s *Observation) time.Duration {
	if s.Subject != r.Subject || s.Kind < First || s.Kind == First && s.At.Sub(r.Last) > maxSilence {
		return 0
	}
	return r.countedAt(s.Reading)
}
