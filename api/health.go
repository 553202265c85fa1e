package api

import (
	"context"
	"errors"
	"net/http"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"example.com/belfry/api/internal/rest"
)

// checkTimeout bounds the readiness checks of one request together.
const checkTimeout = 2 * time.Second

// healthHandler serves the liveness and readiness probes.
type healthHandler struct {
	checks   []Check
	balancer []Check
	warnings []Check
	alive    func() error
	draining *atomic.Bool
}

func (h *healthHandler) routes() []rest.Route {
	return []rest.Route{
		{Method: http.MethodGet, Path: "/livez", Scope: rest.ScopePublic, Quiet: true, Handle: h.livez},
		{Method: http.MethodGet, Path: "/readyz", Scope: rest.ScopePublic, Quiet: true, Handle: h.readyz},
	}
}

// SetDraining makes GET /readyz fail, so that load balancers send no more
// requests, and ends the live tails, which would hold up the end of the node,
// while all other routes still answer. It is safe at any time.
func (s *Server) SetDraining(draining bool) {
	s.draining.Store(draining)
	s.router.Tails.Drain(draining)
	s.router.Polls.Drain(draining)
}

// livez answers 200 as long as the node works, be it slow or without a quorum.
func (h *healthHandler) livez(r *rest.Request) error {
	if h.alive != nil {
		if hangs := h.alive(); hangs != nil {
			r.Write(http.StatusServiceUnavailable, "text/plain; charset=utf-8", []byte("failed: "+hangs.Error()+"\n"))
			return nil //nolint:nilerr // it is the answer
		}
	}
	r.Write(http.StatusOK, "text/plain; charset=utf-8", []byte("ok\n"))
	return nil
}

type (
	readyOut struct {
		Status string       `json:"status"` // ok or failed
		Checks []readyCheck `json:"checks"`
	}
	readyCheck struct {
		Name  string `json:"name"`
		OK    bool   `json:"ok"`
		Error string `json:"error,omitempty"`
		// Warning is what the node cannot do although it serves.
		Warning string `json:"warning,omitempty"`
	}
)

func (h *healthHandler) readyz(r *rest.Request) error {
	_, balancer := r.Query["balancer"]
	out := h.check(r.Context(), balancer)
	status := http.StatusOK
	if out.Status != "ok" {
		status = http.StatusServiceUnavailable
		r.Header().Set("Retry-After", "1")
	}
	if strings.Contains(r.HTTP.Header.Get("Accept"), rest.TypeJSON) {
		return r.JSON(status, out)
	}
	var text strings.Builder
	_, verbose := r.Query["verbose"]
	for _, c := range out.Checks {
		switch {
		case c.Warning != "" && verbose:
			text.WriteString("[!]" + c.Name + " warning: " + c.Warning + "\n")
		case c.OK && verbose:
			text.WriteString("[+]" + c.Name + " ok\n")
		case !c.OK:
			text.WriteString("[-]" + c.Name + " failed: " + c.Error + "\n")
		}
	}
	text.WriteString(out.Status + "\n")
	r.Write(status, "text/plain; charset=utf-8", []byte(text.String()))
	return nil
}

var errDraining = errors.New("the node is draining and will stop")

// check runs every check at once, within checkTimeout together.
func (h *healthHandler) check(ctx context.Context, balancer bool) readyOut {
	ctx, cancel := context.WithTimeout(ctx, checkTimeout)
	defer cancel()
	drain := Check{Name: "draining", Run: func(context.Context) error {
		if h.draining.Load() {
			return errDraining
		}
		return nil
	}}
	checks := append([]Check{drain}, h.checks...)
	if balancer {
		checks = append(checks, h.balancer...)
	}
	decide := len(checks)
	checks = append(checks, h.warnings...)
	out := readyOut{Status: "ok", Checks: make([]readyCheck, len(checks))}
	var wg sync.WaitGroup
	for i, c := range checks {
		wg.Go(func() {
			out.Checks[i] = readyCheck{Name: c.Name, OK: true}
			err := c.Run(ctx)
			if err == nil {
				return
			}
			text := strings.ReplaceAll(err.Error(), "\n", " ")
			if i < decide {
				out.Checks[i] = readyCheck{Name: c.Name, Error: text}
			} else {
				out.Checks[i].Warning = text
			}
		})
	}
	wg.Wait()
	for _, c := range out.Checks {
		if !c.OK {
			out.Status = "failed"
		}
	}
	return out
}
