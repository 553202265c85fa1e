package stats

import (
	"crypto/rand"
	"slices"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/promauto"

	"example.com/belfry/dispatch/event"
)

// Defaults of Options and limits.
const (
	// DefaultMaxPairs is how many pairs of account and profile are counted.
	DefaultMaxPairs = 1_000_000
	// DefaultMaxBytes is the memory for the figures of all nodes.
	DefaultMaxBytes = 256 << 20
	// Window is how far the figures by the minute reach back.
	Window = time.Hour

	// runPrefix begins the ids of runs. Release 0.5 takes a run without it to lack hours and days.
	runPrefix = "m-"
)

// classes are the outcome classes of package webhook; anything else counts as
// the last one. The set is closed, so that a cell has a place for all.
var classes = [...]string{classOK, "temporary", "throttled", "gone", "auth", "blocked", "other"}

const classOK = "ok"

// Options of New.
type Options struct {
	MaxPairs   int                   // 0: DefaultMaxPairs; see evict
	MaxBytes   int                   // memory for the figures of all nodes; 0: DefaultMaxBytes
	Now        func() time.Time      // nil: time.Now
	Registerer prometheus.Registerer // nil: none
	// Agreed reports whether Now is the time that the nodes agree on. Until then nothing expires. If it is nil, Now is
	// trusted.
	Agreed func() bool
	// Created returns the config index at which a profile was created; if there is none, the
	// present index. Figures with a lower one are of a deleted profile. It may be nil.
	Created func(account, profileID string) uint64
	// FailingSince returns the first failure of a profile that is failing, or zero. The outbox decides that, because
	// it survives a killed node. If it is nil, none is failing.
	FailingSince func(account, profileID string) time.Time
}

// Recorder counts attempts and deliveries. It is safe for concurrent use.
type Recorder struct {
	// Matching is told of the events that this node accepts.
	Matching Matching

	opts     Options
	refusals refusals
	t        *table
	// The counts that are read are those of one run, or for "" of all but some.
	run string
	but []string
}

// New makes an empty Recorder.
func New(o Options) *Recorder {
	if o.MaxPairs <= 0 {
		o.MaxPairs = DefaultMaxPairs
	}
	if o.MaxBytes <= 0 {
		o.MaxBytes = DefaultMaxBytes
	}
	if o.Now == nil {
		o.Now = time.Now
	}
	t := newTable(o, runPrefix+rand.Text())
	metrics := promauto.With(o.Registerer)
	t.evicted = metrics.NewCounter(prometheus.CounterOpts{
		Name: "belfry_stats_evicted_total", Help: "Times that statistics of a profile or an account were dropped early because there were too many.",
	})
	t.size = metrics.NewGauge(prometheus.GaugeOpts{Name: "belfry_stats_bytes", Help: "Memory that statistics use."})
	return t.view(t.runs[ownRun].id, nil)
}

func (t *table) view(run string, but []string) *Recorder {
	return &Recorder{opts: t.opts, t: t, run: run, but: but, refusals: refusals{of: map[string]event.Refusal{}}}
}

func (r *Recorder) counts(run string) bool {
	return run == r.run || r.run == "" && !slices.Contains(r.but, run)
}

// RunID names the run of r. A run is the life of one Recorder.
func (r *Recorder) RunID() string { return r.run }

// Without returns a Recorder for reading the figures of all runs, r's too, but for those
// that have answered a question themselves.
//
// INV stats-counted-once: a run counts by its own answer or by its copy, never by both.
func (r *Recorder) Without(answered ...string) *Recorder { return r.t.view("", answered) }

// Accepted counts n events accepted for an account, with or without deliveries. The outbox counts their usage.
func (r *Recorder) Accepted(account string, n int) {
	if n > 0 {
		r.t.count(account, ofAccount, func(d *delta, _ micros) { d.figures[atBilled] += uint32(n) }) //nolint:gosec // events of one request are few
	}
}

// Attempt counts one request to a profile, or to a URL given with an event if
// profileID is empty.
func (r *Recorder) Attempt(account, profileID, class string, took time.Duration) {
	outcome, bucket := classIndex(class), bucketOf(took)
	r.t.count(account, profileID, func(d *delta, now micros) {
		d.figures[atOutcomes+outcome]++
		d.figures[atTook+bucket]++
		if class == classOK {
			d.marks.ok, d.marks.delivered = now, now
		} else {
			d.marks.failed = now
		}
	})
}

func classIndex(class string) int {
	if i := slices.Index(classes[:], class); i >= 0 {
		return i
	}
	return len(classes) - 1
}

var statusPlaces = map[event.Status]int{event.StatusDelivered: atDelivered, event.StatusRetrying: atRetried, event.StatusDead: atDead, event.StatusDropped: atDropped}

// Deliveries counts n deliveries that reached a status, with or without an attempt. It leaves the time of the last
// delivery to Attempt and Confirmed: a delivery is counted slightly after it ends, when a failure may already have
// followed.
func (r *Recorder) Deliveries(account, profileID string, status event.Status, n int) {
	if at, counts := statusPlaces[status]; counts && n > 0 {
		r.t.count(account, profileID, func(d *delta, _ micros) { d.figures[at] += uint32(n) }) //nolint:gosec // deliveries of one command are few
	}
}

// Confirmed notes that the receiver of a pull profile has confirmed deliveries.
func (r *Recorder) Confirmed(account, profileID string) {
	r.t.count(account, profileID, func(d *delta, now micros) { d.marks.delivered = now })
}
