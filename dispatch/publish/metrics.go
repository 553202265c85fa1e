package publish

import (
	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/promauto"

	"example.com/belfry/dispatch/event"
	"example.com/belfry/fsm/model"
)

// The outcomes of published events.
const (
	outcomeAccepted  = "accepted"  // with deliveries
	outcomeUnmatched = "unmatched" // accepted without deliveries
	outcomeDuplicate = "duplicate"
	outcomeConflict  = "conflict" // in a request with a conflicting id
	outcomeRejected  = "rejected" // invalid, so that it is never accepted
	outcomeRefused   = "refused"  // in a request refused for another reason
	outcomeUnknown   = "unknown"
)

// metrics are the publisher's figures. All label sets are closed.
type metrics struct {
	events     *prometheus.CounterVec
	deliveries prometheus.Counter
	overflowed prometheus.Counter
	kept       prometheus.Counter
	queued     prometheus.Gauge
	group      prometheus.Histogram
	seconds    prometheus.Histogram

	filterErrors prometheus.Counter
}

func newMetrics(reg prometheus.Registerer) *metrics {
	with := promauto.With(reg)
	m := &metrics{
		events: with.NewCounterVec(prometheus.CounterOpts{
			Name: "belfry_publish_events_total", Help: "Published events by outcome.",
		}, []string{"outcome"}),
		deliveries: with.NewCounter(prometheus.CounterOpts{
			Name: "belfry_publish_deliveries_total", Help: "Deliveries of accepted events.",
		}),
		overflowed: with.NewCounter(prometheus.CounterOpts{
			Name: "belfry_publish_overflowed_total", Help: "Deliveries of accepted events that became dead letters at once because the backlog of their destination was full.",
		}),
		kept: with.NewCounter(prometheus.CounterOpts{
			Name: "belfry_publish_kept_total", Help: "Deliveries of accepted events that became dead letters at once because belfry had disabled their profile.",
		}),
		filterErrors: with.NewCounter(prometheus.CounterOpts{
			Name: "belfry_publish_filter_errors_total", Help: "Times that the filter of a subscription could not be evaluated, so that the event was not sent for it.",
		}),
		queued: with.NewGauge(prometheus.GaugeOpts{
			Name: "belfry_publish_queued_events", Help: "Events admitted but not answered yet.",
		}),
		group: with.NewHistogram(prometheus.HistogramOpts{
			Name: "belfry_publish_group_events", Help: "Events per log entry.",
			Buckets: []float64{1, 2, 4, 8, 16, 32, 64, 128, 256, 512, 1024},
		}),
		seconds: with.NewHistogram(prometheus.HistogramOpts{
			Name: "belfry_publish_seconds", Help: "Duration of publishing, from matching until the quorum has acknowledged the events.",
			Buckets: []float64{.0005, .001, .002, .005, .01, .02, .05, .1, .25, .5, 1, 2.5, 5, 10},
		}),
	}
	for _, o := range []string{
		outcomeAccepted, outcomeUnmatched, outcomeDuplicate, outcomeConflict, outcomeRejected, outcomeRefused, outcomeUnknown,
	} {
		m.events.WithLabelValues(o)
	}
	return m
}

// count records the outcome of a request of n events.
func (m *metrics) count(n int, receipts []event.Receipt, deliveries int, err error) {
	switch model.CodeOf(err) { //nolint:exhaustive // everything else is an error
	case "":
		by := map[string]int{}
		for i := range receipts {
			by[outcomeOf(&receipts[i])]++
		}
		for o, k := range by {
			m.events.WithLabelValues(o).Add(float64(k))
		}
		m.deliveries.Add(float64(deliveries))
	case model.CodeConflict:
		m.events.WithLabelValues(outcomeConflict).Add(float64(n))
	case model.CodeUnknownOutcome:
		m.events.WithLabelValues(outcomeUnknown).Add(float64(n))
	default:
		m.events.WithLabelValues(outcomeRefused).Add(float64(n))
	}
}

func outcomeOf(r *event.Receipt) string {
	switch {
	case r.Conflict:
		return outcomeConflict
	case r.Status == event.Duplicate:
		return outcomeDuplicate
	case r.Deliveries == 0:
		return outcomeUnmatched
	}
	return outcomeAccepted
}
