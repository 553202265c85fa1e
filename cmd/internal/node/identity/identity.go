// Package identity knows which cluster a node belongs to, and holds back what a drill must not do.
//
// The mark of a drill is part of the replicated configuration, so a node that joins learns of it
// only with its first snapshot. INV node-drill-sends-nothing: a node delivers, archives and backs
// up only once it knows that its cluster is no drill.
package identity

import (
	"context"
	"errors"
	"sync/atomic"
	"time"

	"github.com/hashicorp/go-hclog"
	"github.com/prometheus/client_golang/prometheus"

	"example.com/belfry/cluster"
	"example.com/belfry/dispatch"
	"example.com/belfry/fsm"
	"example.com/belfry/fsm/job"
)

// pollInterval is how often a new node checks whether it has received the cluster's identity.
const pollInterval = 100 * time.Millisecond

var errDrill = errors.New("this cluster is a drill: it sends nothing to webhooks, token endpoints, the archive or the backup store")

// Cluster provides the identity of the cluster that a node belongs to.
type Cluster struct {
	// Read reads the identity from the node's state.
	Read   func() (fsm.Identity, error)
	Logger hclog.Logger

	known atomic.Pointer[fsm.Identity]
}

// Identity returns the cluster's identity, which is zero until the node has the cluster's state.
func (c *Cluster) Identity() cluster.Identity {
	if id := c.known.Load(); id != nil {
		return cluster.Identity(*id)
	}
	id, err := c.Read()
	if err != nil || id.ID == "" { // with an error, the node is stopping
		return cluster.Identity{}
	}
	if c.known.CompareAndSwap(nil, &id) && id.Drill {
		c.Logger.Warn(errDrill.Error(), "restored", id.RestoredAt.Format(time.RFC3339))
	}
	return cluster.Identity(id)
}

// Drill reports whether the cluster is known to be a drill. A state that has a webhook also has the identity.
func (c *Cluster) Drill() bool { return c.Identity().Drill }

// Check returns an error, which is a health warning, if the cluster is a drill.
func (c *Cluster) Check(context.Context) error {
	if c.Drill() {
		return errDrill
	}
	return nil
}

// UnlessDrill wraps part so that it runs only once the cluster is known not to be a drill.
func (c *Cluster) UnlessDrill(part func(context.Context) error) func(context.Context) error {
	return func(ctx context.Context) error {
		for c.Identity().ID == "" {
			if !job.Sleep(ctx, pollInterval) {
				return nil
			}
		}
		if !c.Drill() {
			return part(ctx)
		}
		<-ctx.Done()
		return nil
	}
}

// MetricsUnlessDrill returns the registerer for a part that UnlessDrill wraps. In a drill, the part's metrics are
// missing from reg, because they would raise alerts.
func (c *Cluster) MetricsUnlessDrill(reg prometheus.Registerer) prometheus.Registerer {
	part := prometheus.NewRegistry()
	reg.MustRegister(prometheus.CollectorFunc(func(to chan<- prometheus.Metric) {
		if !c.Drill() {
			part.Collect(to)
		}
	}))
	return part
}

// Lease wraps a node's lease so that it is never valid in a drill. Deliveries then stay pending and use up no
// attempts.
type Lease struct {
	Next    dispatch.Lease
	Cluster *Cluster
}

// Lease implements dispatch.Lease.
func (l Lease) Lease() (valid bool, until time.Time) {
	if id := l.Cluster.Identity(); id.ID == "" || id.Drill {
		return false, time.Time{}
	}
	return l.Next.Lease()
}
