package egress

import (
	"context"
	"errors"
	"math"
	"time"

	"example.com/belfry/fsm/job"
)

const (
	// stallAfter is how long a dial may go without a response before the proxy is probed. silentAfter is
	// how long that probe may go without one before the proxy counts as full.
	stallAfter  = 500 * time.Millisecond
	silentAfter = time.Second
	// After a check has closed idle tunnels, it tries the proxy up to freeTries times, each after
	// freePause. If that does not help, no more tunnels are closed for freeBackoff.
	freeTries   = 3
	freePause   = 100 * time.Millisecond
	freeBackoff = 10 * time.Second
	// The canary is a destination that cannot exist (RFC 6761, section 6.4), on the port that proxies
	// allow. No account has chosen it, so the response shows how the proxy treats any host.
	canaryHost = "belfry-probe.invalid"
	canaryPort = 443
)

// checkResult is the request for one health check of the proxy, and its result. All callers that ask
// before the check begins share it.
type checkResult struct {
	localDone chan struct{} // closed when this node has finished its check
	done      chan struct{} // closed when the other nodes have been asked too
	own       bool          // this node has requested the check, and not only a peer
	tryGood   bool          // a tunnel was refused, so known-good hosts are to be tried
	vague     bool          // the refusal might apply to every destination, so the canary is to be tried

	open      int       // this node's connections when the proxy took no more
	full      bool      // the proxy was full
	stuck     bool      // no tunnel has opened, or the probe has got no response
	freed     bool      // idle tunnels were just closed, and this node did not get their slots
	probed    time.Time // when the probe began
	probeCode string    // the code of the response to the probe
	probeErr  error     // why the probe got no response
	// canary is the refusal of canaryHost. It is nil if the canary was not tried, or if the proxy's rules
	// let it through.
	canary *RefusalError

	peerFreed bool // MakeWay returned true on another node
}

// requestCheck returns the pending result of a health check that begins after this call. r is the refusal
// that prompts the check, or nil.
func (h *health) requestCheck(r *RefusalError) *checkResult {
	h.mu.Lock()
	defer h.mu.Unlock()
	f := h.nextCheck()
	f.own = true
	if r != nil {
		f.tryGood, f.vague = true, f.vague || r.vague() || h.streaks[r.Code].worked
	}
	return f
}

// nextCheck returns the check that has not begun yet, and schedules one if there is none. The lock is
// held.
func (h *health) nextCheck() *checkResult {
	if h.next == nil {
		f := &checkResult{localDone: make(chan struct{}), done: make(chan struct{})}
		h.next = f
		go func() {
			defer close(f.done)
			h.runCheck(f)
			if f.own {
				h.askPeers(f)
				h.applyCheck(f)
			}
		}()
	}
	return h.next
}

// watch runs health checks while a dial waits and no later request gets a response, because a full proxy
// leaves connections in its accept queue. It ends with ctx.
func (h *health) watch(ctx context.Context, began time.Time) {
	for ctx.Err() == nil && h.life.Err() == nil && !h.servedAfter(began.Add(stallAfter/2)) && h.current() == nil {
		<-h.requestCheck(nil).done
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

func (h *health) fullWithin(d time.Duration) bool {
	h.mu.Lock()
	defer h.mu.Unlock()
	return time.Since(h.lastFull) < d
}

// runCheck runs this node's part of a health check. Checks run one at a time, at a limited rate.
func (h *health) runCheck(f *checkResult) {
	defer close(f.localDone)
	h.checkLock <- struct{}{}
	defer func() { <-h.checkLock }()
	_ = h.probes.Wait(h.life) // fails only with life, and so does the probe
	h.mu.Lock()
	h.next = nil
	h.mu.Unlock()
	if !f.tryGood || !h.checkTunnels(f) {
		h.checkProbe(f)
	}
	f.freed = time.Since(h.freed) < proofAge
	if f.full {
		h.noteFull()
	}
}

// checkTunnels reports whether a tunnel opens, at once or after idle tunnels were closed. If none does, it
// may try the canary.
func (h *health) checkTunnels(f *checkResult) bool {
	opened, doubtful := h.tryGoodHosts()
	if opened {
		return true
	}
	busy := false
	if f.open = h.limiter.stats().staying; len(doubtful) > 0 && f.open > 0 {
		busy = h.freeAndRetry(f, func() bool {
			opened, _ := h.tryGoodHosts()
			return opened
		})
	}
	if f.full {
		return true
	}
	if f.vague || len(doubtful) > 0 {
		f.canary = h.tryCanary(probeTimeout / 2)
	}
	for to, r := range doubtful {
		f.full = f.full || busy && r.Kind != Overloaded && f.appliesToAll(r) && h.limiter.hasTunnel(to)
	}
	f.stuck = true
	if f.full {
		h.limiter.setFull(f.open)
	}
	return false
}

// tryCanary requests a tunnel to the canary and returns the refusal. It returns nil if none comes within
// patience: a proxy that takes longer is looking the name up, so its rules allow the canary.
func (h *health) tryCanary(patience time.Duration) *RefusalError {
	ctx, cancel := context.WithTimeout(h.life, patience)
	defer cancel()
	r, _ := errors.AsType[*RefusalError](h.proxy.try(ctx, Destination{Host: canaryHost, Port: canaryPort}))
	return r
}

// appliesToAll reports whether the proxy seems to give this refusal for every destination.
func (f *checkResult) appliesToAll(r *RefusalError) bool {
	switch c := f.canary; {
	case c == nil:
		return r.Kind == Unwelcome && r.took >= probeTimeout/4 // its check of credentials is slow
	case r.Kind == Unwelcome: // rules may be checked before credentials
		return c.Kind == Unwelcome || c.Kind == Denied
	default:
		return c.Code == r.Code
	}
}

// freeAndRetry closes two idle tunnels. If works then returns true, or another dial gets a tunnel, it
// records that the proxy was full. busy reports that no tunnel was idle.
func (h *health) freeAndRetry(f *checkResult, works func() bool) (busy bool) {
	if time.Since(h.freed) < freeBackoff && !h.fullWithin(proofAge) {
		return false
	}
	if !h.limiter.closeIdle(2) {
		return true
	}
	for i, began := 0, time.Now(); i < freeTries && time.Since(began) < silentAfter; i++ {
		job.Sleep(h.life, freePause)
		if h.openedAfter(began) || works() {
			f.full = true
			h.limiter.setFull(f.open)
			return false
		}
	}
	h.freed = time.Now()
	return false
}

// checkProbe probes the proxy, and begins or ends an outage accordingly. If the proxy does not respond, it
// leaves the decision to applyCheck.
func (h *health) checkProbe(f *checkResult) {
	began := time.Now()
	f.probed = began
	err := h.probeAndFree(f, began)
	o, said := errors.AsType[*OutageError](err)
	c := h.limiter.stats()
	f.open = c.staying
	if err != nil && !f.full && c.open > 0 && !noSocket(err) && !h.servedAfter(began) && (!said || !o.responds) {
		busy := h.freeAndRetry(f, func() bool {
			ctx, cancel := context.WithTimeout(h.life, silentAfter)
			defer cancel()
			_, err := h.proxy.probe(ctx)
			return err == nil
		})
		if f.full {
			err = nil
		} else if busy && !said {
			f.full = true
			h.limiter.setFull(f.open)
		}
	}
	open := h.limiter.stats().open
	f.stuck = !said && (f.stuck || err != nil)

	h.mu.Lock()
	defer h.mu.Unlock()
	switch {
	case h.life.Err() != nil, noSocket(err):
	case err == nil:
		h.responded(began)
	case h.heard.After(began): // the proxy has responded to another request
	case said:
		f.full = false
		h.limiter.clearLimit()
		h.set(o)
	default:
		f.probeErr = err
		f.full = f.full && open > 0
	}
}

// applyCheck runs after the other nodes were asked. Unless a full proxy explains the result, it forgets
// refused known-good hosts, and begins an outage if the probe got no response.
func (h *health) applyCheck(f *checkResult) {
	h.mu.Lock()
	defer h.mu.Unlock()
	if f.tryGood && f.stuck && !h.recentlyFull() {
		h.dropRefusedHosts()
	}
	switch {
	case f.probeErr == nil, h.life.Err() != nil, h.heard.After(f.probed):
	case f.full, f.peerFreed, h.recentlyFull() && !timedOut(f.probeErr): // or the proxy is frozen, which shows once the tunnels have ended
		h.busy = time.Now()
		if h.outage == nil {
			h.gone, h.back = &OutageError{Reason: reasonSilent}, h.busy
		}
	default:
		h.limiter.clearLimit()
		h.set(&OutageError{Reason: reasonSilent, cause: f.probeErr})
	}
}

// probeAndFree probes the proxy, and closes tunnels while no response comes: first as many as there are
// waiting dials, and then all idle ones, because other clients may be waiting too.
func (h *health) probeAndFree(f *checkResult, began time.Time) error {
	ctx, cancel := context.WithTimeout(h.life, probeTimeout)
	defer cancel()
	done := make(chan error, 1)
	go func() {
		var err error
		f.probeCode, err = h.probe(ctx)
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
		switch open := h.limiter.stats().open; {
		case open == 0 || h.servedAfter(began):
		case f.full:
			h.limiter.closeIdle(math.MaxInt)
		default:
			f.full = true
			h.limiter.setFull(open)
		}
	}
}

// probe sends a probe, and repeats it if the proxy closes the connection, as a full proxy may.
func (h *health) probe(ctx context.Context) (code string, err error) {
	for try := 1; ; try++ {
		code, err = h.proxy.probe(ctx)
		if _, said := errors.AsType[*OutageError](err); err == nil || said || timedOut(err) || try == freeTries {
			return code, err
		}
		job.Sleep(ctx, freePause)
	}
}

func (h *health) noteFull() {
	h.mu.Lock()
	h.lastFull = time.Now()
	h.mu.Unlock()
	if h.fullLines.Allow() {
		h.log.Warn("the egress proxy is full, so this node closes idle tunnels; raise the proxy's limit of connections", "tunnels", h.limiter.stats().limit)
	}
}
