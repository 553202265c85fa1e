// Package memnet is a network in memory, with faults, for tests in virtual time.
package memnet

import (
	"context"
	"fmt"
	"math/rand/v2"
	"net"
	"sync"
	"time"
)

// acceptQueue is how many connections wait for a listener to accept them.
const acceptQueue = 64

// Network connects hosts in memory. Links between them
// are cut, slowed and broken by direction; what was sent over a cut link is
// held and arrives when the link heals, as TCP would send it again. A
// connection keeps its order whatever happens, as a stream does; only what goes
// over different connections may overtake. It blocks only on channels and
// timers, so it can be used in a testing/synctest bubble.
type Network struct {
	mu        sync.Mutex
	rng       *rand.Rand
	listeners map[string]*listener
	hosts     map[string]string // address to host
	lives     map[string]int    // how often a host was reset
	links     map[[2]string]link
	latency   time.Duration
	jitter    time.Duration
	changed   chan struct{} // closed and replaced when a link changes
	conns     map[*conn]struct{}
	nextPort  int
}

// link is what is wrong with a link, in one direction.
type link struct {
	cut             bool
	latency, jitter time.Duration // on top of those of the network
	resets          float64       // chance that a write breaks the connection
	bandwidth       int           // bytes per second of each connection; 0: any number
}

// New returns a network without faults or latency.
func New(seed uint64) *Network {
	return &Network{
		rng:       rand.New(rand.NewPCG(seed, seed)), //nolint:gosec // simulation, must be repeatable
		listeners: map[string]*listener{}, hosts: map[string]string{}, lives: map[string]int{}, links: map[[2]string]link{},
		changed: make(chan struct{}), conns: map[*conn]struct{}{}, nextPort: 10000,
	}
}

// Host gives the network as the named host sees it, until its next Reset: what
// is left of the process then reaches nobody.
func (m *Network) Host(name string) *Host {
	m.mu.Lock()
	defer m.mu.Unlock()
	return &Host{m, name, m.lives[name]}
}

// Latency sets the one-way delay of everything sent from now on: base plus up
// to jitter.
func (m *Network) Latency(base, jitter time.Duration) {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.latency, m.jitter = base, jitter
}

// Delay adds base and up to jitter to what is sent from now on from one host
// to another, in this direction only. With a large jitter connections overtake
// each other.
func (m *Network) Delay(from, to string, base, jitter time.Duration) {
	m.changeLink(from, to, func(l *link) { l.latency, l.jitter = base, jitter })
}

// Throttle lets each connection of a link carry so many bytes per second.
func (m *Network) Throttle(from, to string, bytes int) {
	m.changeLink(from, to, func(l *link) { l.bandwidth = bytes })
}

// Unreliable gives every write from one host to another a chance, from 0 to 1,
// to break its connection; see Break.
func (m *Network) Unreliable(from, to string, chance float64) {
	m.changeLink(from, to, func(l *link) { l.resets = chance })
}

// Cut stops everything from one host to another, in this direction only.
func (m *Network) Cut(from, to string) { m.changeLink(from, to, func(l *link) { l.cut = true }) }

// Isolate cuts a host off in both directions from the given others.
func (m *Network) Isolate(host string, others ...string) {
	for _, o := range others {
		if o != host {
			m.Cut(host, o)
			m.Cut(o, host)
		}
	}
}

// Heal repairs every link.
func (m *Network) Heal() { m.update(func() { clear(m.links) }) }

// Join repairs every link of one host, in both directions.
func (m *Network) Join(host string) {
	m.update(func() {
		for l := range m.links {
			if l[0] == host || l[1] == host {
				delete(m.links, l)
			}
		}
	})
}

// Break resets every connection between two hosts, as a firewall that drops its state
// does: what was in flight is lost, both ends get an error, and neither
// knows what the other has read. They may dial again at once.
func (m *Network) Break(a, b string) {
	m.mu.Lock()
	var broken []*conn
	for c := range m.conns {
		if c.from == a && c.to == b || c.from == b && c.to == a {
			broken = append(broken, c)
		}
	}
	m.mu.Unlock()
	for _, c := range broken {
		c.abort()
	}
}

// Reset breaks every connection of a host and its listeners, as the end of
// its process does.
func (m *Network) Reset(host string) {
	m.mu.Lock()
	m.lives[host]++
	var broken []*conn
	for c := range m.conns {
		if c.from == host || c.to == host {
			broken = append(broken, c)
		}
	}
	for a, l := range m.listeners {
		if l.host == host {
			l.closeLocked()
			delete(m.listeners, a)
		}
	}
	m.mu.Unlock()
	for _, c := range broken {
		_ = c.Close()
	}
}

func (m *Network) update(f func()) {
	m.mu.Lock()
	defer m.mu.Unlock()
	f()
	close(m.changed)
	m.changed = make(chan struct{})
}

func (m *Network) changeLink(from, to string, f func(l *link)) {
	m.update(func() {
		l := m.links[[2]string{from, to}]
		f(&l)
		m.links[[2]string{from, to}] = l
	})
}

func (m *Network) state(from, to string) (isCut bool, changed <-chan struct{}) {
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.links[[2]string{from, to}].cut, m.changed
}

// send says when n bytes that are sent now begin to arrive and how long that takes, or
// that they break their connection.
func (m *Network) send(from, to string, n int) (at time.Time, takes time.Duration, breaks bool) {
	m.mu.Lock()
	defer m.mu.Unlock()
	l := m.links[[2]string{from, to}]
	d := m.latency + l.latency
	if j := m.jitter + l.jitter; j > 0 {
		d += time.Duration(m.rng.Int64N(int64(j)))
	}
	if l.bandwidth > 0 {
		takes = time.Duration(n) * time.Second / time.Duration(l.bandwidth)
	}
	return time.Now().Add(d), takes, l.resets > 0 && m.rng.Float64() < l.resets
}

// Host is the network as one process sees it. It implements transport.Network.
type Host struct {
	m    *Network
	name string
	life int
}

// gone reports whether the host was reset. h.m.mu is held.
func (h *Host) gone() bool { return h.life != h.m.lives[h.name] }

// Listen listens on addr; port 0 picks one.
func (h *Host) Listen(addr string) (net.Listener, error) {
	h.m.mu.Lock()
	defer h.m.mu.Unlock()
	if h.gone() {
		return nil, fmt.Errorf("listen %s: %w", addr, net.ErrClosed)
	}
	if host, port, err := net.SplitHostPort(addr); err == nil && port == "0" {
		h.m.nextPort++
		addr = fmt.Sprintf("%s:%d", host, h.m.nextPort)
	}
	if h.m.listeners[addr] != nil {
		return nil, fmt.Errorf("listen %s: address in use", addr)
	}
	l := &listener{m: h.m, host: h.name, addr: address(addr), queue: make(chan net.Conn, acceptQueue), done: make(chan struct{})}
	h.m.listeners[addr], h.m.hosts[addr] = l, h.name
	return l, nil
}

// Dial connects to addr. Over a cut link it waits for ctx.
func (h *Host) Dial(ctx context.Context, addr string) (net.Conn, error) {
	for {
		h.m.mu.Lock()
		to, known := h.m.hosts[addr]
		l, changed := h.m.listeners[addr], h.m.changed
		isCut := h.m.links[[2]string{h.name, to}].cut || h.m.links[[2]string{to, h.name}].cut
		gone := h.gone()
		h.m.mu.Unlock()
		if gone || !known || (l == nil && !isCut) {
			return nil, fmt.Errorf("dial %s: connection refused", addr)
		}
		if isCut {
			select {
			case <-changed:
				continue
			case <-ctx.Done():
				return nil, fmt.Errorf("dial %s: %w", addr, ctx.Err())
			}
		}
		a, b := newPipe(h.m, h.name, to), newPipe(h.m, to, h.name)
		local := address(h.name + ":0")
		near := &conn{m: h.m, from: h.name, to: to, out: a, in: b, local: local, remote: address(addr)}
		far := &conn{m: h.m, from: to, to: h.name, out: b, in: a, local: address(addr), remote: local}
		h.m.mu.Lock()
		h.m.conns[near], h.m.conns[far] = struct{}{}, struct{}{}
		h.m.mu.Unlock()
		select {
		case l.queue <- far:
			select {
			case <-l.done:
			default:
				return near, nil
			}
		case <-l.done:
		case <-ctx.Done():
		}
		_ = near.Close()
		_ = far.Close()
		return nil, fmt.Errorf("dial %s: connection refused", addr)
	}
}

type listener struct {
	m     *Network
	host  string
	addr  address
	queue chan net.Conn
	done  chan struct{}
	shut  bool
}

// Accept gives the next connection.
func (l *listener) Accept() (net.Conn, error) {
	select {
	case c := <-l.queue:
		return c, nil
	case <-l.done:
		return nil, net.ErrClosed
	}
}

// Close frees the address and breaks the connections that were not accepted.
func (l *listener) Close() error {
	l.m.mu.Lock()
	if l.m.listeners[string(l.addr)] == l {
		delete(l.m.listeners, string(l.addr))
	}
	l.closeLocked()
	l.m.mu.Unlock()
	for {
		select {
		case c := <-l.queue:
			_ = c.Close()
		default:
			return nil
		}
	}
}

func (l *listener) closeLocked() {
	if !l.shut {
		l.shut = true
		close(l.done)
	}
}

// Addr is the bound address.
func (l *listener) Addr() net.Addr { return l.addr }

type address string

func (address) Network() string  { return "tcp" }
func (a address) String() string { return string(a) }
