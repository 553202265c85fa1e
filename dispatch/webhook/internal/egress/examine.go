package egress

import (
	"context"
	"errors"
	"math"
	"time"

	"example.com/belfry/dispatch/internal/sleep"
)

const (
	// stallAfter is how long a dial has no response before the proxy is probed, and silentAfter
	// how long that probe has none before the proxy counts as full.
	stallAfter  = 500 * time.Millisecond
	silentAfter = time.Second
	// After idle tunnels were closed for a test, the proxy is asked up to freeTries times, each
	// after freePause. If that does not help, none are closed for freeRest.
	freeTries = 3
	freePause = 100 * time.Millisecond
	freeRest  = 10 * time.Second
	// The control is a destination that cannot exist (RFC 6761, section 6.4), at the port that
	// proxies allow.
	controlHost = "belfry-probe.invalid"
	controlPort = 443
)

// finding is the result of one examination of the proxy, which all who ask before it begins share.
type finding struct {
	examined  chan struct{} // by this node
	done      chan struct{} // by the others too
	own       bool          // this node has asked for it, and not only another
	witnesses bool          // are to be asked, because a tunnel was refused
	vague     bool          // and the refusal might be for every destination

	open     int       // connections of this node when the proxy took no more
	full     bool      // the proxy had no room
	stuck    bool      // no tunnel has opened, or the probe has got no response
	freed    bool      // idle tunnels were just closed, and this node did not get their places
	probed   time.Time // when the probe began
	greeting string    // the code of the response to it
	silence  error     // why there was none
	// control is the refusal of controlHost; nil: it was not asked for, or it got past the rules.
	control *RefusalError

	shared bool // another node makes way
}

// look returns the finding of an examination that begins after this call. r is its occasion, or nil.
func (h *health) look(r *RefusalError) *finding {
	h.mu.Lock()
	defer h.mu.Unlock()
	f := h.upcoming()
	if f.own = true; r != nil {
		f.witnesses, f.vague = true, f.vague || r.vague() || h.streaks[r.Code].worked
	}
	return f
}

// upcoming returns the finding of the examination that has not begun yet. The lock is held.
func (h *health) upcoming() *finding {
	if h.next == nil {
		f := &finding{examined: make(chan struct{}), done: make(chan struct{})}
		h.next = f
		go func() {
			defer close(f.done)
			h.examine(f)
			if f.own {
				h.consult(f)
				h.act(f)
			}
		}()
	}
	return h.next
}

// watch has the proxy examined while a dial waits and no later one is served: a full proxy
// leaves connections in its accept queue. It ends with ctx.
func (h *health) watch(ctx context.Context, began time.Time) {
	for ctx.Err() == nil && h.life.Err() == nil && !h.servedAfter(began.Add(stallAfter/2)) && h.current() == nil {
		<-h.look(nil).done
	}
}

func (h *health) servedAfter(t time.Time) bool {
	h.mu.Lock()
	defer h.mu.Unlock()
	return h.served.After(t)
}

func (h *health) openedAfter(t time.Time) bool {
	h.mu.Lock()
	defer h.mu.Unlock()
	return h.lastOpened.After(t)
}

func (h *health) crowdedWithin(d time.Duration) bool {
	h.mu.Lock()
	defer h.mu.Unlock()
	return time.Since(h.crowded) < d
}

func (h *health) examine(f *finding) {
	defer close(f.examined)
	h.turn <- struct{}{}
	defer func() { <-h.turn }()
	_ = h.probes.Wait(h.life) // fails only with life, and so does the probe
	h.mu.Lock()
	h.next = nil
	h.mu.Unlock()
	if !f.witnesses || !h.examineTunnels(f) {
		h.examineGreeting(f)
	}
	if f.freed = time.Since(h.freed) < proofAge; f.full {
		h.noteFull()
	}
}

// examineTunnels reports whether a tunnel has opened, at once or in place of idle ones.
func (h *health) examineTunnels(f *finding) bool {
	opened, doubtful := h.askWitnesses()
	if opened {
		return true
	}
	busy := false
	if f.open = h.room.census().staying; len(doubtful) > 0 && f.open > 0 {
		busy = h.makeRoom(f, func() bool {
			opened, _ := h.askWitnesses()
			return opened
		})
	}
	if f.full {
		return true
	}
	if f.vague || len(doubtful) > 0 {
		f.control = h.askControl(probeTimeout / 2)
	}
	for to, r := range doubtful {
		f.full = f.full || busy && r.Kind != Overloaded && f.general(r) && h.room.hasTunnel(to)
	}
	if f.stuck = true; f.full {
		h.room.full(f.open)
	}
	return false
}

// askControl asks for a tunnel that no account has chosen. It returns nil if the proxy takes longer
// than for a refusal, as it does to look the name up.
func (h *health) askControl(patience time.Duration) *RefusalError {
	ctx, cancel := context.WithTimeout(h.life, patience)
	defer cancel()
	r, _ := errors.AsType[*RefusalError](h.proxy.try(ctx, Destination{Host: controlHost, Port: controlPort}))
	return r
}

// general reports whether the proxy seems to give a refusal whatever the destination is.
func (f *finding) general(r *RefusalError) bool {
	switch c := f.control; {
	case c == nil:
		return r.Kind == Unwelcome && r.took >= probeTimeout/4 // its check of credentials is slow
	case r.Kind == Unwelcome: // rules may be checked before credentials
		return c.Kind == Unwelcome || c.Kind == Denied
	default:
		return c.Code == r.Code
	}
}

// makeRoom closes two idle tunnels. If the proxy then works, or a dial takes their place, it was full.
// busy says that none is idle.
func (h *health) makeRoom(f *finding, works func() bool) (busy bool) {
	if time.Since(h.freed) < freeRest && !h.crowdedWithin(proofAge) {
		return false
	}
	if !h.room.free(2) {
		return true
	}
	for i, began := 0, time.Now(); i < freeTries && time.Since(began) < silentAfter; i++ {
		if sleep.For(h.life, freePause); h.openedAfter(began) || works() {
			f.full = true
			h.room.full(f.open)
			return false
		}
	}
	h.freed = time.Now()
	return false
}

// examineGreeting probes the proxy, and begins or ends an outage. Silence is left to act.
func (h *health) examineGreeting(f *finding) {
	began := time.Now()
	f.probed = began
	err := h.greet(f, began)
	o, said := errors.AsType[*OutageError](err)
	c := h.room.census()
	if f.open = c.staying; err != nil && !f.full && c.open > 0 && !noSocket(err) && !h.servedAfter(began) && (!said || !o.responds) {
		busy := h.makeRoom(f, func() bool {
			ctx, cancel := context.WithTimeout(h.life, silentAfter)
			defer cancel()
			_, err := h.proxy.probe(ctx)
			return err == nil
		})
		if f.full {
			err = nil
		} else if busy && !said {
			f.full = true
			h.room.full(f.open)
		}
	}
	open := h.room.census().open
	f.stuck = !said && (f.stuck || err != nil)

	h.mu.Lock()
	defer h.mu.Unlock()
	switch {
	case h.life.Err() != nil, noSocket(err):
	case err == nil:
		h.responded(began)
	case h.heard.After(began): // to another request
	case said:
		f.full = false
		h.room.forget()
		h.set(o)
	default:
		f.silence = err
		f.full = f.full && open > 0
	}
}

// act dismisses witnesses and begins an outage of silence, unless a full proxy explains the finding.
func (h *health) act(f *finding) {
	h.mu.Lock()
	defer h.mu.Unlock()
	if f.witnesses && f.stuck && !h.pressed() {
		h.dismiss()
	}
	switch {
	case f.silence == nil, h.life.Err() != nil, h.heard.After(f.probed):
	case f.full, f.shared, h.pressed() && !timedOut(f.silence): // or frozen, which shows when the tunnels have ended
		h.busy = time.Now()
		if h.outage == nil {
			h.gone, h.back = &OutageError{Reason: reasonSilent}, h.busy
		}
	default:
		h.room.forget()
		h.set(&OutageError{Reason: reasonSilent, cause: f.silence})
	}
}

// greet probes the proxy. While that is silent, tunnels make room: first as many as there are
// dials, and then all that are idle, because other clients may be waiting too.
func (h *health) greet(f *finding, began time.Time) error {
	ctx, cancel := context.WithTimeout(h.life, probeTimeout)
	defer cancel()
	done := make(chan error, 1)
	go func() {
		var err error
		f.greeting, err = h.probe(ctx)
		done <- err
	}()
	tick := time.NewTicker(silentAfter)
	defer tick.Stop()
	for {
		select {
		case err := <-done:
			return err
		case <-tick.C:
		}
		switch open := h.room.census().open; {
		case open == 0 || h.servedAfter(began):
		case f.full:
			h.room.free(math.MaxInt)
		default:
			f.full = true
			h.room.full(open)
		}
	}
}

// probe asks again if the proxy closes the connection, as it does while others have its last place.
func (h *health) probe(ctx context.Context) (code string, err error) {
	for try := 1; ; try++ {
		code, err = h.proxy.probe(ctx)
		if _, said := errors.AsType[*OutageError](err); err == nil || said || timedOut(err) || try == freeTries {
			return code, err
		}
		sleep.For(ctx, freePause)
	}
}

func (h *health) noteFull() {
	h.mu.Lock()
	h.crowded = time.Now()
	h.mu.Unlock()
	if h.fullLines.Allow() {
		h.log.Warn("the egress proxy is full, so this node closes idle tunnels; raise the proxy's limit of connections", "tunnels", h.room.census().limit)
	}
}
