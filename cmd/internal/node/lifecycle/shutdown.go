package lifecycle

import (
	"context"
	"net/http"
	"sync/atomic"
	"time"

	"example.com/belfry/fsm/job"
)

// delayShare bounds the delay to half of the drain timeout: the rest of the stop needs time too.
const delayShare = 2

// ShutdownDelay keeps a stopping node serving while load balancers and clients
// learn to send their requests elsewhere.
type ShutdownDelay struct {
	Delay, DrainTimeout time.Duration

	begun atomic.Bool
}

// Wait returns when the node may close its listeners, or when ctx ends.
func (s *ShutdownDelay) Wait(ctx context.Context) {
	s.begun.Store(true)
	job.Sleep(ctx, min(s.Delay, s.DrainTimeout/delayShare))
}

// Handler ends keep-alive connections once Wait was called. Each is closed after a
// response that says so, and not in the middle of the next request.
func (s *ShutdownDelay) Handler(next http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if s.begun.Load() {
			w.Header().Set("Connection", "close")
		}
		next.ServeHTTP(w, r)
	})
}
