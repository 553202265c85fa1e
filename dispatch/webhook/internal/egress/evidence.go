package egress

import (
	"context"
	"errors"
	"math/rand/v2"
	"slices"
	"time"

	"example.com/belfry/dispatch/internal/cache"
	"example.com/belfry/dispatch/internal/sleep"
)

const (
	// A witness is a destination that has had a tunnel within witnessAge.
	maxWitnesses        = 8
	witnessesPerAccount = 2
	witnessAge          = 24 * time.Hour
	// proofAge is for how long an open tunnel shows that the proxy works.
	proofAge = 5 * time.Second
	// slowRefusal is the time after which a proxy has tried to connect, and is not merely full.
	slowRefusal = 2 * time.Second
	// verdictAge is for how long the same refusal of a destination is not examined again.
	verdictAge = time.Minute
	// maxRefused is how many destinations have their last refusal remembered.
	maxRefused = 16_384
	// maxRounds is how often a request asks again for a tunnel, each time after freePause and up to roundPause.
	maxRounds  = maxStrikes
	roundPause = 250 * time.Millisecond
	// maxOverload bounds a Retry-After. A destination that is refused for longer while other
	// tunnels open has failed, however busy the proxy is.
	maxOverload = time.Minute
)

// evidence is what tunnels have shown. The lock of health guards it.
type evidence struct {
	crowd

	witnesses []witness // the latest first
	refused   cache.LRU[address, refusal]
	streaks   map[string]streak // by code, since the last tunnel opened
	// worked is when the proxy last opened a tunnel or tried to, and lastOpened when it did.
	worked, lastOpened time.Time
	doubted            time.Time // when nothing last showed whose failure a refusal is
}

type witness struct {
	Destination

	at time.Time
}

// refusal is what an address has got since its last tunnel.
type refusal struct {
	code    string
	since   time.Time // of that code
	settled time.Time // when it was found to be the destination's
	until   time.Time // of a Retry-After
	strikes strikes
}

// streak are the refusals with one code.
type streak struct {
	first  Destination
	shared bool // by another address of another account
	worked bool // one of them was a witness
}

func (e *evidence) opened(to Destination, now time.Time) {
	e.worked, e.lastOpened = now, now
	last, _ := e.refused.Peek(to.address())
	e.overturn(last.strikes, now)
	e.refused.Remove(to.address())
	clear(e.streaks)
}

// attest makes a destination the first witness. No account can displace those of all others.
func (e *evidence) attest(w witness) {
	own := 0
	e.witnesses = slices.DeleteFunc(e.witnesses, func(o witness) bool {
		if o.Account == w.Account && o.address() != w.address() {
			own++
			return own >= witnessesPerAccount
		}
		return o.address() == w.address()
	})
	e.witnesses = slices.Insert(e.witnesses[:min(len(e.witnesses), maxWitnesses-1)], 0, w)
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
	s.worked = s.worked || slices.ContainsFunc(e.witnesses, func(w witness) bool { return w.address() == to.address() })
	e.streaks[code] = s
}

// blames reports whether a refusal is an outage if no other tunnel opens.
//
// INV egress-one-account-no-outage: refusals begin an outage only if the proxy gives them for what
// no account has chosen too.
func (e *evidence) blames(r *RefusalError, f *finding) bool {
	s := e.streaks[r.Code]
	switch {
	case r.Code == codeUnavailable: // a balancer that has no proxy left
		return f.greeting == r.Code
	case r.Kind.tried(), r.Kind == Closed, !f.general(r):
		return false
	case !r.vague(): // a list of allowed hosts denies all others
		return s.shared && s.worked
	}
	return r.Kind == Unwelcome || s.shared || s.worked || f.greeting == r.Code && r.Code != codeBadRequest // which is usual for a probe
}

// Verdict says whose failure a refusal is.
type Verdict int

// The verdicts.
const (
	OfDestination Verdict = iota // the attempt counts
	OfProxy                      // it is down, full or overloaded
	Again                        // another tunnel may open
)

// Judge examines a refusal. round is how often the request has got Again. It takes up to five
// probes' time after the examination that is under way.
func (p *Proxy) Judge(ctx context.Context, r *RefusalError, round int) Verdict {
	h := p.health
	v, known := h.known(r)
	if !known {
		f := h.look(r)
		select {
		case <-f.done:
		case <-ctx.Done():
			return OfProxy
		}
		v = h.conclude(r, f, round)
	}
	if v == Again { // the proxy may still count the witness, and those that were refused together ask one by one
		sleep.For(ctx, freePause+rand.N(roundPause)) //nolint:gosec // spreads dials; no need for secure randomness
	}
	if v == OfDestination && r.Kind != Closed && !r.Kind.tried() && h.denialLines.Allow() {
		h.log.Warn("the egress proxy's rules deny a destination; it must allow CONNECT from this node to the ports of all webhooks, also for http URLs", "port", r.to.Port, "response", r.Code)
	}
	return v
}

// known returns the verdict if it needs no examination.
func (h *health) known(r *RefusalError) (_ Verdict, ok bool) {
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

func (h *health) conclude(r *RefusalError, f *finding, round int) Verdict {
	limited := h.room.census().limit > 0
	h.mu.Lock()
	defer h.mu.Unlock()
	now, others := time.Now(), h.worked.After(r.at) || r.vague() && !f.general(r)
	last, _ := h.refused.Peek(r.to.address())
	out := false
	if last.code == r.Code { // else it has got a tunnel or another refusal since
		out = h.strike(&last, r, f.full || f.stuck && h.pressed())
		h.refused.Add(r.to.address(), last)
	}
	lasting := others && last.code == r.Code && now.Sub(last.since) >= maxOverload
	switch {
	case h.outage != nil && !h.outage.responds:
		return OfProxy
	case h.explains(r, f), f.freed && r.vague() && round < minStrikes: // other nodes may have got the places
		if round >= maxRounds {
			h.busy = now
		}
	case r.Kind == Overloaded && !lasting:
		h.overloaded(r, last, others)
		return OfProxy
	case !others && h.blames(r, f):
		h.set(&OutageError{Reason: r.reason(), responds: true, code: r.Code})
		return OfProxy
	case !others && r.vague(), f.stuck && h.pressed(),
		!others && r.Kind == Denied && f.general(r) && (limited || now.Sub(h.lastOpened) < proofAge): // other clients may have filled it
		h.undecided(r)
		return OfProxy
	case out, round >= maxRounds && (lasting || !h.small()):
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

// undecided neither uses an attempt nor reports an outage.
func (h *health) undecided(r *RefusalError) {
	if h.doubted = r.at; h.denialLines.Allow() {
		h.log.Warn("the egress proxy refuses all new tunnels; their deliveries stay pending and use no attempts until another opens", "port", r.to.Port, "response", r.Code)
	}
}

// overloaded holds back one address, so that what is said about it delays no other. The proxy
// counts as busy unless others get tunnels.
func (h *health) overloaded(r *RefusalError, last refusal, others bool) {
	last.until = r.at.Add(min(r.wait, maxOverload))
	if h.refused.Add(r.to.address(), last); !others {
		h.busy = time.Now()
	}
	if h.busyLines.Allow() {
		h.log.Warn("the egress proxy is overloaded; deliveries stay pending and use no attempts", "response", r.Code, "retryAfter", r.wait.String())
	}
}

// askWitnesses asks for a tunnel to one witness after the other, and closes the first that opens.
// It returns the refusals that a full proxy might give.
func (h *health) askWitnesses() (opened bool, doubtful map[address]*RefusalError) {
	h.mu.Lock()
	h.witnesses = slices.DeleteFunc(h.witnesses, func(w witness) bool { return time.Since(w.at) >= witnessAge })
	// One of each account comes first, so that none can use up the time.
	var witnesses, second []witness
	for _, w := range h.witnesses {
		if slices.ContainsFunc(witnesses, func(o witness) bool { return o.Account == w.Account }) {
			second = append(second, w)
		} else {
			witnesses = append(witnesses, w)
		}
	}
	h.mu.Unlock()
	ctx, cancel := context.WithTimeout(h.life, probeTimeout)
	defer cancel()
	doubtful = map[address]*RefusalError{}
	for _, w := range append(witnesses, second...) {
		if !h.permits(w.Destination) {
			continue
		}
		one, cancel := context.WithTimeout(ctx, probeTimeout/2)
		began := time.Now()
		err := h.proxy.try(one, w.Destination)
		cancel()
		r, refused := errors.AsType[*RefusalError](err)
		if err == nil || refused {
			h.learn(w, began, err)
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

// dismiss drops the witnesses that are refused and have no tunnel left, so that a webhook that
// has gone is not asked again and again. The lock is held.
func (h *health) dismiss() {
	h.witnesses = slices.DeleteFunc(h.witnesses, func(w witness) bool {
		return h.refused.Contains(w.address()) && !h.room.hasTunnel(w.address())
	})
}

// Retain drops the witnesses that are not to be kept.
func (p *Proxy) Retain(keep func(Destination) bool) {
	h := p.health
	h.mu.Lock()
	all := slices.Clone(h.witnesses)
	h.mu.Unlock()
	gone := slices.DeleteFunc(all, func(w witness) bool { return keep(w.Destination) })
	h.mu.Lock()
	defer h.mu.Unlock()
	h.witnesses = slices.DeleteFunc(h.witnesses, func(w witness) bool { return slices.Contains(gone, w) })
}
