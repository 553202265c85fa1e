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
	// Run probes a proxy that is gone every downProbe, and any other after idleProbe
	// without a response. While tunnels are open that is openProbe: other nodes may wait for their places.
	downProbe = time.Second
	openProbe = 10 * time.Second
	idleProbe = 30 * time.Second
	// During an outage one tunnel is tried every trialSpacing, after a burst of trialBurst.
	// If the proxy responds, that holds only for the destinations that it has refused.
	trialSpacing = 500 * time.Millisecond
	trialBurst   = 16
	// logPause is the least time between two lines of one kind.
	logPause = time.Minute
	// busyAge is for how long a proxy counts as busy after it has turned a request away.
	busyAge = 30 * time.Second
)

// asker has conversations with the proxy that take no place in the room.
type asker interface {
	// probe asks for a sign of life, and returns the code of the response.
	probe(ctx context.Context) (string, error)
	// try asks for a tunnel, and closes it.
	try(ctx context.Context, to Destination) error
	// occupy makes a connection that says nothing, and ends with ctx. lost is called if the proxy
	// does not keep it until then.
	occupy(ctx context.Context, lost func())
}

// health is what is known about a proxy.
//
// INV egress-outage-needs-evidence: an outage begins with a failure that names no destination, or
// when no tunnel opens; never with a refusal, a timeout or a closed connection alone.
type health struct {
	life     context.Context
	proxy    asker
	room     *room
	onChange func(down bool)
	permits  func(Destination) bool
	peers    func(ctx context.Context, refused bool) bool
	log      hclog.Logger

	trials, probes                                 *rate.Limiter
	outageLines, denialLines, fullLines, busyLines *rate.Limiter

	turn     chan struct{} // filled by the examination that runs
	freed    time.Time     // when one last closed tunnels in vain
	sounded  time.Time     // when a sounding, which takes a turn too, last found no room
	sounding atomic.Bool

	mu sync.Mutex
	evidence
	outage *OutageError // nil: none
	logged bool         // its beginning
	heard  time.Time
	served time.Time // when the latest conversation began that got a response
	busy   time.Time // when a request last had to wait for room; zero: a tunnel has opened since
	// gone is the last outage in which the proxy did not respond, and back its end.
	gone *OutageError
	back time.Time
	next *finding // of the examination that has not begun yet; nil: none is wanted
}

func newHealth(life context.Context, proxy asker, o Options) *health {
	every := func(d time.Duration, burst int) *rate.Limiter { return rate.NewLimiter(rate.Every(d), burst) }
	return &health{
		life: life, turn: make(chan struct{}, 1), proxy: proxy, room: newRoom(o.Shed), onChange: o.OnChange, permits: o.Permits, peers: o.AskPeers, log: o.Logger,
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

// Busy reports whether requests have just been turned away by a full or overloaded proxy.
func (p *Proxy) Busy() bool {
	p.health.mu.Lock()
	defer p.health.mu.Unlock()
	return time.Since(p.health.busy) < busyAge
}

// Limit returns how many tunnels are kept open at most, because the proxy was full; 0: any number.
func (p *Proxy) Limit() int { return p.health.room.census().limit }

// Closed reports whether Dial would fail without asking the proxy.
func (p *Proxy) Closed(to Destination) bool {
	return p.health.admit(to, func() bool { return p.health.trials.Tokens() >= 1 }) != nil
}

// Verify reports whether the proxy explains a timeout or a closed connection of a request that
// began at since; connecting says that it had no connection yet. It waits for an examination.
func (p *Proxy) Verify(since time.Time, connecting bool) bool {
	h, midway := p.health, since.Add(time.Since(since)/2)
	if h.goneSince(since) {
		return true
	}
	<-h.look(nil).done
	return h.goneSince(since) || connecting && h.room.census().found.After(midway)
}

// Run probes the proxy until ctx ends, so that its state is known without deliveries.
func (p *Proxy) Run(ctx context.Context) error {
	tick := time.NewTicker(downProbe)
	defer tick.Stop()
	for h := p.health; ; {
		if h.due() {
			select {
			case <-h.look(nil).done:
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
	if h.room.census().open > 0 {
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

// admit returns why the proxy is not asked for a tunnel, or nil. trial says whether it is time for one.
func (h *health) admit(to Destination, trial func() bool) error {
	h.mu.Lock()
	defer h.mu.Unlock()
	last, refused := h.refused.Peek(to.address())
	switch {
	case time.Now().Before(last.until), h.outage == nil && refused && h.doubted.After(h.worked) && !trial():
		return ErrBusy
	case h.outage == nil, h.outage.responds && !refused, trial():
		return nil
	}
	return h.outage
}

// dial opens a tunnel with connect, when there is room for it.
func (h *health) dial(ctx context.Context, to Destination, wanted func() bool, connect func(context.Context) (net.Conn, error)) (*Tunnel, error) {
	if err := h.admit(to, h.trials.Allow); err != nil {
		return nil, err
	}
	t, waited, err := h.room.enter(ctx, to, h.sound)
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
		h.learn(witness{to, began}, began, err)
		return nil, err
	}
	t.opened(c)
	h.learn(witness{to, began}, began, nil)
	return t, nil
}

// learn takes note of how a tunnel ended.
func (h *health) learn(w witness, began time.Time, err error) {
	h.mu.Lock()
	defer h.mu.Unlock()
	now := time.Now()
	if o, ok := errors.AsType[*OutageError](err); ok {
		if h.set(o); o.responds {
			h.refuse(w.Destination, o.Reason, now)
		}
	} else if r, ok := errors.AsType[*RefusalError](err); ok {
		r.to, r.at, r.took = w.Destination, now, now.Sub(began)
		if h.refuse(r.to, r.Code, now); r.Kind != Closed && r.Code != codeInvalid {
			h.responded(began)
		}
		if r.Kind.tried() { // so it accepts this node; a denial may come before that is checked
			h.worked = now
			h.set(nil)
		}
	} else if err == nil {
		h.responded(began)
		h.opened(w.Destination, now)
		h.attest(w)
		h.busy = time.Time{}
		h.set(nil)
	}
}

// responded ends an outage that was one of silence. The lock is held.
func (h *health) responded(began time.Time) {
	if began.After(h.served) {
		h.served = began
	}
	if h.heard = time.Now(); h.outage != nil && !h.outage.responds {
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
