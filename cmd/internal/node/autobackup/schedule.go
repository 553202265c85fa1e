// Package autobackup takes the scheduled backups of a cluster. [Schedule] decides when and on
// which node, and [Job] takes one. See DESIGN.md.
package autobackup

import (
	"context"
	"encoding/json"
	"fmt"
	"os"
	"sync"
	"time"

	"github.com/hashicorp/go-hclog"
	"github.com/prometheus/client_golang/prometheus"

	"example.com/belfry/api/client"
	"example.com/belfry/dispatch/peercall"
	"example.com/belfry/fsm/datafile"
	"example.com/belfry/fsm/job"
)

const (
	methodStatus = "backup.status"
	// duePause is the time between two exchanges with the other nodes while a backup is due, and idlePause the time
	// otherwise.
	duePause, idlePause = time.Second, time.Minute
	// A node backs off for firstBackoff after a failure, and twice as long after each further one, up to maxBackoff.
	firstBackoff, maxBackoff = 10 * time.Second, 15 * time.Minute
	// maxDuration bounds one backup with its check and upload.
	maxDuration = time.Hour
	// maxAhead is how far in the future a backup may be, unless the interval is shorter. A later
	// one was dated by a wrong clock, and would stop both the schedule and the alert.
	maxAhead = 10 * time.Minute
)

// Options configures a Schedule.
type Options struct {
	NodeID string
	// Path is the file in which the last good backup is remembered.
	Path string
	// To and Events are the current backup settings. Backups that were made with other settings do not count.
	To     string
	Events bool
	// Interval is the length of the periods, each of which gets one backup.
	Interval time.Duration
	// Now is the cluster's time; nil: time.Now.
	Now func() time.Time
	// Crashed reports that the node died during a backup. It then backs off first, in case the backup was the cause.
	Crashed bool
	// Ready returns nil while this node can take a backup.
	Ready func(context.Context) error
	// Take writes, verifies and stores a backup, and returns where it is.
	Take   func(context.Context) (string, error)
	Caller peercall.Caller
	// Peers returns the ids of the other members.
	Peers      func() []string
	Logger     hclog.Logger
	Registerer prometheus.Registerer
}

// status is the state of a node's schedule. Nodes exchange it, and store it in the file at Options.Path.
type status struct {
	To     string `json:"to"`
	Events bool   `json:"events"`
	// Last is when the last good backup began.
	Last time.Time `json:"last"`

	NodeID  string `json:"nodeId,omitempty"`
	Willing bool   `json:"willing,omitempty"`
	Busy    bool   `json:"busy,omitempty"`
}

// Schedule runs on each node, and agrees with the other nodes on which of them takes the backup of each period.
type Schedule struct {
	o        Options
	started  time.Time
	failures prometheus.Counter

	mu           sync.Mutex
	last         time.Time
	busy         bool
	failure      error // of this node's last try, unless a backup has succeeded since
	backoff      time.Duration
	backoffUntil time.Time
}

// New returns the Schedule of a node.
func New(o Options) *Schedule {
	if o.Now == nil {
		o.Now = time.Now
	}
	s := &Schedule{o: o, started: time.Now(), failures: prometheus.NewCounter(prometheus.CounterOpts{
		Name: "belfry_backup_failures_total", Help: "Scheduled backups that failed on this node.",
	})}
	if o.Crashed {
		s.backoffUntil = time.Now().Add(min(maxBackoff, o.Interval))
	}
	var stored status // without the file, the other nodes know, or one more backup is taken
	if b, err := os.ReadFile(o.Path); err == nil && json.Unmarshal(b, &stored) == nil && s.sameSettings(stored) {
		s.last = stored.Last
	}
	o.Registerer.MustRegister(s.failures, prometheus.NewGaugeFunc(prometheus.GaugeOpts{
		Name: "belfry_backup_interval_seconds", Help: "Time between scheduled backups.",
	}, o.Interval.Seconds), prometheus.NewGaugeFunc(prometheus.GaugeOpts{
		Name: "belfry_backup_last_success_timestamp_seconds", Help: "When the cluster's last scheduled backup that was verified and stored began; 0 if there is none.",
	}, func() float64 { return float64(max(0, s.lastGood().Unix())) }))
	return s
}

// Handlers serve the calls of other nodes, by method.
func (s *Schedule) Handlers() map[string]peercall.Handler {
	return map[string]peercall.Handler{methodStatus: peercall.Answer(func(ctx context.Context, theirs status) (status, error) {
		s.learn(theirs)
		return s.status(ctx), nil
	})}
}

// Run takes this node's backups until ctx ends.
func (s *Schedule) Run(ctx context.Context) error {
	for {
		if first := s.compare(ctx); first && s.untilDue() <= 0 {
			s.take(ctx)
			s.compare(ctx)
		}
		pause := min(s.untilDue(), idlePause)
		if pause <= 0 {
			pause = duePause
		}
		if !job.Sleep(ctx, pause) {
			return nil
		}
	}
}

// Health returns what this node knows of the cluster's backups.
func (s *Schedule) Health() client.BackupHealth {
	last, late := s.lastGood(), -s.untilDue()
	if last.IsZero() {
		late = time.Since(s.started)
	}
	return client.BackupHealth{IntervalSeconds: s.o.Interval.Seconds(), LastAt: last, Overdue: late > maxDuration}
}

// Check returns an error, which is a health warning, if this node's last backup failed and no node has taken one
// since.
func (s *Schedule) Check(context.Context) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.failure == nil {
		return nil
	}
	return fmt.Errorf("the scheduled backup failed: %w", s.failure)
}

// compare exchanges statuses with the other nodes, and reports whether this node is the one to take the next
// backup.
func (s *Schedule) compare(ctx context.Context) (first bool) {
	ctx, cancel := context.WithTimeout(ctx, peercall.Timeout)
	defer cancel()
	own := s.status(ctx)
	first = own.Willing
	peercall.Gather(ctx, s.o.Caller, s.o.Peers(), methodStatus, own, func(theirs status) {
		s.learn(theirs)
		if s.sameSettings(theirs) && (theirs.Busy || theirs.Willing && theirs.NodeID < own.NodeID) {
			first = false
		}
	})
	return first
}

func (s *Schedule) take(ctx context.Context) {
	s.mu.Lock()
	s.busy = true
	s.mu.Unlock()
	began := s.o.Now().UTC()
	limited, cancel := context.WithTimeoutCause(ctx, maxDuration, fmt.Errorf("it took more than %s", maxDuration))
	defer cancel()
	where, err := s.o.Take(limited)
	if err == nil {
		s.learn(status{To: s.o.To, Events: s.o.Events, Last: began})
		s.o.Logger.Info("a scheduled backup was verified and stored", "backup", where, "took", s.o.Now().Sub(began).Round(time.Millisecond).String())
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	s.busy = false
	if err != nil && ctx.Err() == nil {
		s.failure, s.backoff = err, min(max(2*s.backoff, firstBackoff), maxBackoff)
		s.backoffUntil = time.Now().Add(s.backoff)
		s.failures.Inc()
		s.o.Logger.Error("a scheduled backup failed", "error", err, "retryIn", s.backoff.String())
	}
}

func (s *Schedule) status(ctx context.Context) status {
	ready := s.o.Ready(ctx) == nil
	s.mu.Lock()
	defer s.mu.Unlock()
	return status{To: s.o.To, Events: s.o.Events, Last: s.last, NodeID: s.o.NodeID, Willing: ready && !time.Now().Before(s.backoffUntil), Busy: s.busy}
}

// learn stores the time of the last backup in from, if it is newer than the known one.
//
// INV autobackup-good-only: last moves only to a backup that some node has verified and stored.
func (s *Schedule) learn(from status) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if !s.sameSettings(from) || !s.plausible(from.Last).After(s.plausible(s.last)) {
		return
	}
	s.last, s.failure, s.backoff = from.Last, nil, 0
	b, err := json.Marshal(status{To: s.o.To, Events: s.o.Events, Last: s.last})
	if err == nil {
		err = datafile.Write(s.o.Path, b)
	}
	if err != nil {
		s.o.Logger.Warn("cannot note the time of the last backup, so a restart may take one more", "error", err)
	}
}

func (s *Schedule) sameSettings(other status) bool {
	return other.To == s.o.To && other.Events == s.o.Events
}

// plausible returns t, or the zero time if t is too far in the future.
func (s *Schedule) plausible(t time.Time) time.Time {
	if t.Sub(s.o.Now()) > min(maxAhead, s.o.Interval) {
		return time.Time{}
	}
	return t
}

// lastGood returns when the last good backup began. It forgets a backup that is dated too far in the future, which
// would pass for a new one when that date comes.
func (s *Schedule) lastGood() time.Time {
	s.mu.Lock()
	defer s.mu.Unlock()
	if !s.plausible(s.last).Equal(s.last) {
		s.last = time.Time{}
		_ = os.Remove(s.o.Path) // or the next backup replaces it
	}
	return s.last
}

// untilDue returns the time until the first period without a backup begins.
func (s *Schedule) untilDue() time.Duration {
	return s.lastGood().Truncate(s.o.Interval).Add(s.o.Interval).Sub(s.o.Now())
}
