// Package cache provides the bounded caches of dispatch, on top of
// hashicorp/golang-lru. A full cache evicts its least recently used entry, so
// one account cannot flush the entries that other accounts are using.
package cache

import (
	"sync"
	"time"
	"weak"

	"github.com/hashicorp/golang-lru/v2/simplelru"
)

// LRU is a least-recently-used cache. It is not safe for concurrent use.
type LRU[K comparable, V any] struct{ *simplelru.LRU[K, V] }

// New returns an LRU that holds up to size entries, and at least one. If
// onRemove is not nil, it is called for every entry that is evicted or removed.
func New[K comparable, V any](size int, onRemove func(K, V)) LRU[K, V] {
	c, _ := simplelru.NewLRU(max(1, size), onRemove) // fails only for a size below 1
	return LRU[K, V]{c}
}

// RemoveFunc removes the entries for which remove returns true.
func (c LRU[K, V]) RemoveFunc(remove func(K, V) bool) {
	for _, k := range c.Keys() {
		if v, _ := c.Peek(k); remove(k, v) {
			c.Remove(k)
		}
	}
}

// Expiring is an LRU whose unused entries expire, so they do not outlive the
// account or profile they belong to. It is safe for concurrent use. Unlike the
// library's expirable package, it runs no goroutine and a hit reads no clock.
//
// INV cache-bounded: it has at most size entries. Unless it is full, an entry
// stays for at least idle after its last use, and for at most twice as long.
type Expiring[K comparable, V any] struct {
	idle time.Duration

	mu      sync.Mutex
	entries LRU[K, *entry[V]]
	tick    uint64 // advances every idle period
	ticking bool
}

type entry[V any] struct {
	value V
	used  uint64 // the tick of its last use
}

// NewExpiring returns an empty Expiring cache.
func NewExpiring[K comparable, V any](size int, idle time.Duration) *Expiring[K, V] {
	return &Expiring[K, V]{idle: idle, entries: New[K, *entry[V]](size, nil)}
}

// Get returns the value of k and marks it as used.
func (c *Expiring[K, V]) Get(k K) (v V, ok bool) {
	c.mu.Lock()
	defer c.mu.Unlock()
	e, ok := c.entries.Get(k)
	if ok {
		v, e.used = e.value, c.tick
	}
	return v, ok
}

// Add sets the value of k.
func (c *Expiring[K, V]) Add(k K, v V) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.entries.Add(k, &entry[V]{v, c.tick})
	if !c.ticking {
		c.ticking = true
		c.schedule()
	}
}

// Len returns the number of entries.
func (c *Expiring[K, V]) Len() int {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.entries.Len()
}

// schedule starts the timer. It does not keep the cache alive, so there is no Close.
func (c *Expiring[K, V]) schedule() {
	self := weak.Make(c)
	time.AfterFunc(c.idle, func() {
		if c := self.Value(); c != nil {
			c.expire()
		}
	})
}

// expire removes the entries that were not used in the period that just ended.
func (c *Expiring[K, V]) expire() {
	c.mu.Lock()
	defer c.mu.Unlock()
	for _, e, ok := c.entries.GetOldest(); ok && e.used < c.tick; _, e, ok = c.entries.GetOldest() {
		c.entries.RemoveOldest()
	}
	c.tick++
	if c.ticking = c.entries.Len() > 0; c.ticking {
		c.schedule()
	}
}
