package egress

import (
	"context"
	"errors"
	"net"
	"sync"
	"sync/atomic"
	"time"

	"github.com/hashicorp/go-hclog"
	"golang.org/x/time/rate"

	"example.com/belfry/dispatch/internal/cache"
)

const (
	// probeTimeout is how long a proxy may take for a sign of life. It is independent of
	// the timeouts of profiles, which customers choose.
	probeTimeout = 3 * time.Second
	// probeSpacing is the least time between two probes, after a burst of probeBurst.
	probeSpacing = 200 * time.Millisecond
	probeBurst   = 4
	// Run probes an unresponsive proxy every downProbe, and any other after idleProbe without a response.
	// While tunnels are open it uses openProbe instead, because other nodes may be waiting for their
	// slots.
	downProbe = time.Second
	openProbe = 10 * time.Second
	idleProbe = 30 * time.Second
	// During an outage one tunnel is tried every trialSpacing, after a burst of trialBurst.
	// If the proxy responds, this applies only to the destinations that it has refused.
	trialSpacing = 500 * time.Millisecond
	trialBurst   = 16
	// logPause is the least time between two lines of one kind.
	logPause = time.Minute
	// busyAge is for how long a proxy counts as busy after it has turned a request away.
	busyAge = 30 * time.Second
)

// prober makes the test requests to the proxy, which hold no slot in the limiter.
type prober interface {
	// probe sends a request that names no destination, and returns the code of the response.
	probe(ctx context.Context) (string, error)
	// try opens a tunnel and closes it at once.
	try(ctx context.Context, to Destination) error
	// occupy opens a connection that sends nothing, and holds it until ctx ends. It calls lost if the
	// connection fails or the proxy closes it earlier.
	occupy(ctx context.Context, lost func())
}

// health tracks whether the proxy is up, down or full, and runs the checks that find out.
//
// INV egress-outage-needs-evidence: an outage begins with a failure that names no destination, or
// when no tunnel opens; never with a refusal, a timeout or a closed connection alone.
type health struct {
	life     context.Context
	proxy    prober
	limiter  *limiter
	onChange func(down bool)
	permits  func(Destination) bool
	peers    func(ctx context.Context, refused bool) bool
	log      hclog.Logger

	trials, probes                                 *rate.Limiter
	outageLines, denialLines, fullLines, busyLines *rate.Limiter

	checkLock       chan struct{} // held by the running health check or capacity probe; guards the two times below
	freed           time.Time     // when a check last closed idle tunnels without effect
	capacityFailed  time.Time     // when a capacity probe last failed
	probingCapacity atomic.Bool

	mu sync.Mutex
	evidence
	outage *OutageError // nil: none
	logged bool         // the start of the outage was logged
	heard  time.Time    // when the proxy last responded
	served time.Time    // the start of the latest request that got a response
	busy   time.Time    // when a full or overloaded proxy last held a request back; zero: a tunnel has opened since
	// gone is the last outage in which the proxy did not respond, and back its end.
	gone *OutageError
	back time.Time
	next *checkResult // the check that is requested and has not begun; nil: none
}

func newHealth(life context.Context, proxy prober, o Options) *health {
	every := func(d time.Duration, burst int) *rate.Limiter { return rate.NewLimiter(rate.Every(d), burst) }
	return &health{
		life: life, checkLock: make(chan struct{}, 1), proxy: proxy, limiter: newLimiter(o.Shed), onChange: o.OnChange, permits: o.Permits, peers: o.AskPeers, log: o.Logger,
		trials: every(trialSpacing, trialBurst), probes: every(probeSpacing, probeBurst),
		outageLines: every(logPause, 1), denialLines: every(logPause, 1), fullLines: every(logPause, 1), busyLines: every(logPause, 1),
		evidence: evidence{refused: cache.New[address, refusal](maxRefused, nil), streaks: map[string]streak{}},
	}
}

// Outage returns the current outage, or nil.
func (p *Proxy) Outage() *OutageError { return p.health.current() }

func (h *health) current() *OutageError {
	h.mu.Lock()
	defer h.mu.Unlock()
	return h.outage
}

// Busy reports whether a full or overloaded proxy has held a request back within the last busyAge.
func (p *Proxy) Busy() bool {
	p.health.mu.Lock()
	defer p.health.mu.Unlock()
	return time.Since(p.health.busy) < busyAge
}

// Limit returns the most tunnels that this node keeps open because the proxy was full, or 0 if there is no
// limit.
func (p *Proxy) Limit() int { return p.health.limiter.stats().limit }

// Closed reports whether Dial would fail without asking the proxy.
func (p *Proxy) Closed(to Destination) bool {
	return p.health.admit(to, func() bool { return p.health.trials.Tokens() >= 1 }) != nil
}

// Verify reports whether the proxy is at fault for a timeout or a closed connection of a request that
// began at since. connecting says that the request had no connection yet. Verify waits for a health check.
func (p *Proxy) Verify(since time.Time, connecting bool) bool {
	h, midway := p.health, since.Add(time.Since(since)/2)
	if h.goneSince(since) {
		return true
	}
	<-h.requestCheck(nil).done
	return h.goneSince(since) || connecting && h.limiter.stats().found.After(midway)
}

// Run probes the proxy until ctx ends, so that its state is known without deliveries.
func (p *Proxy) Run(ctx context.Context) error {
	tick := time.NewTicker(downProbe)
	defer tick.Stop()
	for h := p.health; ; {
		if h.due() {
			select {
			case <-h.requestCheck(nil).done:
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
	pause := idleProbe
	if h.limiter.stats().open > 0 {
		pause = openProbe
	}
	h.mu.Lock()
	defer h.mu.Unlock()
	return h.outage != nil && !h.outage.responds || time.Since(h.heard) >= pause
}

func (h *health) goneSince(since time.Time) bool {
	h.mu.Lock()
	defer h.mu.Unlock()
	return h.gone != nil && (h.gone == h.outage || h.back.After(since))
}

// admit returns nil if a tunnel may be requested now, and otherwise the outage or ErrBusy. trial reports
// whether a trial tunnel is due, which is let through although the proxy is failing.
func (h *health) admit(to Destination, trial func() bool) error {
	h.mu.Lock()
	defer h.mu.Unlock()
	last, refused := h.refused.Peek(to.address())
	switch {
	case time.Now().Before(last.until), h.outage == nil && refused && h.undecidedAt.After(h.worked) && !trial():
		return ErrBusy
	case h.outage == nil, h.outage.responds && !refused, trial():
		return nil
	}
	return h.outage
}

// dial waits for a slot, opens a tunnel with connect, and records the result.
func (h *health) dial(ctx context.Context, to Destination, wanted func() bool, connect func(context.Context) (net.Conn, error)) (*Tunnel, error) {
	if err := h.admit(to, h.trials.Allow); err != nil {
		return nil, err
	}
	t, waited, err := h.limiter.acquire(ctx, to, h.probeCapacity)
	if waited && wanted != nil && !wanted() {
		if err == nil {
			t.release()
		}
		return nil, ErrUnwanted
	}
	if err != nil {
		h.mu.Lock()
		defer h.mu.Unlock()
		if errors.Is(err, ErrBusy) && !errors.Is(err, errAllowance) {
			h.busy = time.Now()
		}
		return nil, err
	}
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	began := time.Now()
	defer time.AfterFunc(stallAfter, func() { h.watch(ctx, began) }).Stop()
	c, err := h.await(ctx, t, connect)
	if err != nil {
		h.record(goodHost{to, began}, began, err)
		return nil, err
	}
	t.opened(c)
	h.record(goodHost{to, began}, began, nil)
	return t, nil
}

// record updates the proxy's state with the result of a tunnel request to w that started at began.
func (h *health) record(w goodHost, began time.Time, err error) {
	h.mu.Lock()
	defer h.mu.Unlock()
	now := time.Now()
	if o, ok := errors.AsType[*OutageError](err); ok {
		h.set(o)
		if o.responds {
			h.refuse(w.Destination, o.Reason, now)
		}
	} else if r, ok := errors.AsType[*RefusalError](err); ok {
		r.to, r.at, r.took = w.Destination, now, now.Sub(began)
		h.refuse(r.to, r.Code, now)
		if r.Kind != Closed && r.Code != codeInvalid {
			h.responded(began)
		}
		if r.Kind.tried() { // so the proxy accepts this node; a denial may come before credentials are checked
			h.worked = now
			h.set(nil)
		}
	} else if err == nil {
		h.responded(began)
		h.opened(w.Destination, now)
		h.addGoodHost(w)
		h.busy = time.Time{}
		h.set(nil)
	}
}

// responded records a response to a request that started at began. That ends an outage in which the proxy
// did not respond. The lock is held.
func (h *health) responded(began time.Time) {
	if began.After(h.served) {
		h.served = began
	}
	h.heard = time.Now()
	if h.outage != nil && !h.outage.responds {
		h.set(nil)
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
	o.Since = now
	if old != nil {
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
