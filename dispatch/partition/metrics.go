package partition

import (
	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/promauto"
)

// Metrics are the duty's metrics; they count on the leader only.
type Metrics struct {
	moves    prometheus.Counter
	failures prometheus.Counter
}

// NewMetrics creates the metrics and registers them; reg may be nil.
func NewMetrics(reg prometheus.Registerer) *Metrics {
	with := promauto.With(reg)
	return &Metrics{
		moves: with.NewCounter(prometheus.CounterOpts{
			Name: "belfry_partition_moves_total", Help: "Partitions that this node, as leader, moved to another owner.",
		}),
		failures: with.NewCounter(prometheus.CounterOpts{
			Name: "belfry_partition_failures_total", Help: "Partition table updates that failed or whose outcome is unknown.",
		}),
	}
}
