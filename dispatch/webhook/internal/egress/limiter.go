package egress

import (
	"cmp"
	"context"
	"net"
	"slices"
	"sync"
	"sync/atomic"
	"syscall"
	"time"
)

const (
	// A limit that holds a dial back is doubled, at most once per growPause. That happens no sooner than
	// minHold after the proxy was found full if the dial has to wait, and no sooner than idleHold if
	// closing idle tunnels frees a slot. Each time that the proxy is found full again, the minHold period
	// becomes four times as long, up to maxHold.
	growPause = 2 * time.Second
	minHold   = 2 * time.Second
	idleHold  = 30 * time.Second
	maxHold   = time.Minute
	// limitLife is how long a limit lasts unless the proxy is found full again.
	limitLife = 10 * time.Minute
	// timeSlice is how long a busy tunnel keeps its slot against a dial whose account or destination has
	// none. yieldPause is the least time between two busy tunnels that yield to the same dial.
	timeSlice  = time.Second
	yieldPause = 100 * time.Millisecond
)

// limiter counts this node's connections to the proxy, and keeps them within the proxy's limit once that
// is known. Each tunnel or dial holds one slot. Probes hold none: the limit leaves one connection free for
// them.
//
// INV egress-idle-yields: no tunnel stays idle while a dial waits for its slot.
type limiter struct {
	shed     func()      // Options.Shed; called without the lock
	mayYield atomic.Bool // a tunnel may have to yield; lets Yield skip the lock otherwise

	mu            sync.Mutex
	limit         int                 // the number of slots; 0: no limit is known
	hold          time.Duration       // how long after found a waiting dial may raise the limit
	found, grown  time.Time           // when the proxy was last found full; when the limit was last doubled
	held, stalled int                 // slots in use; the dials among them without a response for silentAfter
	open, leaving int                 // open tunnels; the tunnels among them that have yielded
	toClose       int                 // idle tunnels to close, regardless of the limit
	byAccount     map[string]int      // slots in use
	byDestination map[Destination]int // slots in use
	openTo        map[address]int     // open tunnels
	dials         dials
	queue         []*Tunnel // dials that wait
	ready         int       // how many dials in queue wait only for a slot
	next          *Tunnel   // the ready dial that gets the next slot
}

func newLimiter(shed func()) *limiter {
	return &limiter{shed: shed, dials: newDials(), byAccount: map[string]int{}, byDestination: map[Destination]int{}, openTo: map[address]int{}}
}

// Tunnel is a connection to a destination through the proxy. It holds a slot until it is closed.
type Tunnel struct {
	net.Conn // nil while it is dialled

	limiter  *limiter
	to       Destination
	admitted chan struct{} // closed when the tunnel gets its slot

	// The limiter's lock guards the rest.
	since                     time.Time // when it got its slot; before that, when a tunnel last yielded to it
	stage                     stage
	hasSlot, stalled, leaving bool
}

// Close implements net.Conn.
func (t *Tunnel) Close() error {
	defer t.release()
	return t.Conn.Close()
}

// SyscallConn lets the caller see whether something has arrived on an idle tunnel.
func (t *Tunnel) SyscallConn() (syscall.RawConn, error) { return t.Conn.(syscall.Conn).SyscallConn() }

// Yield reports whether the tunnel's slot is needed for another dial. If so, the caller must close the
// tunnel once its current requests have ended. idle says that no request uses the tunnel or waits for it.
func (t *Tunnel) Yield(idle bool) bool {
	r := t.limiter
	if !r.mayYield.Load() {
		return false
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	switch excess := r.held - r.stalled - r.leaving - r.limit; {
	case t.leaving || !t.hasSlot:
		return true
	case idle && r.toClose > 0:
		r.toClose--
	case r.limit == 0 || excess+r.ready <= 0:
		return false
	case idle || excess > 0:
	case time.Since(r.next.since) >= yieldPause && r.outranks(r.next, t):
		r.next.since = time.Now()
	default:
		return false
	}
	t.leaving = true
	r.leaving++
	return true
}

// outranks reports whether a waiting dial should get the slot of the busy tunnel t. Accounts get equal
// shares of the slots, and so do the destinations within an account.
func (r *limiter) outranks(dial, t *Tunnel) bool {
	few, many := r.byAccount[dial.to.Account], r.byAccount[t.to.Account]
	if dial.to.Account == t.to.Account {
		few, many = r.byDestination[dial.to], r.byDestination[t.to]
	}
	return few+1 < many || few == 0 && time.Since(t.since) >= timeSlice
}

// acquire waits for a slot and returns a Tunnel that holds it. It waits for at most half of the time that
// ctx has left, so that a timeout of the dial itself still says something about the destination.
// probeCapacity is called when the account needs a larger allowance of dials.
func (r *limiter) acquire(ctx context.Context, to Destination, probeCapacity func(account string)) (t *Tunnel, waited bool, err error) {
	t = &Tunnel{limiter: r, to: to, admitted: make(chan struct{})}
	r.update(func() {
		r.queue = append(r.queue, t)
		if r.mayDial(to) {
			r.raiseLimit(max(r.hold, idleHold))
		}
	})
	select {
	case <-t.admitted:
		return t, false, nil
	default:
	}
	var half <-chan time.Time
	if deadline, ok := ctx.Deadline(); ok {
		half = time.After(time.Until(deadline) / 2)
	}
	tick := time.NewTicker(growPause / 2)
	defer tick.Stop()
	for r.shed(); ; {
		select {
		case <-t.admitted:
			return t, true, nil
		case <-tick.C:
			_ = r.escalate(to, probeCapacity)
		case <-half:
			err = r.escalate(to, probeCapacity)
			t.release()
			if err != nil {
				return nil, true, err
			}
			<-ctx.Done() // it shares the timeout of the dials to its address
			return nil, true, ctx.Err()
		case <-ctx.Done():
			t.release()
			return nil, true, ctx.Err()
		}
	}
}

// escalate tries to unblock a dial that has waited for a while, by raising the limit or by starting a
// capacity probe. It returns the reason for the wait: ErrBusy, errAllowance, or nil if the dial waits
// behind other dials to the same address.
func (r *limiter) escalate(to Destination, probeCapacity func(string)) (err error) {
	r.update(func() {
		switch {
		case r.addressAtLimit(to.address()):
		case r.accountAtLimit(to):
			err = errAllowance
			go probeCapacity(to.Account)
		default:
			err = ErrBusy
			r.raiseLimit(r.hold)
		}
	})
	r.shed()
	return err
}

// reached reports whether all slots are in use.
func (r *limiter) reached() bool { return r.limit > 0 && r.held-r.stalled >= r.limit }

// update calls f with the lock held, and then gives free slots to waiting dials.
func (r *limiter) update(f func()) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.limit > 0 && time.Since(r.found) >= limitLife {
		r.limit = 0
	}
	f()
	r.mayYield.Store(r.limit > 0 || r.toClose > 0)
	for r.choose(); r.next != nil && !r.reached(); r.choose() {
		t := r.next
		r.dequeue(t)
		t.hasSlot, t.since = true, time.Now()
		r.count(t, 1)
		r.advance(t, dialing)
		close(t.admitted)
	}
}

// choose sets ready and next. It prefers the account with the fewest slots, and then the destination with
// the fewest.
func (r *limiter) choose() {
	r.ready, r.next = 0, nil
	for _, t := range r.queue {
		if !r.mayDial(t.to) {
			continue
		}
		r.ready++
		if r.next == nil || cmp.Or(r.byAccount[t.to.Account]-r.byAccount[r.next.to.Account], r.byDestination[t.to]-r.byDestination[r.next.to]) < 0 {
			r.next = t
		}
	}
}

func (r *limiter) dequeue(t *Tunnel) {
	r.queue = slices.DeleteFunc(r.queue, func(o *Tunnel) bool { return o == t })
}

func (r *limiter) count(t *Tunnel, n int) {
	r.held += n
	add(r.byAccount, t.to.Account, n)
	add(r.byDestination, t.to, n)
}

func add[K comparable](counts map[K]int, key K, n int) {
	if counts[key] += n; counts[key] == 0 {
		delete(counts, key)
	}
}

// raiseLimit doubles a limit that is reached and older than hold: the proxy may have grown, or other
// clients may have left. If not, the proxy will be found full again.
func (r *limiter) raiseLimit(hold time.Duration) {
	if now := time.Now(); r.reached() && now.Sub(r.found) >= hold && now.Sub(r.grown) >= growPause {
		r.limit, r.grown = 2*r.limit, now
	}
}

// opened stores the connection of a dial that has succeeded.
func (t *Tunnel) opened(c net.Conn) {
	r := t.limiter
	r.update(func() {
		t.Conn = c
		r.open++
		add(r.openTo, t.to.address(), 1)
		r.advance(t, answered)
		r.dials.silent.Remove(t.to.address())
	})
}

// release frees the tunnel's slot, or takes the tunnel out of the queue if it has none.
func (t *Tunnel) release() {
	r := t.limiter
	r.update(func() {
		if !t.hasSlot {
			r.dequeue(t)
			return
		}
		t.hasSlot = false
		r.advance(t, answered)
		r.count(t, -1)
		if t.Conn != nil {
			r.open--
			add(r.openTo, t.to.address(), -1)
		}
		if t.leaving {
			r.leaving--
		}
	})
}

// setFull sets the limit, given that the proxy took no more connections while this node had open tunnels.
func (r *limiter) setFull(open int) {
	r.update(func() {
		if r.limit == 0 {
			r.hold = minHold
		} else if r.grown.After(r.found) {
			r.hold = min(4*r.hold, maxHold)
		}
		r.limit, r.found = max(1, open-1), time.Now()
		r.dials.allowance = min(r.dials.allowance, max(minDials, (open+r.stalled)/2))
	})
	r.shed()
}

// clearLimit drops the limit, for when an outage was mistaken for a full proxy.
func (r *limiter) clearLimit() { r.update(func() { r.limit = 0 }) }

// closeIdle closes up to n idle tunnels, and reports whether it closed any.
func (r *limiter) closeIdle(n int) (freed bool) {
	r.update(func() { r.toClose = n })
	r.shed()
	r.update(func() { freed, r.toClose = r.toClose < n, 0 })
	return freed
}

// stats is a snapshot of a limiter.
type stats struct {
	limit   int       // 0: no limit is known
	staying int       // slots in use, without stalled dials and tunnels that have yielded
	open    int       // open tunnels that have not yielded
	found   time.Time // when the proxy was last found full
}

func (r *limiter) stats() stats {
	r.mu.Lock()
	defer r.mu.Unlock()
	c := stats{r.limit, r.held - r.stalled - r.leaving, r.open - r.leaving, r.found}
	if time.Since(r.found) >= limitLife {
		c.limit = 0
	}
	return c
}

func (r *limiter) hasTunnel(to address) bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.openTo[to] > 0
}
