// Package archive copies finished records from the history of a node to a folder or a bucket,
// as compressed JSON lines by day, at least once.
//
// [New] returns the [Archive]. It only reads the history, so a sink that is down delays nothing
// else. See DESIGN.md.
package archive

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"sync"
	"sync/atomic"
	"time"

	"github.com/hashicorp/go-hclog"
	"github.com/prometheus/client_golang/prometheus"

	"example.com/belfry/dispatch/event"
	"example.com/belfry/dispatch/history"
	"example.com/belfry/dispatch/peercall"
	"example.com/belfry/fsm/job"
)

const (
	// lookInterval is how often a node looks at its segments and asks the others about them.
	lookInterval = 5 * time.Second
	// writeInterval is the least time between two files of an open segment.
	writeInterval = 55 * time.Second
	// retryInterval is the pause after a failure.
	retryInterval = 15 * time.Second
	// takeOver is how long a member may be silent before others archive its records.
	takeOver = 5 * time.Minute
	// late is the lag from which Check complains, and missedFor how long it tells of a loss.
	late, missedFor = 10 * time.Minute, time.Hour
	// finishTimeout bounds the last files at a stop.
	finishTimeout = 5 * time.Second
)

// The kinds of records, which are also the top folders of the archive.
const (
	kindDeliveries = "deliveries"
	kindUnmatched  = "unmatched"
)

// Log is what the archive needs of a history.Log.
type Log interface {
	Flush() error
	Segments() []history.Segment
	Read(id uint64, after time.Time, yield func(*history.Stored) bool) error
	LookupAt(account, eventID string, acceptedAt time.Time) (event.Record, bool, error)
	Gaps(account string) []event.Gap
}

// Sink stores files. Put returns when the file is durable or ctx has ended. It returns [io/fs.ErrPermission] for a
// refusal that may be due to the file's name.
type Sink interface {
	Put(ctx context.Context, name string, body []byte) error
}

// Options says what an Archive is made of. All but Payloads, StopWithin and Now are required.
type Options struct {
	NodeID string
	// Path is the file in which the node notes how far it has come.
	Path                string
	Attempts, Unmatched Log
	// KeepsNoUnmatched reports that the node is set to discard unmatched events, so their gaps are no loss.
	KeepsNoUnmatched bool
	Sink             Sink
	// Payloads adds what an erasure removes: payloads, answers and searchable members.
	Payloads bool
	// StopWithin shortens the time for writing the last files when the node stops.
	StopWithin time.Duration
	// Now is the cluster's time; nil: time.Now.
	Now func() time.Time
	// Ready returns nil when the node knows of all erasures. It is asked only with Payloads.
	Ready      func(context.Context) error
	Caller     peercall.Caller
	Peers      func() []string
	Logger     hclog.Logger
	Registerer prometheus.Registerer
}

// Archive is the archive's part on one node.
type Archive struct {
	o        Options
	logs     map[string]Log // by kind
	progress *progress

	records  *prometheus.CounterVec
	failures prometheus.Counter

	failing  atomic.Bool // the last round failed
	warnedAt time.Time
}

// New returns an Archive that goes on where the node left off.
func New(o Options) *Archive {
	if !o.Payloads {
		o.Ready = func(context.Context) error { return nil }
	}
	a := &Archive{o: o, logs: map[string]Log{kindDeliveries: o.Attempts, kindUnmatched: o.Unmatched}}
	a.progress = openProgress(&a.o, a.logs)
	a.records = prometheus.NewCounterVec(prometheus.CounterOpts{Name: "belfry_archive_records_total", Help: "Lines that this node has written to the history archive."}, []string{"kind"})
	for kind := range a.logs {
		a.records.WithLabelValues(kind)
	}
	a.failures = prometheus.NewCounter(prometheus.CounterOpts{Name: "belfry_archive_failures_total", Help: "Failed attempts to write to the history archive."})
	o.Registerer.MustRegister(a.records, a.failures, a.progress.missed, prometheus.NewGaugeFunc(
		prometheus.GaugeOpts{Name: "belfry_archive_lag_seconds", Help: "How long the oldest record that this node has to archive has been waiting."},
		func() float64 { lag, _ := a.progress.state(); return lag.Seconds() },
	))
	return a
}

// Handlers returns what answers the other nodes, by method.
func (a *Archive) Handlers() map[string]peercall.Handler {
	return map[string]peercall.Handler{methodMarks: peercall.Answer(a.progress.serve), methodAttempts: peercall.Answer(a.serveAttempts)}
}

// Run archives until ctx ends, and then what is left, for at most finishTimeout.
func (a *Archive) Run(ctx context.Context) error {
	// Looking goes on while a write hangs, so that losses are noticed.
	looked := make(chan struct{}, 1)
	var wg sync.WaitGroup
	wg.Go(func() {
		for ok := true; ok; ok = job.Sleep(ctx, lookInterval) {
			a.progress.look(ctx)
			job.Offer(looked, struct{}{})
		}
	})
	for next := time.Now(); ctx.Err() == nil; {
		select {
		case <-looked:
			next = a.step(ctx, next)
		case <-ctx.Done():
		}
	}
	wg.Wait()
	a.finish(context.WithoutCancel(ctx))
	return nil
}

// step runs a round and returns when the next is due. Sealed segments wait only after a failure,
// because a small history removes them within a minute.
func (a *Archive) step(ctx context.Context, next time.Time) time.Time {
	begin, failing := time.Now(), a.failing.Load()
	early := begin.Before(next)
	if early && failing {
		return next
	}
	files, err := a.round(ctx, early)
	switch {
	case ctx.Err() != nil, errors.Is(err, errNotReady): // the lag tells if that lasts
	case err != nil:
		a.failures.Inc()
		if !failing || time.Since(a.warnedAt) >= late {
			a.warnedAt = time.Now()
			a.o.Logger.Warn("cannot write to the history archive, will retry; deliveries are not affected", "error", err)
		}
		a.failing.Store(true)
		return time.Now().Add(retryInterval)
	case failing:
		a.failing.Store(false)
		if files > 0 {
			a.o.Logger.Info("the history archive works again")
		}
	case files > 0 && !early:
		return begin.Add(writeInterval)
	}
	return next
}

// finish archives the last records and tells the holders of copies, who would else repeat them.
func (a *Archive) finish(ctx context.Context) {
	writing, cancel := context.WithTimeout(ctx, min(cmp.Or(a.o.StopWithin, finishTimeout), finishTimeout))
	defer cancel()
	for _, log := range a.logs {
		_ = log.Flush() // the log reports its own errors, and what it has written is archived
	}
	a.progress.observe()
	if _, err := a.round(writing, false); err != nil {
		a.o.Logger.Warn("cannot archive all history before the stop; the rest follows at the next start, or from the node that has the copy", "error", err)
	}
	a.progress.save()
	a.progress.exchange(ctx, true)
}

// Check is the archive's line in the health of the node. Anybody can read that, so it names no address.
func (a *Archive) Check(context.Context) error {
	lag, missedAt := a.progress.state()
	lag = lag.Round(time.Second)
	switch {
	case a.failing.Load():
		return fmt.Errorf("cannot write, and records have been waiting for %s; the log says why", lag)
	case lag >= late:
		return fmt.Errorf("records have been waiting for %s", lag)
	case a.o.Now().Sub(missedAt) < missedFor:
		return fmt.Errorf("records were removed from the history before they were archived, last at %s; the log has their times", missedAt.UTC().Format(time.RFC3339))
	}
	return nil
}
