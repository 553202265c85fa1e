// Package lifecycle provides the behaviour that a process manager expects of a node. [Check]
// verifies that it can start on this machine, [Startup] answers probes during the start, [Watchdog]
// detects parts that hang, and [ShutdownDelay] keeps serving for a while after a stop signal.
package lifecycle

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"sync/atomic"
)

// Startup lets the API's address answer before the API exists. The zero value is ready for use.
type Startup struct {
	step atomic.Pointer[step]
	api  atomic.Pointer[http.Handler]
}

type step struct {
	doing string
	why   func(context.Context) error
}

// Step records what the node is doing. why may be nil; its error says what the step waits for.
func (s *Startup) Step(doing string, why func(context.Context) error) {
	s.step.Store(&step{doing, why})
}

// Reason returns why the node does not serve yet. It is never nil.
func (s *Startup) Reason(ctx context.Context) error {
	now := s.step.Load()
	if now == nil {
		return errors.New("the node is starting")
	}
	if now.why != nil {
		if err := now.why(ctx); err != nil {
			return fmt.Errorf("the node is %s: %w", now.doing, err)
		}
	}
	return errors.New("the node is " + now.doing)
}

// Finish sends all further requests to api, also those on open connections.
func (s *Startup) Finish(api http.Handler) { s.api.Store(&api) }

// Handler returns a handler that passes requests to meanwhile until Finish is called, and then to the API.
func (s *Startup) Handler(meanwhile http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		next := meanwhile
		if api := s.api.Load(); api != nil {
			next = *api
		}
		next.ServeHTTP(w, r)
	})
}
