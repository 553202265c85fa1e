package flow

import "time"

// InitialWindow is the window of a destination that has not responded yet. It is small,
// so that a thousand hanging destinations do not get a thousand full windows.
const InitialWindow = 2

// Window is the congestion window of one destination: the number of requests that it may have in flight.
// It grows by one with every response until it is full or first cut (slow
// start), and then by one per window of responses. Overload halves it. The bound
// that its methods take is the profile's windowSize.
type Window struct {
	size  float64 // 0: InitialWindow
	full  bool    // as wide as the profile allows
	cutAt time.Time
}

// Unused reports whether nothing has been recorded yet.
func (w *Window) Unused() bool { return w.size == 0 }

// Limit returns how many requests may be in flight.
func (w *Window) Limit(bound int) int {
	switch {
	case w.full:
		return bound
	case w.size == 0:
		return min(InitialWindow, bound)
	}
	return max(1, min(int(w.size), bound))
}

// Grow records a response that shows no overload.
func (w *Window) Grow(bound int) {
	if w.full {
		return
	}
	if w.size == 0 {
		w.size = float64(w.Limit(bound))
	}
	step := 1.0
	if !w.cutAt.IsZero() {
		step = 1 / w.size
	}
	w.size += step
	w.full = w.size >= float64(bound)
}

// Cut records that a request which began at the given time showed overload.
// Requests that were in flight together count once.
func (w *Window) Cut(bound int, began, now time.Time) {
	if began.Before(w.cutAt) {
		return
	}
	w.size, w.full = max(1, float64(w.Limit(bound))/2), false
	w.cutAt = now
}
