package egress

import (
	"context"
	"errors"
	"math/rand/v2"
	"slices"
	"time"

	"example.com/belfry/dispatch/internal/cache"
	"example.com/belfry/fsm/job"
)

const (
	// At most maxGoodHosts known-good hosts are remembered, goodHostsPerAccount of them for one account,
	// each for goodHostAge after its last tunnel.
	maxGoodHosts        = 8
	goodHostsPerAccount = 2
	goodHostAge         = 24 * time.Hour
	// proofAge is for how long an observation, such as a tunnel that has opened, is taken to show the
	// proxy's current state.
	proofAge = 5 * time.Second
	// slowRefusal is the delay from which a refusal shows that the proxy has tried to connect, and is not
	// merely full.
	slowRefusal = 2 * time.Second
	// verdictAge is for how long a destination that was found at fault needs no new check for the same
	// refusal.
	verdictAge = time.Minute
	// maxRefused is how many destinations have their last refusal remembered.
	maxRefused = 16_384
	// maxRounds is how often one request asks again for a tunnel. Each time it first waits for freePause
	// plus a random part of roundPause.
	maxRounds  = maxStrikes
	roundPause = 250 * time.Millisecond
	// maxOverload bounds a Retry-After. A destination that is refused for longer while other
	// tunnels open has failed, however busy the proxy is.
	maxOverload = time.Minute
)

// evidence holds the results of recent tunnel requests, from which Judge decides. The lock of health
// guards it.
type evidence struct {
	saturation

	goodHosts   []goodHost // the most recent first
	refused     cache.LRU[address, refusal]
	streaks     map[string]streak // by code, since the last tunnel opened
	worked      time.Time         // when the proxy last opened a tunnel or tried to connect
	lastOpened  time.Time         // when it last opened a tunnel
	undecidedAt time.Time         // when a refusal last could not be attributed to either side
}

// goodHost is a known-good host: a destination to which a tunnel has opened. After a refusal, a test
// tunnel to it shows whether the proxy still works.
type goodHost struct {
	Destination

	at time.Time // when a request last dialled it; test tunnels do not count
}

// refusal is the last refusal of an address since its last tunnel.
type refusal struct {
	code    string
	since   time.Time // when the address first got this code
	settled time.Time // when the destination was found at fault
	until   time.Time // the end of a Retry-After
	strikes strikes
}

// streak sums up the refusals with one code since the last tunnel opened.
type streak struct {
	first  Destination // the first destination that got the code
	shared bool        // another address of another account got it too
	worked bool        // a known-good host got it
}

func (e *evidence) opened(to Destination, now time.Time) {
	e.worked, e.lastOpened = now, now
	last, _ := e.refused.Peek(to.address())
	e.noteOpened(last.strikes, now)
	e.refused.Remove(to.address())
	clear(e.streaks)
}

// addGoodHost puts w first among the known-good hosts. It limits the hosts of w's account, so that no
// account can displace those of all others.
func (e *evidence) addGoodHost(w goodHost) {
	own := 0
	e.goodHosts = slices.DeleteFunc(e.goodHosts, func(o goodHost) bool {
		if o.Account == w.Account && o.address() != w.address() {
			own++
			return own >= goodHostsPerAccount
		}
		return o.address() == w.address()
	})
	e.goodHosts = slices.Insert(e.goodHosts[:min(len(e.goodHosts), maxGoodHosts-1)], 0, w)
}

func (e *evidence) refuse(to Destination, code string, now time.Time) {
	if old, ok := e.refused.Get(to.address()); !ok || old.code != code {
		e.refused.Add(to.address(), refusal{code: code, since: now})
	}
	s, ok := e.streaks[code]
	if !ok {
		s.first = to
	}
	s.shared = s.shared || to.Account != s.first.Account && to.address() != s.first.address()
	s.worked = s.worked || slices.ContainsFunc(e.goodHosts, func(w goodHost) bool { return w.address() == to.address() })
	e.streaks[code] = s
}

// isOutage reports whether the refusal means an outage of the proxy, given that no other tunnel opens.
//
// INV egress-one-account-no-outage: refusals begin an outage only if the proxy also gives them for a
// request that no account has chosen: the canary or a probe.
func (e *evidence) isOutage(r *RefusalError, f *checkResult) bool {
	s := e.streaks[r.Code]
	switch {
	case r.Code == codeUnavailable: // a load balancer that has no proxy left
		return f.probeCode == r.Code
	case r.Kind.tried(), r.Kind == Closed, !f.appliesToAll(r):
		return false
	case !r.vague(): // an allowlist denies all other hosts, the canary included
		return s.shared && s.worked
	}
	return r.Kind == Unwelcome || s.shared || s.worked || f.probeCode == r.Code && r.Code != codeBadRequest // 400 is a usual response to a probe
}

// Verdict says who is at fault for a refusal.
type Verdict int

// The verdicts.
const (
	OfDestination Verdict = iota // the destination is at fault, and the attempt counts
	OfProxy                      // the proxy is down, full or overloaded
	Again                        // undecided: the caller should dial again
)

// Judge decides who is at fault for a refusal. round is how often the request has already got Again. Judge
// may wait for the running health check, and then for up to five times probeTimeout.
func (p *Proxy) Judge(ctx context.Context, r *RefusalError, round int) Verdict {
	h := p.health
	v, known := h.quickVerdict(r)
	if !known {
		f := h.requestCheck(r)
		select {
		case <-f.done:
		case <-ctx.Done():
			return OfProxy
		}
		v = h.conclude(r, f, round)
	}
	if v == Again { // the proxy may still count the test tunnel, and requests that were refused together should retry one by one
		job.Sleep(ctx, freePause+rand.N(roundPause)) //nolint:gosec // spreads dials; no need for secure randomness
	}
	if v == OfDestination && r.Kind != Closed && !r.Kind.tried() && h.denialLines.Allow() {
		h.log.Warn("the egress proxy's rules deny a destination; it must allow CONNECT from this node to the ports of all webhooks, also for http URLs", "port", r.to.Port, "response", r.Code)
	}
	return v
}

// quickVerdict returns the verdict if it needs no health check.
func (h *health) quickVerdict(r *RefusalError) (_ Verdict, ok bool) {
	h.mu.Lock()
	defer h.mu.Unlock()
	last, _ := h.refused.Peek(r.to.address())
	switch {
	case h.outage != nil && (h.outage.code == r.Code || r.Kind == Unwelcome):
		return OfProxy, true
	case r.Kind.tried() && (r.Kind != Unreachable || r.took >= slowRefusal):
	case r.Kind != Closed && last.code == r.Code && time.Since(last.settled) < verdictAge:
	case r.Kind == Unreachable && last.code == r.Code && !last.settled.IsZero() && time.Since(h.lastOpened) < proofAge:
	default:
		return 0, false
	}
	return OfDestination, true
}

// conclude returns the verdict for a refusal from the result of the health check that followed it.
func (h *health) conclude(r *RefusalError, f *checkResult, round int) Verdict {
	limited := h.limiter.stats().limit > 0
	h.mu.Lock()
	defer h.mu.Unlock()
	now, others := time.Now(), h.worked.After(r.at) || r.vague() && !f.appliesToAll(r)
	last, _ := h.refused.Peek(r.to.address())
	out := false
	if last.code == r.Code { // otherwise the address has got a tunnel or another refusal since
		out = h.strike(&last, r, f.full || f.stuck && h.recentlyFull())
		h.refused.Add(r.to.address(), last)
	}
	lasting := others && last.code == r.Code && now.Sub(last.since) >= maxOverload
	switch {
	case h.outage != nil && !h.outage.responds:
		return OfProxy
	case h.explains(r, f), f.freed && r.vague() && round < minStrikes: // other nodes may have taken the freed slots
		if round >= maxRounds {
			h.busy = now
		}
	case r.Kind == Overloaded && !lasting:
		h.overloaded(r, last, others)
		return OfProxy
	case !others && h.isOutage(r, f):
		h.set(&OutageError{Reason: r.reason(), responds: true, code: r.Code})
		return OfProxy
	case !others && r.vague(), f.stuck && h.recentlyFull(),
		!others && r.Kind == Denied && f.appliesToAll(r) && (limited || now.Sub(h.lastOpened) < proofAge): // other clients may have filled it
		h.undecided(r)
		return OfProxy
	case out, round >= maxRounds && (lasting || !h.mayFill()):
		if others && last.code == r.Code {
			last.settled = now
			h.refused.Add(r.to.address(), last)
		}
		return OfDestination
	}
	if round < maxRounds {
		return Again
	}
	return OfProxy
}

// undecided records and logs a refusal that cannot be attributed to either side. It neither uses an
// attempt nor begins an outage.
func (h *health) undecided(r *RefusalError) {
	h.undecidedAt = r.at
	if h.denialLines.Allow() {
		h.log.Warn("the egress proxy refuses all new tunnels; their deliveries stay pending and use no attempts until another opens", "port", r.to.Port, "response", r.Code)
	}
}

// overloaded applies a Retry-After to the refused address only, so that it delays no other. The proxy
// counts as busy unless others is true, which says that it serves other destinations.
func (h *health) overloaded(r *RefusalError, last refusal, others bool) {
	last.until = r.at.Add(min(r.wait, maxOverload))
	h.refused.Add(r.to.address(), last)
	if !others {
		h.busy = time.Now()
	}
	if h.busyLines.Allow() {
		h.log.Warn("the egress proxy is overloaded; deliveries stay pending and use no attempts", "response", r.Code, "retryAfter", r.wait.String())
	}
}

// tryGoodHosts requests a test tunnel to one known-good host after the other, until one opens. If none
// does, it returns the refusals that could come from a full proxy.
func (h *health) tryGoodHosts() (opened bool, doubtful map[address]*RefusalError) {
	h.mu.Lock()
	h.goodHosts = slices.DeleteFunc(h.goodHosts, func(w goodHost) bool { return time.Since(w.at) >= goodHostAge })
	// One host of each account comes first, so that no account can use up the timeout.
	var goodHosts, second []goodHost
	for _, w := range h.goodHosts {
		if slices.ContainsFunc(goodHosts, func(o goodHost) bool { return o.Account == w.Account }) {
			second = append(second, w)
		} else {
			goodHosts = append(goodHosts, w)
		}
	}
	h.mu.Unlock()
	ctx, cancel := context.WithTimeout(h.life, probeTimeout)
	defer cancel()
	doubtful = map[address]*RefusalError{}
	for _, w := range append(goodHosts, second...) {
		if !h.permits(w.Destination) {
			continue
		}
		one, cancel := context.WithTimeout(ctx, probeTimeout/2)
		began := time.Now()
		err := h.proxy.try(one, w.Destination)
		cancel()
		r, refused := errors.AsType[*RefusalError](err)
		if err == nil || refused {
			h.record(w, began, err)
		}
		if err == nil {
			return true, nil
		}
		if refused && r.Kind != Unwelcome && (r.Kind == Unreachable || !r.Kind.tried()) {
			doubtful[w.address()] = r
		}
	}
	return false, doubtful
}

// dropRefusedHosts forgets the known-good hosts that are refused and have no tunnel left, so that a
// webhook that has gone is not tried again and again. The lock is held.
func (h *health) dropRefusedHosts() {
	h.goodHosts = slices.DeleteFunc(h.goodHosts, func(w goodHost) bool {
		return h.refused.Contains(w.address()) && !h.limiter.hasTunnel(w.address())
	})
}

// Retain forgets the known-good hosts for which keep returns false.
func (p *Proxy) Retain(keep func(Destination) bool) {
	h := p.health
	h.mu.Lock()
	all := slices.Clone(h.goodHosts)
	h.mu.Unlock()
	gone := slices.DeleteFunc(all, func(w goodHost) bool { return keep(w.Destination) })
	h.mu.Lock()
	defer h.mu.Unlock()
	h.goodHosts = slices.DeleteFunc(h.goodHosts, func(w goodHost) bool { return slices.Contains(gone, w) })
}
