// Package recent keeps what was used lately and can be made again: token buckets, parsed
// URLs. What nobody asks for any more goes by itself, so it does not outlive the account,
// key or profile that it was for.
package recent

import (
	"sync"
	"time"
	"weak"
)

// Map has two generations: the young one becomes the old one, and the old one is
// forgotten, when the young one is full or its time is up. It is safe for concurrent use.
//
// INV recent-bounded: it has at most size values. Unless they are that many, a value
// stays for at least idle after its last use, and for at most twice as long.
type Map[K comparable, V any] struct {
	half int
	idle time.Duration

	mu         sync.RWMutex
	young, old map[K]V
	aging      bool // a timer runs
}

// New returns an empty Map of at most size values, and at least 2.
func New[K comparable, V any](size int, idle time.Duration) *Map[K, V] {
	return &Map[K, V]{half: max(1, size/2), idle: idle}
}

// Get returns the value of k, which counts as a use.
func (m *Map[K, V]) Get(k K) (v V, ok bool) {
	m.mu.RLock()
	v, ok = m.young[k]
	m.mu.RUnlock()
	if ok {
		return v, true
	}
	m.mu.Lock()
	defer m.mu.Unlock()
	if v, ok = m.young[k]; !ok {
		if v, ok = m.old[k]; ok {
			m.put(k, v)
		}
	}
	return v, ok
}

// Put sets the value of k.
func (m *Map[K, V]) Put(k K, v V) {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.put(k, v)
}

// Len is how many values are kept.
func (m *Map[K, V]) Len() int {
	m.mu.RLock()
	defer m.mu.RUnlock()
	return len(m.young) + len(m.old)
}

func (m *Map[K, V]) put(k K, v V) {
	delete(m.old, k)
	if _, known := m.young[k]; !known && len(m.young) >= m.half {
		m.old, m.young = m.young, nil
	}
	if m.young == nil {
		m.young = map[K]V{}
	}
	m.young[k] = v
	if !m.aging {
		m.ageLater()
	}
}

// ageLater starts the timer. It does not keep the Map alive, which so needs no Close.
func (m *Map[K, V]) ageLater() {
	m.aging = true
	self := weak.Make(m)
	time.AfterFunc(m.idle, func() {
		if m := self.Value(); m != nil {
			m.age()
		}
	})
}

func (m *Map[K, V]) age() {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.old, m.young, m.aging = m.young, nil, false
	if m.old != nil {
		m.ageLater()
	}
}
