package egress

import (
	"context"
	"errors"
	"sync"
	"time"

	"github.com/hashicorp/go-hclog"
	"golang.org/x/time/rate"
)

const (
	// probeTimeout is how long a proxy may take for a sign of life. It is independent of
	// the timeouts of profiles, which customers choose.
	probeTimeout = 3 * time.Second
	// probeSpacing is the least time between two probes, after a burst of probeBurst.
	probeSpacing = 200 * time.Millisecond
	probeBurst   = 4
	// Run probes a proxy that is gone every downProbe, and any other after idleProbe
	// without a response.
	downProbe = time.Second
	idleProbe = 30 * time.Second
	// During an outage one tunnel is tried every trialSpacing, after a burst of trialBurst.
	// So a proxy that rejects the credentials for one destination still serves the others.
	trialSpacing = 500 * time.Millisecond
	trialBurst   = 16
	// logPause is the least time between two lines about outages, and two about denials.
	logPause = time.Minute
)

// health is what is known about a proxy.
//
// INV egress-outage-needs-evidence: an outage begins with what the proxy itself says or
// with a failed probe, never with a timeout or a closed connection alone.
type health struct {
	life     context.Context
	probe    func(context.Context) error
	onChange func(down bool)
	log      hclog.Logger

	trials, probes, outageLines, denialLines *rate.Limiter

	turn sync.Mutex // held by the probe that runs

	mu     sync.Mutex
	outage *OutageError // nil: none
	logged bool         // its beginning
	heard  time.Time
	// gone is the last outage in which the proxy did not respond, and back its end.
	gone *OutageError
	back time.Time
	next chan struct{} // closed after the probe that has not begun yet; nil: none is wanted
}

func newHealth(life context.Context, probe func(context.Context) error, onChange func(bool), log hclog.Logger) *health {
	every := func(d time.Duration, burst int) *rate.Limiter { return rate.NewLimiter(rate.Every(d), burst) }
	return &health{
		life: life, probe: probe, onChange: onChange, log: log,
		trials: every(trialSpacing, trialBurst), probes: every(probeSpacing, probeBurst), outageLines: every(logPause, 1), denialLines: every(logPause, 1),
	}
}

// Outage returns the current outage, or nil.
func (p *Proxy) Outage() *OutageError {
	p.health.mu.Lock()
	defer p.health.mu.Unlock()
	return p.health.outage
}

// Closed returns the outage if Dial would fail without asking the proxy, or nil.
func (p *Proxy) Closed() *OutageError {
	if o := p.Outage(); o != nil && p.health.trials.Tokens() < 1 {
		return o
	}
	return nil
}

// Verify returns the outage that explains a timeout or a closed connection of a request
// that began at since, or nil if the proxy works. It takes up to two probes' time.
func (p *Proxy) Verify(since time.Time) *OutageError {
	h := p.health
	if o := h.goneSince(since); o != nil {
		return o
	}
	<-h.look()
	return h.goneSince(since)
}

// Run probes the proxy until ctx ends, so that its state is known without deliveries.
func (p *Proxy) Run(ctx context.Context) error {
	tick := time.NewTicker(downProbe)
	defer tick.Stop()
	for h := p.health; ; {
		if h.due() {
			select {
			case <-h.look():
			case <-ctx.Done():
			}
		}
		select {
		case <-tick.C:
		case <-ctx.Done():
			return nil
		}
	}
}

func (h *health) due() bool {
	h.mu.Lock()
	defer h.mu.Unlock()
	return h.outage != nil && !h.outage.responds || time.Since(h.heard) >= idleProbe
}

func (h *health) goneSince(since time.Time) *OutageError {
	h.mu.Lock()
	defer h.mu.Unlock()
	if h.gone == h.outage || h.back.After(since) {
		return h.gone
	}
	return nil
}

// admit returns the outage, unless there is none or it is time for another trial.
func (h *health) admit() *OutageError {
	h.mu.Lock()
	defer h.mu.Unlock()
	if h.outage == nil || h.trials.Allow() {
		return nil
	}
	return h.outage
}

// learn takes note of how a tunnel to a port ended.
func (h *health) learn(err error, port uint16) {
	h.mu.Lock()
	defer h.mu.Unlock()
	if o, ok := errors.AsType[*OutageError](err); ok {
		h.set(o)
		return
	}
	switch r, refused := errors.AsType[*RefusalError](err); {
	case refused && r.Kind == Denied:
		h.responded() // squid checks the port before the credentials
		if h.denialLines.Allow() {
			h.log.Warn("the egress proxy's rules deny a destination; it must allow CONNECT from this node to the ports of all webhooks, also for http URLs", "port", port, "response", r.Code)
		}
	case refused, err == nil:
		h.heard = time.Now()
		h.set(nil)
	}
}

// responded ends an outage that was one of silence. The lock is held.
func (h *health) responded() {
	if h.heard = time.Now(); h.outage != nil && !h.outage.responds {
		h.set(nil)
	}
}

// look returns a channel that is closed after a probe that begins after this call.
func (h *health) look() <-chan struct{} {
	h.mu.Lock()
	defer h.mu.Unlock()
	if h.next == nil {
		h.next = make(chan struct{})
		go h.runProbe(h.next)
	}
	return h.next
}

func (h *health) runProbe(done chan struct{}) {
	defer close(done)
	h.turn.Lock()
	defer h.turn.Unlock()
	_ = h.probes.Wait(h.life) // fails only with life, and so does the probe
	h.mu.Lock()
	h.next = nil
	h.mu.Unlock()
	ctx, cancel := context.WithTimeout(h.life, probeTimeout)
	defer cancel()
	began := time.Now()
	err := h.probe(ctx)

	h.mu.Lock()
	defer h.mu.Unlock()
	switch o, said := errors.AsType[*OutageError](err); {
	case h.life.Err() != nil, noSocket(err):
	case err == nil:
		h.responded()
	case h.heard.After(began): // to another request
	case said:
		h.set(o)
	default:
		h.set(&OutageError{Reason: reasonSilent, cause: err})
	}
}

// set replaces the outage; nil ends it. The lock is held.
func (h *health) set(o *OutageError) {
	old, now := h.outage, time.Now()
	h.outage = o
	if old != nil && !old.responds {
		h.back = now
	}
	if (old == nil) != (o == nil) {
		h.onChange(o != nil)
	}
	if o == nil {
		if h.logged {
			h.log.Info("the egress proxy works again; deliveries resume", "after", now.Sub(old.Since).Round(time.Second).String())
		}
		h.logged = false
		return
	}
	if o.Since = now; old != nil {
		o.Since = old.Since
	}
	if o.responds {
		h.heard = now
	} else {
		h.gone = o
	}
	if h.outageLines.Allow() {
		h.logged = true
		fields := []any{"since", o.Since.UTC().Format(time.RFC3339)}
		if o.cause != nil {
			fields = append(fields, "error", o.cause)
		}
		h.log.Error(o.Error()+"; deliveries stay pending and use no attempts", fields...)
	}
}
