package cluster

import (
	"sync"
	"time"

	"github.com/hashicorp/go-hclog"
	"github.com/hashicorp/raft"
)

const (
	// outageTold is how long a follower must not have answered before the leader
	// says so: a restart is shorter.
	outageTold = time.Second
	// outageStale is how long after its last attempt an outage is forgotten without a
	// message: this node no longer leads, and the new leader reports on it.
	outageStale = 10 * time.Second
)

// contacts logs which followers do not answer this leader: one line for each change,
// whatever the number of groups.
type contacts struct {
	log hclog.Logger

	mu  sync.Mutex
	out map[raft.ServerID]*outage
}

type outage struct {
	since, last time.Time // of the first and the last failed attempt
	told        bool
}

// failed records that a request of the leader got no answer.
func (c *contacts) failed(id raft.ServerID, why error) {
	now := time.Now()
	c.mu.Lock()
	defer c.mu.Unlock()
	o := c.out[id]
	if o == nil || now.Sub(o.last) > outageStale {
		if c.out == nil {
			c.out = map[raft.ServerID]*outage{}
		}
		o = &outage{since: now}
		c.out[id] = o
	}
	o.last = now
	if !o.told && now.Sub(o.since) >= outageTold {
		o.told = true
		c.log.Warn("a node is not responding to the leader", "node", nodeOf(id), "for", now.Sub(o.since).Round(time.Millisecond).String(), "error", why)
	}
}

// answered records that a request got an answer.
func (c *contacts) answered(id raft.ServerID) {
	now := time.Now()
	c.mu.Lock()
	defer c.mu.Unlock()
	o := c.out[id]
	if o == nil {
		return
	}
	delete(c.out, id)
	if o.told && now.Sub(o.last) <= outageStale {
		c.log.Info("a node is responding to the leader again", "node", nodeOf(id), "after", now.Sub(o.since).Round(time.Millisecond).String())
	}
}
