package outbox

import (
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"example.com/belfry/fsm/model"
)

type metrics struct {
	flushSeconds prometheus.Histogram
	flushErrors  prometheus.Counter
	flushWrites  prometheus.Counter
}

func newMetrics(reg prometheus.Registerer, s *shared, now func() time.Time) *metrics {
	if now == nil {
		now = time.Now
	}
	gauge := func(name, help string, f func(Stats) float64) prometheus.Collector {
		return prometheus.NewGaugeFunc(prometheus.GaugeOpts{Name: "belfry_outbox_" + name, Help: help},
			func() float64 { return sum(s.list(), func(s *Store) float64 { return f(s.Stats()) }) })
	}
	m := &metrics{
		flushSeconds: prometheus.NewHistogram(prometheus.HistogramOpts{
			Name: "belfry_outbox_flush_seconds", Help: "Duration of a flush of the outbox to disk.",
			Buckets: []float64{.001, .005, .01, .05, .1, .5, 1, 5},
		}),
		flushErrors: prometheus.NewCounter(prometheus.CounterOpts{
			Name: "belfry_outbox_flush_errors_total", Help: "Flushes that failed and were retried.",
		}),
		flushWrites: prometheus.NewCounter(prometheus.CounterOpts{
			Name: "belfry_outbox_flush_writes_total", Help: "Puts and deletes written by flushes.",
		}),
	}
	all := []prometheus.Collector{
		m.flushSeconds, m.flushErrors, m.flushWrites,
		gauge("pending", "Pending deliveries in all event groups.", func(t Stats) float64 { return float64(t.Pending) }),
		gauge("dead_letters", "Dead letters.", func(t Stats) float64 { return float64(t.DeadLetters) }),
		gauge("dead_letter_bytes", "Size of the dead letters, as --dead-letter-bytes counts it.", func(t Stats) float64 { return float64(t.DeadBytes) }),
		gauge("receipts", "Event ids remembered for idempotency.", func(t Stats) float64 { return float64(t.Receipts) }),
		prometheus.NewGaugeFunc(prometheus.GaugeOpts{
			Name: "belfry_outbox_event_id_window_seconds", Help: "How long a repeated event id is currently recognised; shorter than configured while there are too many.",
		}, func() float64 { return s.IDWindow(now()).Now.Seconds() }),
		prometheus.NewGaugeFunc(prometheus.GaugeOpts{
			Name: "belfry_outbox_oldest_pending_seconds", Help: "How long the oldest pending delivery has been waiting, since it was accepted or replayed; 0 if none is pending.",
		}, func() float64 {
			longest := 0.
			for _, s := range s.list() {
				// A damaged file is reported where deliveries are read.
				if since, err := s.OldestPending(); err == nil && !since.IsZero() {
					longest = max(longest, now().Sub(since).Seconds())
				}
			}
			return longest
		}),
		prometheus.NewGaugeFunc(prometheus.GaugeOpts{
			Name: "belfry_event_groups", Help: "Event groups that this node has opened.",
		}, func() float64 { return float64(len(s.list())) }),
		groupPending{s, prometheus.NewDesc("belfry_event_group_pending", "Pending deliveries by event group.", []string{"group"}, nil)},
		gauge("memory_bytes", "Envelopes and payloads held in memory.", func(t Stats) float64 { return float64(t.MemoryBytes) }),
		prometheus.NewCounterFunc(prometheus.CounterOpts{
			Name: "belfry_outbox_dead_letters_forgotten_total", Help: "Dead letters removed at --dead-letter-age.", ConstLabels: prometheus.Labels{"reason": forgetNames[forgetAge]},
		}, func() float64 {
			return sum(s.list(), func(s *Store) float64 { return float64(s.forgotten(forgetAge)) })
		}),
	}
	if reg != nil {
		reg.MustRegister(all...)
	}
	return m
}

// groupPending has one series for each open group.
type groupPending struct {
	of   *shared
	desc *prometheus.Desc
}

// Describe implements prometheus.Collector.
func (c groupPending) Describe(to chan<- *prometheus.Desc) { to <- c.desc }

// Collect implements prometheus.Collector.
func (c groupPending) Collect(to chan<- prometheus.Metric) {
	for g, s := range c.of.list() {
		to <- prometheus.MustNewConstMetric(c.desc, prometheus.GaugeValue, float64(s.Pending()), model.EventGroupName(g))
	}
}

func (s *Store) forgotten(why forgetReason) uint64 {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.st.dead.forgot[why]
}
