package fairshare

import "sync"

// Bytes limits memory, such as that of the request bodies in flight. A key never holds more than is
// free: alone it gets half, with others an equal share, and a new key always finds some left.
type Bytes struct {
	all int64

	mu   sync.Mutex
	used int64
	keys map[string]int64
}

// NewBytes returns a budget of all bytes.
func NewBytes(all int64) *Bytes { return &Bytes{all: all, keys: map[string]int64{}} }

// Take reserves n bytes for key, and reports whether it could.
func (b *Bytes) Take(key string, n int64) bool {
	b.mu.Lock()
	defer b.mu.Unlock()
	if b.keys[key]+n > b.all-b.used-n {
		return false
	}
	b.used += n
	b.keys[key] += n
	return true
}

// Give returns n bytes that key has taken.
func (b *Bytes) Give(key string, n int64) {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.used -= n
	if b.keys[key] -= n; b.keys[key] == 0 {
		delete(b.keys, key)
	}
}
