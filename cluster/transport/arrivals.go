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

// Receiving returns for how long the oldest incomplete call of a node has been arriving,
// among those whose method has the prefix. It returns 0 if there is none.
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
