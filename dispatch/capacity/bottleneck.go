package capacity

import (
	"context"
	"errors"
	"fmt"
	"math/bits"
	"runtime"
	"runtime/metrics"
	"strings"
	"sync/atomic"
	"time"

	"github.com/hashicorp/go-hclog"
	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/promauto"

	"example.com/belfry/dispatch"
	"example.com/belfry/dispatch/webhook"
	"example.com/belfry/fsm/job"
)

const (
	sampleEvery = 250 * time.Millisecond
	samples     = 40
	// minUnsettled deliveries are under way on a node whose processors hold deliveries back.
	minUnsettled = 16
)

// WatchOptions of NewWatch. All but Registerer are required.
type WatchOptions struct {
	Sizes      Sizes
	Dispatcher func(context.Context) (dispatch.Pressure, error)
	Sender     func() webhook.Pressure
	// Intake reports whether events were rejected lately because the node did not keep up.
	Intake     func() bool
	Registerer prometheus.Registerer
	Logger     hclog.Logger
}

// sample is the state of the node at one moment.
type sample struct {
	dispatch.Pressure
	evicted, handshakes, crowded, intake bool
}

// limit is one thing that can hold a node back.
type limit struct {
	name, text string
	in         func(*sample) bool

	history uint64 // a bit for each of the last samples
	reached atomic.Bool
}

// Watch reports which limits a node has reached, in its health, log and metrics. It needs Run.
//
// It samples the limits, so that short peaks are ignored. A limit counts as reached once half of
// the samples of the last ten seconds show it, and until at most a quarter do. That is only a
// warning: a busy node stays ready, or its load would move to the others.
type Watch struct {
	o       WatchOptions
	limits  []*limit
	crowded func() bool // goroutines queue for the processors
	evicted uint64      // at the last sample
}

// NewWatch returns a Watch at which no limit is reached.
func NewWatch(o WatchOptions) *Watch {
	w := &Watch{o: o, limits: limitsOf(o.Sizes), crowded: runQueueLong}
	with := promauto.With(o.Registerer)
	for _, l := range w.limits {
		with.NewGaugeFunc(prometheus.GaugeOpts{
			Name: "belfry_limit_reached", Help: "1 while this limit holds the node back.", ConstLabels: prometheus.Labels{"limit": l.name},
		}, func() float64 {
			if l.reached.Load() {
				return 1
			}
			return 0
		})
	}
	size := func(name, help string, n int, by Source) {
		with.NewGauge(prometheus.GaugeOpts{
			Name: name, Help: help + ", by what set it: flag, memory, descriptors or maximum.", ConstLabels: prometheus.Labels{"set_by": string(by)},
		}).Set(float64(n))
	}
	size("belfry_dispatch_slots", "Limit of requests to webhooks in flight", o.Sizes.Slots, o.Sizes.SlotsBy)
	size("belfry_webhook_connections_limit", "Limit of open connections to webhooks", o.Sizes.Connections, o.Sizes.ConnectionsBy)
	return w
}

func limitsOf(s Sizes) []*limit {
	return []*limit{
		{
			name: "slots", in: func(s *sample) bool { return s.Slots },
			text: fmt.Sprintf("deliveries wait for a request slot. The limit is %d, %s", s.Slots, remedy(s.SlotsBy, s.MemoryOf)),
		},
		{
			name: "deliveries", in: func(s *sample) bool { return s.Deliveries },
			text: fmt.Sprintf("deliveries wait because at most %d can be in flight: lower maxBucketSize of slow webhooks, or add nodes", dispatch.DefaultMaxUnsettled),
		},
		{
			name: "bodies", in: func(s *sample) bool { return s.Bytes },
			text: fmt.Sprintf("deliveries wait because request bodies are limited to %d MiB: %s", s.BodyBytes>>20, s.MemoryOf.Remedy()),
		},
		{
			name: "commits", in: func(s *sample) bool { return s.Commits },
			text: "deliveries wait for earlier outcomes to be committed: check the disks and the network between the nodes",
		},
		{
			name: "processors", in: func(s *sample) bool { return s.crowded && s.Unsettled >= minUnsettled },
			text: "deliveries wait for the processors: add processors or nodes",
		},
		{
			name: "connections", in: func(s *sample) bool { return s.evicted },
			text: fmt.Sprintf("idle connections to webhooks are closed early to stay within %d, %s", s.Connections, remedy(s.ConnectionsBy, s.MemoryOf)),
		},
		{
			name: "handshakes", in: func(s *sample) bool { return s.handshakes },
			text: "new connections wait for their TLS handshake: add processors or nodes",
		},
		{
			name: "intake", in: func(s *sample) bool { return s.intake },
			text: "events are rejected with 429 because they arrive faster than they are delivered: add processors or nodes",
		},
	}
}

func remedy(by Source, memory MemoryLimit) string {
	switch by {
	case ByFlag:
		return "set by --delivery-slots: raise it or remove it"
	case ByMemory:
		return "set by the node's memory: " + memory.Remedy()
	case ByDescriptors:
		return "set by the open file limit: raise it with ulimit -n or systemd's LimitNOFILE="
	case ByMaximum:
	}
	return "the most that a node chooses: add nodes"
}

func runQueueLong() bool {
	runnable := []metrics.Sample{{Name: "/sched/goroutines/runnable:goroutines"}}
	metrics.Read(runnable)
	return runnable[0].Value.Uint64() > uint64(runtime.GOMAXPROCS(0)) //nolint:gosec // it is positive
}

// Run takes samples until ctx ends.
func (w *Watch) Run(ctx context.Context) error {
	for job.Sleep(ctx, sampleEvery) {
		s := sample{crowded: w.crowded(), intake: w.o.Intake()}
		sender := w.o.Sender()
		s.handshakes, s.evicted, w.evicted = sender.WaitingHandshakes > 0, sender.Evicted > w.evicted, sender.Evicted
		var err error
		if s.Pressure, err = w.o.Dispatcher(ctx); err == nil { // it fails when ctx ends
			w.add(&s)
		}
	}
	return nil
}

func (w *Watch) add(s *sample) {
	for _, l := range w.limits {
		l.history = l.history << 1 & (1<<samples - 1)
		if l.in(s) {
			l.history |= 1
		}
		switch n := bits.OnesCount64(l.history); {
		case n >= samples/2 && !l.reached.Swap(true):
			w.o.Logger.Warn(l.text, "limit", l.name)
		case n <= samples/4 && l.reached.Swap(false):
			w.o.Logger.Info("a limit no longer holds this node back", "limit", l.name)
		}
	}
}

// Check returns an error that names the limits that are reached, with their remedies.
func (w *Watch) Check(context.Context) error {
	var texts []string
	for _, l := range w.limits {
		if l.reached.Load() {
			texts = append(texts, l.text)
		}
	}
	if texts == nil {
		return nil
	}
	return errors.New(strings.Join(texts, "; "))
}
