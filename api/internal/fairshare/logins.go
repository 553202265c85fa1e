package fairshare

import (
	"net/netip"
	"sync"
	"time"

	"github.com/hashicorp/golang-lru/v2/simplelru"
)

const (
	// networkFactor is how many times the limit of one name a network may fail in total.
	networkFactor = 10
	// knownFor is how long a network counts as known for a name after a sign-in.
	knownFor = 30 * 24 * time.Hour
)

// Logins slows down password guessing. It counts failures by network and name, and by network
// alone. A name that has signed in from a network is not locked out by the failures of others there.
type Logins struct {
	perName, perNetwork int
	window              time.Duration
	now                 func() time.Time

	mu sync.Mutex
	// Both are read with Peek, so that only failures of others can evict a lockout.
	failures *simplelru.LRU[loginKey, loginCount]
	known    *simplelru.LRU[loginKey, time.Time] // until when
}

type loginKey struct {
	network netip.Prefix
	name    string // empty: all names
}

type loginCount struct {
	n     int
	until time.Time
}

// NewLogins allows perName failures in a window, and keeps at most size counts.
func NewLogins(perName int, window time.Duration, size int, now func() time.Time) *Logins {
	return &Logins{
		perName: perName, perNetwork: networkFactor * perName, window: window, now: now,
		failures: newLRU[loginKey, loginCount](size), known: newLRU[loginKey, time.Time](size),
	}
}

// Network returns what one attacker can be expected to control: an IPv4 address or an IPv6 /64.
func Network(a netip.Addr) netip.Prefix {
	if a.Is6() {
		p, _ := a.Prefix(64) // 64 fits: cannot fail
		return p
	}
	return netip.PrefixFrom(a, a.BitLen())
}

// Allow returns 0, or how long the network of remote must wait before it may try name.
func (g *Logins) Allow(remote netip.Addr, name string) time.Duration {
	now, key := g.now(), loginKey{Network(remote), name}
	g.mu.Lock()
	defer g.mu.Unlock()
	wait := func(k loginKey, limit int) time.Duration {
		if c, _ := g.failures.Peek(k); c.n >= limit && now.Before(c.until) {
			return c.until.Sub(now)
		}
		return 0
	}
	if until, _ := g.known.Peek(key); now.Before(until) {
		return wait(key, g.perNetwork)
	}
	return max(wait(key, g.perName), wait(loginKey{key.network, ""}, g.perNetwork))
}

// Succeeded records that name has signed in from remote.
func (g *Logins) Succeeded(remote netip.Addr, name string) {
	if !remote.IsValid() {
		return // an unknown address belongs to nobody
	}
	g.mu.Lock()
	defer g.mu.Unlock()
	g.known.Add(loginKey{Network(remote), name}, g.now().Add(knownFor))
}

// Failed counts a failure. The window starts with the first one.
func (g *Logins) Failed(remote netip.Addr, name string) {
	now, from := g.now(), Network(remote)
	g.mu.Lock()
	defer g.mu.Unlock()
	for _, key := range []loginKey{{from, name}, {from, ""}} {
		c, _ := g.failures.Peek(key)
		if !now.Before(c.until) {
			c = loginCount{until: now.Add(g.window)}
		}
		c.n++
		g.failures.Add(key, c)
	}
}
