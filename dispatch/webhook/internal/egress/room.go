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
	// A limit is doubled, at most every growPause, when it holds a dial back: minHold after it
	// was found if that dial has to wait, and idleHold after if idle tunnels make room. Each time
	// that it is found again the first is four times as long, up to maxHold.
	growPause = 2 * time.Second
	minHold   = 2 * time.Second
	idleHold  = 30 * time.Second
	maxHold   = time.Minute
	// limitLife is when a limit is forgotten that was not found again.
	limitLife = 10 * time.Minute
	// turnLength is how long a busy tunnel keeps its place against a dial that has none, and
	// yieldPause the time between two that leave for the same dial.
	turnLength = time.Second
	yieldPause = 100 * time.Millisecond
)

// room counts the connections to the proxy, and keeps them within its limit once that is known.
// Probes have no place in it: the limit leaves one free for them.
//
// INV egress-idle-yields: no tunnel stays idle while a dial waits for its place.
type room struct {
	shed  func()      // has idle tunnels asked to yield; called without the lock
	tight atomic.Bool // one might have to

	mu            sync.Mutex
	limit         int // 0: none is known
	hold          time.Duration
	found, grown  time.Time
	held, stalled int // tunnels, and dials that do not wait; those of these that have stalled
	open, leaving int // tunnels; those of them that have yielded
	owed          int // idle tunnels that are to be closed, whatever the limit is
	byAccount     map[string]int
	byDestination map[Destination]int
	openTo        map[address]int
	dials         dials
	queue         []*Tunnel
	ready         int     // of queue, those that wait only for a place
	next          *Tunnel // of these
}

func newRoom(shed func()) *room {
	return &room{shed: shed, dials: newDials(), byAccount: map[string]int{}, byDestination: map[Destination]int{}, openTo: map[address]int{}}
}

// Tunnel is a connection to a destination, which takes a place in the proxy.
type Tunnel struct {
	net.Conn // nil while it is dialled

	room     *room
	to       Destination
	admitted chan struct{}

	// The room's lock guards the rest.
	since                    time.Time // it has a place; while it waits, when another last left for it
	stage                    stage
	placed, stalled, leaving bool
}

// Close implements net.Conn.
func (t *Tunnel) Close() error {
	defer t.release()
	return t.Conn.Close()
}

// SyscallConn lets the caller see whether something has arrived on an idle tunnel.
func (t *Tunnel) SyscallConn() (syscall.RawConn, error) { return t.Conn.(syscall.Conn).SyscallConn() }

// Yield reports whether the place of the tunnel is needed. The caller must then close it, after
// the requests that it has. idle says that no request uses it or waits for it.
func (t *Tunnel) Yield(idle bool) bool {
	r := t.room
	if !r.tight.Load() {
		return false
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	switch excess := r.held - r.stalled - r.leaving - r.limit; {
	case t.leaving || !t.placed:
		return true
	case idle && r.owed > 0:
		r.owed--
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

// outranks reports whether a dial has more right to a place than a busy tunnel: accounts get
// equal shares, and so do the destinations of each.
func (r *room) outranks(dial, t *Tunnel) bool {
	few, many := r.byAccount[dial.to.Account], r.byAccount[t.to.Account]
	if dial.to.Account == t.to.Account {
		few, many = r.byDestination[dial.to], r.byDestination[t.to]
	}
	return few+1 < many || few == 0 && time.Since(t.since) >= turnLength
}

// enter returns a place. It waits for half of the time that ctx has left, so that a timeout
// afterwards still says something about the destination. sound is called for a larger allowance.
func (r *room) enter(ctx context.Context, to Destination, sound func(account string)) (t *Tunnel, waited bool, err error) {
	t = &Tunnel{room: r, to: to, admitted: make(chan struct{})}
	r.update(func() {
		if r.queue = append(r.queue, t); r.mayDial(to) {
			r.relax(max(r.hold, idleHold))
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
			_ = r.press(to, sound)
		case <-half:
			err = r.press(to, sound)
			if t.release(); err != nil {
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

// press makes room for a dial that has waited for a while, and returns why it has. That is nil
// behind dials to the same address.
func (r *room) press(to Destination, sound func(string)) (err error) {
	r.update(func() {
		switch {
		case r.behindOwn(to.address()):
		case r.spent(to):
			err = errAllowance
			go sound(to.Account)
		default:
			err = ErrBusy
			r.relax(r.hold)
		}
	})
	r.shed()
	return err
}

// reached reports whether the limit leaves no place.
func (r *room) reached() bool { return r.limit > 0 && r.held-r.stalled >= r.limit }

// update calls f with the lock, and then gives free places to those who have the fewest.
func (r *room) update(f func()) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.limit > 0 && time.Since(r.found) >= limitLife {
		r.limit = 0
	}
	f()
	r.tight.Store(r.limit > 0 || r.owed > 0)
	for r.choose(); r.next != nil && !r.reached(); r.choose() {
		t := r.next
		r.dequeue(t)
		t.placed, t.since = true, time.Now()
		r.count(t, 1)
		r.advance(t, dialing)
		close(t.admitted)
	}
}

// choose sets ready and next.
func (r *room) choose() {
	r.ready, r.next = 0, nil
	for _, t := range r.queue {
		if !r.mayDial(t.to) {
			continue
		}
		if r.ready++; r.next == nil || cmp.Or(r.byAccount[t.to.Account]-r.byAccount[r.next.to.Account], r.byDestination[t.to]-r.byDestination[r.next.to]) < 0 {
			r.next = t
		}
	}
}

func (r *room) dequeue(t *Tunnel) {
	r.queue = slices.DeleteFunc(r.queue, func(o *Tunnel) bool { return o == t })
}

func (r *room) count(t *Tunnel, n int) {
	r.held += n
	add(r.byAccount, t.to.Account, n)
	add(r.byDestination, t.to, n)
}

func add[K comparable](counts map[K]int, key K, n int) {
	if counts[key] += n; counts[key] == 0 {
		delete(counts, key)
	}
}

// relax raises a limit that is reached and older than hold: the proxy may have grown, or other
// clients may have left. If not, it is found again.
func (r *room) relax(hold time.Duration) {
	if now := time.Now(); r.reached() && now.Sub(r.found) >= hold && now.Sub(r.grown) >= growPause {
		r.limit, r.grown = 2*r.limit, now
	}
}

// opened gives a place its connection.
func (t *Tunnel) opened(c net.Conn) {
	r := t.room
	r.update(func() {
		t.Conn = c
		r.open++
		add(r.openTo, t.to.address(), 1)
		r.advance(t, answered)
		r.dials.silent.Remove(t.to.address())
	})
}

// release gives up the place, or the wait for one.
func (t *Tunnel) release() {
	r := t.room
	r.update(func() {
		if !t.placed {
			r.dequeue(t)
			return
		}
		t.placed = false
		r.advance(t, answered)
		if r.count(t, -1); t.Conn != nil {
			r.open--
			add(r.openTo, t.to.address(), -1)
		}
		if t.leaving {
			r.leaving--
		}
	})
}

// full notes that the proxy took no more connections while so many tunnels were open.
func (r *room) full(open int) {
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

// forget drops a limit that an outage has feigned.
func (r *room) forget() { r.update(func() { r.limit = 0 }) }

// free closes up to n idle tunnels, and reports whether there was one.
func (r *room) free(n int) (freed bool) {
	r.update(func() { r.owed = n })
	r.shed()
	r.update(func() { freed, r.owed = r.owed < n, 0 })
	return freed
}

// census is the state of a room at one moment.
type census struct {
	limit         int
	staying, open int // the places that have neither stalled nor yielded; of these, the tunnels
	found         time.Time
}

func (r *room) census() census {
	r.mu.Lock()
	defer r.mu.Unlock()
	c := census{r.limit, r.held - r.stalled - r.leaving, r.open - r.leaving, r.found}
	if time.Since(r.found) >= limitLife {
		c.limit = 0
	}
	return c
}

func (r *room) hasTunnel(to address) bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.openTo[to] > 0
}
