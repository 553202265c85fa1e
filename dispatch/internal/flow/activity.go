package flow

import (
	"sync"
	"time"

	"example.com/belfry/fsm/model"
)

// Activity has the requests in flight and the uncommitted outcomes of each partition, for which its handover
// waits. It is safe for concurrent use, so a busy or stopped scheduler delays no handover. The zero value is ready to use.
type Activity struct {
	mu         sync.Mutex
	partitions [model.Partitions]struct {
		requests, outcomes int
		started            time.Time // when the latest request began
	}
}

// Start counts a request of partition p until Finish.
func (c *Activity) Start(p int) {
	now := time.Now()
	c.mu.Lock()
	defer c.mu.Unlock()
	c.partitions[p].requests++
	c.partitions[p].started = now
}

// Finish stops counting a request of partition p. Call Outcomes for its results first.
func (c *Activity) Finish(p int) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.partitions[p].requests--
}

// Outcomes adds n, which may be negative, to the uncommitted outcomes of partition p.
func (c *Activity) Outcomes(p, n int) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.partitions[p].outcomes += n
}

// Open returns two bit sets of partitions. sending has those with requests in flight, unless the latest
// request has run for patience or longer. settling has those with uncommitted outcomes.
func (c *Activity) Open(patience time.Duration) (sending, settling uint64) {
	c.mu.Lock()
	defer c.mu.Unlock()
	for p := range c.partitions {
		x := &c.partitions[p]
		if x.requests > 0 && time.Since(x.started) < patience {
			sending |= 1 << p
		}
		if x.outcomes > 0 {
			settling |= 1 << p
		}
	}
	return sending, settling
}
