package transport

import (
	"strings"
	"time"
)

// arrival is a call whose body is being read.
type arrival struct {
	from, method string
	began        time.Time
}

// arriving records that the body of a call is being read, until arrived is called.
func (t *Transport) arriving(from, method string) (arrived func()) {
	a := &arrival{from, method, time.Now()}
	t.mu.Lock()
	defer t.mu.Unlock()
	t.arrivals[a] = struct{}{}
	return func() {
		t.mu.Lock()
		defer t.mu.Unlock()
		delete(t.arrivals, a)
	}
}

// Receiving returns for how long this node has been reading the oldest incomplete call from a node,
// among the calls whose method has the prefix. It returns 0 if there is none.
func (t *Transport) Receiving(nodeID, methodPrefix string) time.Duration {
	t.mu.Lock()
	defer t.mu.Unlock()
	var longest time.Duration
	for a := range t.arrivals {
		if a.from == nodeID && strings.HasPrefix(a.method, methodPrefix) {
			longest = max(longest, time.Since(a.began))
		}
	}
	return longest
}
