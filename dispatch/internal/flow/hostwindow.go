package flow

import "time"

const (
	// InitialHostWindow is the window of a host that has not responded yet.
	InitialHostWindow = 32
	// SlowHostWindow is the widest window of a host whose responses take SlowResponse or longer.
	SlowHostWindow = 200
	// SlowResponse is the response time from which a host may be queueing its requests.
	SlowResponse = time.Second
	// narrowBy is what a rejection takes from the window, so that it stops growing when a fifth are rejected.
	narrowBy = 4
)

// HostWindow is the congestion window of a host that gets events at many URLs. Nobody configures its size, so it
// follows the demand: it doubles with each round of responses, also after a cut, up to twice what has been used.
type HostWindow struct {
	size  int // 0: InitialHostWindow
	peak  int // of the requests in flight
	cutAt time.Time
}

// Unused reports whether nothing has been recorded yet.
func (w *HostWindow) Unused() bool { return w.size == 0 }

// Limit returns how many requests may be in flight.
func (w *HostWindow) Limit() int {
	if w.size == 0 {
		return InitialHostWindow
	}
	return w.size
}

// Grow records a response that shows no overload, with its response time and the requests that were in flight.
func (w *HostWindow) Grow(took time.Duration, inFlight int) {
	w.size, w.peak = w.Limit(), max(w.peak, inFlight)
	switch slow := took >= SlowResponse; {
	case slow && w.size > SlowHostWindow:
		w.size--
	case slow && w.size == SlowHostWindow:
	case w.size < 2*w.peak:
		w.size++
	}
}

// Narrow records that a host which accepts other requests has rejected one for its load.
func (w *HostWindow) Narrow() {
	w.size = max(w.Limit()-narrowBy, min(w.Limit(), InitialHostWindow))
}

// Cut records that a request which began at the given time showed overload. Requests that were in flight together
// count once.
func (w *HostWindow) Cut(began, now time.Time) {
	if !began.Before(w.cutAt) {
		w.size, w.cutAt = max(1, w.Limit()/2), now
	}
}
