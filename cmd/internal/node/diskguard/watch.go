package diskguard

import (
	"fmt"
	"sync"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"example.com/belfry/config"
	"example.com/belfry/dispatch/boltfile"
	"example.com/belfry/fsm/model"
)

const (
	// diskInterval is how long the result of a check is cached, and nearInterval while
	// less than nearShare times the reserve is free: producers write fast.
	diskInterval = time.Second
	nearInterval = 50 * time.Millisecond
	nearShare    = 4
	// minInodes are kept free for new files: segments of a log, snapshots.
	minInodes = 100
	// resumeShare of the reserve must be free beyond it before a node that
	// refused events takes them again, so that it does not flap.
	resumeShare = 32
	// diskRetryAfter is what a client is told to wait, in seconds.
	diskRetryAfter = 30
)

// Watch decides whether there is space for more events.
type Watch struct {
	dir     Dir
	outbox  func() (boltfile.Usage, error)
	now     func() time.Time
	refused prometheus.Counter

	mu   sync.Mutex
	at   time.Time
	last volume
	err  error
}

// NewWatch returns a Watch of dir and registers its metrics. Free pages of the
// outbox count as space for events.
func NewWatch(dir Dir, outbox func() (boltfile.Usage, error), reg prometheus.Registerer) *Watch {
	w := &Watch{dir: dir, outbox: outbox, now: time.Now}
	w.refused = prometheus.NewCounter(prometheus.CounterOpts{
		Name: "belfry_disk_refused_total", Help: "Requests with events rejected because this node's disk was nearly full.",
	})
	reg.MustRegister(
		w.refused,
		prometheus.NewGaugeFunc(prometheus.GaugeOpts{
			Name: "belfry_disk_free_bytes", Help: "Free space in the file system of the data directory.",
		}, func() float64 { return float64(w.volume().free) }),
		prometheus.NewGaugeFunc(prometheus.GaugeOpts{
			Name: "belfry_disk_reserve_bytes", Help: "Free space below which this node accepts no events (--min-free-disk).",
		}, func() float64 { return float64(w.dir.Reserve) }),
	)
	return w
}

// Admit is called before events are accepted. It is Check, and counts rejections.
func (w *Watch) Admit() error {
	err := w.Check()
	if err != nil {
		w.refused.Inc()
	}
	return err
}

// Check returns nil while the reserve is free, else CodeUnavailable.
func (w *Watch) Check() error {
	w.mu.Lock()
	defer w.mu.Unlock()
	if t := w.now(); w.at.IsZero() || t.Sub(w.at) >= w.dir.interval(w.last.free) {
		w.at = t
		w.refresh()
	}
	return w.err
}

// refresh checks the file system. One that cannot be queried counts as having
// space: a write will show it. It logs when events are refused and when they are accepted again.
func (w *Watch) refresh() {
	before := w.err
	w.err = nil
	v, err := w.dir.stat()
	if err == nil {
		w.last = v
		if why := w.lacks(v, before != nil); why != "" {
			e := model.Errorf(model.CodeUnavailable, "%s, so the node rejects new events", why)
			e.RetryAfter = diskRetryAfter
			w.err = e
		}
	}
	switch {
	case before == nil && w.err != nil:
		w.dir.Logger.Warn("this node rejects new events until its disk has free space; pending events are still delivered", "reason", w.err, "dataDir", w.dir.Path)
	case before != nil && w.err == nil:
		w.dir.Logger.Info("the disk has free space again: this node accepts events", "free", config.Bytes(v.free), "dataDir", w.dir.Path)
	}
}

// lacks returns what a volume has too little of, or "".
func (w *Watch) lacks(v volume, refusing bool) string {
	free, need := v.free, int64(w.dir.Reserve)
	if u, err := w.outbox(); err == nil {
		// The event log and the history need new space, however many free pages the
		// outbox has. So those may make up half of the reserve at most.
		free += min(u.Spare, v.free)
	}
	if refusing {
		need += need / resumeShare
	}
	switch {
	case v.readOnly:
		return "the file system of this node's --data-dir is read-only"
	case v.inodes > 0 && v.freeInodes < minInodes:
		return fmt.Sprintf("the file system of this node's --data-dir has room for only %d more files (inodes)", v.freeInodes)
	case free < need:
		return fmt.Sprintf("the disk of this node is nearly full (%s free, --min-free-disk is %s)", config.Bytes(free/(1<<20)*(1<<20)), w.dir.Reserve)
	}
	return ""
}

// volume returns the last known state of the file system.
func (w *Watch) volume() volume {
	_ = w.Check()
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.last
}

// interval is how long to wait between two checks when free bytes are left.
func (d Dir) interval(free int64) time.Duration {
	if free < nearShare*int64(d.Reserve) {
		return nearInterval
	}
	return diskInterval
}
