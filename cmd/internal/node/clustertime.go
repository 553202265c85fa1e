package node

import (
	"sync/atomic"
	"time"

	"example.com/belfry/cluster"
)

// clusterTime provides the cluster's time to the parts that start before the cluster is open.
type clusterTime struct{ cluster atomic.Pointer[cluster.Node] }

// Now returns the cluster's time, or the machine's time until the cluster is open.
func (t *clusterTime) Now() time.Time {
	if c := t.cluster.Load(); c != nil {
		return c.Now()
	}
	return time.Now()
}

// Agreed reports whether the clock has been compared with those of the other nodes.
func (t *clusterTime) Agreed() (known bool) {
	if c := t.cluster.Load(); c != nil {
		_, known = c.ClockAhead()
	}
	return known
}
