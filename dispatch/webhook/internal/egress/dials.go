package egress

import (
	"context"
	"errors"
	"fmt"
	"net"
	"sync"
	"time"

	"example.com/belfry/dispatch/internal/cache"
	"example.com/belfry/dispatch/internal/sleep"
)

const (
	// minDials is how many dials an account may have under way before the proxy is sounded, and how
	// many may go to one address beside one for each tunnel to it.
	minDials = 4
	// An allowance of maxDials is lifted: the proxy is not a small one.
	maxDials = 256
	// connectLife is for how long the response to a dial that was given up is awaited. squid sends
	// it after 60 s, and tinyproxy when its kernel gives up.
	connectLife = 135 * time.Second
	// soundRest is the time after a sounding that has found no room.
	soundRest = time.Minute
)

// errAllowance is the ErrBusy of an account that has used up its allowance.
var errAllowance = fmt.Errorf("%w for this account", ErrBusy)

// dials are the places that wait for the proxy's response. One to a host that never answers cannot
// yield as a tunnel does: squid and tinyproxy go on with it when their client has left. The room's
// lock guards them.
//
// INV egress-dials-leave-room: an account has no more dials than the proxy has had room for, with a
// quarter to spare, or minDials.
type dials struct {
	allowance int             // of each account
	of        map[string]int  // by account, also those that were given up
	to        map[address]int // those that somebody waits for
	// silent are the addresses whose last dial was given up. They get half of the allowance, so
	// that the account's other hosts have the rest.
	silent cache.LRU[address, struct{}]
}

func newDials() dials {
	return dials{allowance: minDials, of: map[string]int{}, to: map[address]int{}, silent: cache.New[address, struct{}](maxRefused, nil)}
}

// A stage is how far a Tunnel has come.
type stage int

const (
	waiting stage = iota
	dialing
	abandoned // the proxy may still be dialing
	answered
)

// advance moves a tunnel to a later stage. The lock is held.
func (r *room) advance(t *Tunnel, to stage) {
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
	if t.stage = to; to == answered {
		add(d.of, t.to.Account, -1)
		if t.stalled {
			r.stalled--
		}
	}
}

// stall takes a dial out of the room's limit, which is what the proxy takes beside such dials.
func (t *Tunnel) stall() {
	t.room.update(func() {
		if t.stage != answered {
			t.stalled = true
			t.room.stalled++
		}
	})
}

// abandon notes that nobody waits for a dial any more, and reports whether it should go on.
func (t *Tunnel) abandon(timedOut bool) (goOn bool) {
	r := t.room
	r.update(func() {
		if r.advance(t, abandoned); timedOut {
			r.dials.silent.Add(t.to.address(), struct{}{})
		}
		goOn = r.dials.allowance < maxDials
	})
	return goOn
}

// behindOwn reports whether a dial has to wait for others to its address.
func (r *room) behindOwn(to address) bool { return r.dials.to[to] >= minDials+r.openTo[to] }

// spent reports whether a dial has to wait for others of its account.
func (r *room) spent(to Destination) bool {
	n := max(r.dials.allowance, r.limit/4)
	if r.dials.silent.Contains(to.address()) {
		n /= 2
	}
	return r.dials.allowance < maxDials && r.dials.of[to.Account] >= n
}

func (r *room) mayDial(to Destination) bool { return !r.behindOwn(to.address()) && !r.spent(to) }

// spares is how many more connections would make twice the allowance. wanted says that a dial waits for it.
func (r *room) spares(account string) (n int, wanted bool) {
	r.mu.Lock()
	defer r.mu.Unlock()
	for _, t := range r.queue {
		wanted = wanted || t.to.Account == account && r.spent(t.to) && !r.behindOwn(t.to.address())
	}
	return 2*r.dials.allowance - r.dials.of[account], wanted
}

// await returns the result of connect, or the error of ctx. Then connect goes on, and t keeps its
// place for as long as the proxy does.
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

// sound raises the allowance by half, again and again, while an account needs that and the proxy
// has room for twice as many.
func (h *health) sound(account string) {
	if !h.sounding.CompareAndSwap(false, true) {
		return
	}
	defer h.sounding.Store(false)
	h.turn <- struct{}{} // an examination would take the spares for a full proxy
	defer func() { <-h.turn }()
	if time.Since(h.sounded) < soundRest || h.room.census().limit > 0 || !h.hasRoom(0) {
		return
	}
	defer sleep.For(h.life, freePause) // for the proxy to notice that they have gone
	spares, _ := h.room.spares(account)
	for wanted := true; wanted; spares, wanted = h.room.spares(account) {
		if !h.hasRoom(spares) {
			h.sounded = time.Now()
			h.log.Warn("the egress proxy has no room for more tunnels that get no response, so those of one account wait; raise the proxy's limit of connections", "account", account)
			return
		}
		h.room.update(func() { h.room.dials.allowance += h.room.dials.allowance / 2 })
	}
}

// hasRoom reports whether the proxy serves a connection beside so many more, which say nothing.
func (h *health) hasRoom(spares int) bool {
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
	// A proxy may respond to probes and refuse tunnels. Its rules refuse them without the spares too.
	with := h.askControl(stallAfter / 2)
	if errors.Is(ctx.Err(), context.Canceled) { // a spare was turned away, and room came later
		return false
	}
	if release(); with == nil || with.Kind.tried() {
		return true
	}
	sleep.For(h.life, freePause)
	without := h.askControl(stallAfter / 2)
	return without != nil && without.Code == with.Code
}
