package egress

import (
	"context"
	"errors"
	"fmt"
	"net"
	"sync"
	"time"

	"example.com/belfry/dispatch/internal/cache"
	"example.com/belfry/fsm/job"
)

const (
	// minDials is an account's initial allowance: how many dials it may have in progress before a capacity
	// probe. It is also how many dials may go to one address, plus one for each open tunnel to it.
	minDials = 4
	// maxDials is the allowance from which dials are no longer limited by account, because the proxy is
	// evidently large.
	maxDials = 256
	// connectLife is how long an abandoned dial still waits for the proxy's response. squid responds after
	// 60 s, and tinyproxy when its kernel gives up.
	connectLife = 135 * time.Second
	// capacityBackoff is the pause after a capacity probe that has failed.
	capacityBackoff = time.Minute
)

// errAllowance is the ErrBusy of an account that has used up its allowance of dials.
var errAllowance = fmt.Errorf("%w for this account", ErrBusy)

// dials counts the tunnel requests that wait for the proxy's response. They need a limit of their own,
// because a dial to a host that never answers cannot yield as a tunnel does: squid and tinyproxy keep
// dialing after their client has left. The limiter's lock guards the fields.
//
// INV egress-dials-leave-room: an account has no more dials than the proxy has had capacity for, with a
// quarter to spare, or minDials.
type dials struct {
	allowance int             // how many dials each account may have
	of        map[string]int  // dials by account, including abandoned ones
	to        map[address]int // dials by address, without abandoned ones
	// silent holds the addresses whose last dial timed out. They get half of the allowance, so that the
	// account's other hosts have the rest.
	silent cache.LRU[address, struct{}]
}

func newDials() dials {
	return dials{allowance: minDials, of: map[string]int{}, to: map[address]int{}, silent: cache.New[address, struct{}](maxRefused, nil)}
}

// stage is the progress of a Tunnel's dial.
type stage int

const (
	waiting stage = iota
	dialing
	abandoned // the proxy may still be dialing
	answered
)

// advance moves a tunnel to a later stage. The lock is held.
func (r *limiter) advance(t *Tunnel, to stage) {
	d, at := &r.dials, t.to.address()
	switch {
	case to <= t.stage:
		return
	case to == dialing:
		add(d.of, t.to.Account, 1)
		add(d.to, at, 1)
	case t.stage == dialing:
		add(d.to, at, -1)
	}
	t.stage = to
	if to == answered {
		add(d.of, t.to.Account, -1)
		if t.stalled {
			r.stalled--
		}
	}
}

// stall stops counting a slow dial against the limit, which is the number of connections that the proxy
// takes in addition to such dials.
func (t *Tunnel) stall() {
	t.limiter.update(func() {
		if t.stage != answered {
			t.stalled = true
			t.limiter.stalled++
		}
	})
}

// abandon records that the caller no longer waits for the dial. It reports whether the dial should
// continue, so that it stays counted until the proxy responds.
func (t *Tunnel) abandon(timedOut bool) (goOn bool) {
	r := t.limiter
	r.update(func() {
		r.advance(t, abandoned)
		if timedOut {
			r.dials.silent.Add(t.to.address(), struct{}{})
		}
		goOn = r.dials.allowance < maxDials
	})
	return goOn
}

// addressAtLimit reports whether a new dial has to wait for other dials to its address.
func (r *limiter) addressAtLimit(to address) bool { return r.dials.to[to] >= minDials+r.openTo[to] }

// accountAtLimit reports whether a new dial has to wait for other dials of its account.
func (r *limiter) accountAtLimit(to Destination) bool {
	n := max(r.dials.allowance, r.limit/4)
	if r.dials.silent.Contains(to.address()) {
		n /= 2
	}
	return r.dials.allowance < maxDials && r.dials.of[to.Account] >= n
}

func (r *limiter) mayDial(to Destination) bool {
	return !r.addressAtLimit(to.address()) && !r.accountAtLimit(to)
}

// probeSize returns how many connections a capacity probe must add to the account's dials to reach twice
// the allowance. wanted reports whether a dial of the account waits for a larger allowance.
func (r *limiter) probeSize(account string) (n int, wanted bool) {
	r.mu.Lock()
	defer r.mu.Unlock()
	for _, t := range r.queue {
		wanted = wanted || t.to.Account == account && r.accountAtLimit(t.to) && !r.addressAtLimit(t.to.address())
	}
	return 2*r.dials.allowance - r.dials.of[account], wanted
}

// await returns the result of connect, or the error of ctx if that ends first. In that case connect
// continues in the background, and t holds its slot until the proxy responds.
func (h *health) await(ctx context.Context, t *Tunnel, connect func(context.Context) (net.Conn, error)) (net.Conn, error) {
	type result struct {
		conn net.Conn
		err  error
	}
	own, cancel := context.WithTimeout(context.WithoutCancel(ctx), connectLife)
	done := make(chan result)
	go func() {
		defer cancel()
		defer time.AfterFunc(silentAfter, t.stall).Stop()
		c, err := connect(own)
		select {
		case done <- result{c, err}:
		case <-ctx.Done():
			if err == nil {
				t.opened(c)
				_ = c.Close()
			}
			t.release()
		}
	}()
	select {
	case r := <-done:
		if r.err != nil {
			t.release()
		}
		return r.conn, r.err
	case <-ctx.Done():
		if !t.abandon(errors.Is(ctx.Err(), context.DeadlineExceeded)) {
			cancel()
		}
		stop := context.AfterFunc(h.life, cancel)
		context.AfterFunc(own, func() { stop() })
		return nil, ctx.Err()
	}
}

// probeCapacity raises the allowance by half, repeatedly, for as long as the account needs more dials and
// the proxy can take twice the current allowance.
func (h *health) probeCapacity(account string) {
	if !h.probingCapacity.CompareAndSwap(false, true) {
		return
	}
	defer h.probingCapacity.Store(false)
	h.checkLock <- struct{}{} // a health check would mistake the spare connections for a full proxy
	defer func() { <-h.checkLock }()
	if time.Since(h.capacityFailed) < capacityBackoff || h.limiter.stats().limit > 0 || !h.hasCapacity(0) {
		return
	}
	defer job.Sleep(h.life, freePause) // lets the proxy notice that the spare connections are closed
	spares, _ := h.limiter.probeSize(account)
	for wanted := true; wanted; spares, wanted = h.limiter.probeSize(account) {
		if !h.hasCapacity(spares) {
			h.capacityFailed = time.Now()
			h.log.Warn("the egress proxy has no room for more tunnels that get no response, so those of one account wait; raise the proxy's limit of connections", "account", account)
			return
		}
		h.limiter.update(func() { h.limiter.dials.allowance += h.limiter.dials.allowance / 2 })
	}
}

// hasCapacity reports whether the proxy still serves a request while this node holds the given number of
// spare connections, which send nothing.
func (h *health) hasCapacity(spares int) bool {
	ctx, cancel := context.WithTimeout(h.life, silentAfter)
	defer cancel()
	held, release := context.WithCancel(ctx)
	defer release()
	var all sync.WaitGroup
	for range spares {
		all.Go(func() { h.proxy.occupy(held, cancel) })
	}
	all.Wait()
	if _, err := h.proxy.probe(ctx); err != nil || spares == 0 {
		return err == nil
	}
	// A full proxy may respond to probes and refuse only tunnels. If the canary gets the same refusal
	// without the spare connections, the cause is a rule instead.
	with := h.tryCanary(stallAfter / 2)
	if errors.Is(ctx.Err(), context.Canceled) { // the proxy rejected a spare connection, and had capacity only later
		return false
	}
	release()
	if with == nil || with.Kind.tried() {
		return true
	}
	job.Sleep(h.life, freePause)
	without := h.tryCanary(stallAfter / 2)
	return without != nil && without.Code == with.Code
}
