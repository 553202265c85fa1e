package lifecycle

import (
	"context"
	"fmt"
	"net/http"
	"sync/atomic"
	"time"

	"example.com/belfry/fsm/job"
)

const (
	// probeInterval is how often the parts of a node are probed.
	probeInterval = 5 * time.Second
	// maxMissed is how many probes in a row a part may miss because the last one has
	// not returned: five minutes. That is longer than a slow disk, an election or a
	// snapshot takes, so the part hangs. Rounds are counted instead of time, because
	// the process itself may be paused.
	maxMissed = 60
)

// Watchdog detects parts that hang. Any response counts, so a node without a
// quorum is alive. The zero value is ready for use.
type Watchdog struct{ parts []*probed }

type probed struct {
	name   string
	probe  func(ctx context.Context)
	busy   atomic.Bool
	missed atomic.Int32
}

// Add adds a part, before Run. The probe returns when the part has responded or ctx ends.
func (w *Watchdog) Add(name string, probe func(ctx context.Context)) {
	w.parts = append(w.parts, &probed{name: name, probe: probe})
}

// Run probes the parts until ctx ends.
func (w *Watchdog) Run(ctx context.Context) error {
	return job.Every(ctx, probeInterval, func() error {
		for _, part := range w.parts {
			if !part.busy.CompareAndSwap(false, true) {
				part.missed.Add(1)
				continue
			}
			part.missed.Store(0)
			go func() {
				part.probe(ctx)
				part.busy.Store(false)
			}()
		}
		return nil
	})
}

// Alive returns nil unless a part hangs. It does not wait.
func (w *Watchdog) Alive() error {
	for _, part := range w.parts {
		if n := part.missed.Load(); n >= maxMissed {
			return fmt.Errorf("%s has not responded for %s", part.name, time.Duration(n)*probeInterval)
		}
	}
	return nil
}

// ProbeAPI sends the API its cheapest request.
func ProbeAPI(ctx context.Context, h http.Handler) {
	r, err := http.NewRequestWithContext(ctx, http.MethodGet, "/livez", nil)
	if err == nil {
		h.ServeHTTP(discard{}, r)
	}
}

// discard is an http.ResponseWriter that drops the response.
type discard http.Header

func (d discard) Header() http.Header       { return http.Header(d) }
func (discard) Write(b []byte) (int, error) { return len(b), nil }
func (discard) WriteHeader(int)             {}
