package dispatch

import (
	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/promauto"

	"example.com/belfry/dispatch/event"
	"example.com/belfry/dispatch/webhook"
)

// Metrics are the dispatcher's metrics. All label sets are closed.
type Metrics struct {
	attempts     *prometheus.CounterVec
	seconds      prometheus.Histogram
	deliveries   *prometheus.CounterVec
	inFlight     prometheus.Gauge
	unsettled    prometheus.Gauge
	lanes        prometheus.Gauge
	partitions   prometheus.Gauge
	breakers     prometheus.Gauge
	settleBatch  prometheus.Histogram
	settleErrors prometheus.Counter
	fenced       prometheus.Counter
}

var classes = []webhook.Class{
	webhook.ClassOK, webhook.ClassTemporary, webhook.ClassThrottled, webhook.ClassGone, webhook.ClassAuth, webhook.ClassBlocked,
}

// NewMetrics creates the dispatcher's metrics and registers them; reg may be
// nil.
func NewMetrics(reg prometheus.Registerer) *Metrics {
	with := promauto.With(reg)
	gauge := func(name, help string) prometheus.Gauge {
		return with.NewGauge(prometheus.GaugeOpts{Name: "belfry_dispatch_" + name, Help: help})
	}
	counter := func(name, help string) prometheus.Counter {
		return with.NewCounter(prometheus.CounterOpts{Name: "belfry_dispatch_" + name, Help: help})
	}
	m := &Metrics{
		attempts: with.NewCounterVec(prometheus.CounterOpts{
			Name: "belfry_dispatch_attempts_total", Help: "Requests to webhooks by outcome.",
		}, []string{"outcome"}),
		seconds: with.NewHistogram(prometheus.HistogramOpts{
			Name: "belfry_dispatch_attempt_seconds", Help: "Duration of a request to a webhook.",
			Buckets: []float64{.005, .01, .025, .05, .1, .25, .5, 1, 2.5, 5, 10, 30},
		}),
		deliveries: with.NewCounterVec(prometheus.CounterOpts{
			Name: "belfry_dispatch_deliveries_total", Help: "Delivery outcomes by resulting status.",
		}, []string{"status"}),
		inFlight:   gauge("in_flight", "Requests to webhooks in flight."),
		unsettled:  gauge("unsettled", "Deliveries in flight or with an outcome that is not committed yet."),
		lanes:      gauge("lanes", "Destinations that this node is delivering to."),
		partitions: gauge("partitions", "Partitions that this node has claimed."),
		breakers:   gauge("breakers_open", "Destinations with an open circuit breaker, which get one probe at a time."),
		settleBatch: with.NewHistogram(prometheus.HistogramOpts{
			Name: "belfry_dispatch_settle_batch_size", Help: "Delivery outcomes committed per command.",
			Buckets: []float64{1, 2, 4, 8, 16, 32, 64, 128, 256, 512},
		}),
		settleErrors: counter("settle_errors_total", "Commits of delivery outcomes that failed and were retried."),
		fenced:       counter("settlements_fenced_total", "Delivery outcomes rejected because the partition has a new owner."),
	}
	for _, c := range classes {
		m.attempts.WithLabelValues(string(c))
	}
	for _, s := range []event.Status{event.StatusRetrying, event.StatusDelivered, event.StatusDead, event.StatusDropped} {
		m.deliveries.WithLabelValues(string(s))
	}
	return m
}
