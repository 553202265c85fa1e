// Package activity counts a node's requests in flight and uncommitted outcomes by partition.
// The handover of a partition waits for these [Counts].
package activity

import (
	"sync"
	"time"

	"example.com/belfry/fsm/model"
)

// Counts may be used by any goroutine, so a busy or stopped scheduler delays no handover.
// The zero value is ready to use.
type Counts struct {
	mu         sync.Mutex
	partitions [model.Partitions]struct {
		requests, outcomes int
		started            time.Time // the latest request
	}
}

// Start counts a request of partition p until Finish.
func (c *Counts) Start(p int) {
	now := time.Now()
	c.mu.Lock()
	defer c.mu.Unlock()
	c.partitions[p].requests++
	c.partitions[p].started = now
}

// Finish ends a request. Its outcomes must be counted first.
func (c *Counts) Finish(p int) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.partitions[p].requests--
}

// Outcomes adds n, which may be negative, to the outcomes that are not committed.
func (c *Counts) Outcomes(p, n int) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.partitions[p].outcomes += n
}

// Open returns a bit for each partition with requests, unless all began patience ago or
// earlier, and one for each with outcomes.
func (c *Counts) Open(patience time.Duration) (sending, settling uint64) {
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
