// Package history stores the history of events, attempts and delivery results in a folder of limited size: this
// node's records, and copies from other nodes. Losing it loses history, never a delivery.
//
// This package is the log. [Open] returns a [Log], and [OpenUnmatched] one for events without deliveries.
// [Log.Record] writes to it; [Log.Lookup], [Log.Scan] and [Log.Find] read it. The rest of the history is in the
// folders below:
//
//   - query searches the logs of all nodes, and runs the replays that need them.
//   - copies keeps every record on a second node.
//   - repair recreates the last records of a node that was killed.
//   - archive copies finished records to a folder or a bucket.
//   - erasure runs the jobs that erase events.
//
// See DESIGN.md.
package history

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"sync"
	"sync/atomic"
	"time"

	"github.com/hashicorp/go-hclog"
	"github.com/prometheus/client_golang/prometheus"
	"golang.org/x/sys/unix"

	"example.com/belfry/dispatch/boltfile"
	"example.com/belfry/dispatch/event"
	"example.com/belfry/dispatch/history/internal/segment"
	"example.com/belfry/fsm/model"
)

// FolderSuffix makes the name of a log's folder of Options.Path.
const FolderSuffix = ".segments"

// Defaults of Options and limits.
const (
	DefaultMaxAge   = 72 * time.Hour
	DefaultMaxBytes = 1 << 30
	// writeInterval is between two writes, and syncInterval between two fsyncs.
	writeInterval = 200 * time.Millisecond
	syncInterval  = 5 * time.Second
	// MaxBuffered is how many records wait in memory for the next write. More
	// are dropped and counted: the history is best effort.
	MaxBuffered = 16_384
	// MaxBufferedBytes limits their size, because payloads may be large.
	MaxBufferedBytes = 32 << 20
	// MaxErrorLength is how many bytes of an attempt's error are kept.
	MaxErrorLength = 512
	// MaxDeliveredHeaders is how many bytes of response headers are kept for a
	// successful attempt: there are many, and few are looked at. For others the
	// limits are event.MaxHeaders and event.MaxHeaderBytes.
	MaxDeliveredHeaders = 64
)

// Options of Open. Path is required.
type Options struct {
	// Path is the file of releases 0.1 and 0.2. The log is the folder Path+FolderSuffix.
	Path     string
	MaxAge   time.Duration    // 0: DefaultMaxAge; a record may stay longer by an hour
	MaxBytes int64            // 0: DefaultMaxBytes; of the files
	Now      func() time.Time // nil: time.Now
	// Agreed reports whether Now has been compared with other clocks. Nothing is deleted for its age until then, nor
	// in the first minute. If it is nil, Now is trusted from the start.
	Agreed func() bool
	// Check verifies the file at Path before Open opens it; if it fails, the file is
	// moved aside (INV history-damaged-file-unopened). nil: only bbolt
	// checks the file, which is not memory-safe.
	Check  func(path string) error
	Logger hclog.Logger          // nil: none
	Reg    prometheus.Registerer // nil: none

	// NodeID is the Origin of the segments that this log records.
	NodeID string
	// Retention says for how long after an attempt an account's payloads and responses are
	// kept; 0: no payload is stored. It is called often. nil: no account has a limit.
	Retention func(account string) (keep time.Duration, limited bool)
	// GoneBy returns the time up to which an account's payloads had expired under an earlier Retention. If it is nil,
	// none had.
	GoneBy func(account string) time.Time
	// Held returns events from the outbox, so that an erasure can match the attempts of events whose payloads are not
	// stored. If it is nil, an erasure with search terms removes the responses of all such attempts.
	Held event.Held

	hash      func(account, id string) uint64 // nil: hashOf; tests let events collide
	unmatched bool                            // see OpenUnmatched
	shrinking bool                            // see Shrink; the file at Path is left alone, because migrating it needs space
}

func (o *Options) validate() error {
	if o.Path == "" {
		return errors.New("history: Options.Path is required")
	}
	if o.MaxAge < 0 || o.MaxBytes < 0 {
		return errors.New("history: Options must not be negative")
	}
	o.MaxAge = cmp.Or(o.MaxAge, DefaultMaxAge)
	o.MaxBytes = cmp.Or(o.MaxBytes, DefaultMaxBytes)
	if o.Now == nil {
		o.Now = time.Now
	}
	if o.hash == nil {
		o.hash = hashOf
	}
	if o.Retention == nil {
		o.Retention = func(string) (time.Duration, bool) { return 0, false }
	}
	if o.GoneBy == nil {
		o.GoneBy = func(string) time.Time { return time.Time{} }
	}
	if o.Logger == nil {
		o.Logger = hclog.NewNullLogger()
	}
	return nil
}

// Entry is one record: an attempt of one delivery, its end, or both.
type Entry struct {
	DeliveryID      string
	ProfileID       string
	SubscriptionIDs []string
	Outranked       []string // see outbox.Target
	Groups          []string // likewise
	URL             string   // stored without user info
	// Attempt is nil when the delivery ended without one.
	Attempt *event.Attempt
	Status  event.Status // of the delivery after the attempt
	// Sent is the body of the attempt's request; nil: it is not kept.
	Sent Sent
	// Reason is why the delivery ended without an attempt; empty: there was an
	// attempt, or the reason is unknown.
	Reason string
	// NextAt is when the next attempt is due, for StatusRetrying. For a final status it is outbox.Ended.At, or zero.
	NextAt time.Time
	// AcceptedAt is when the event group accepted the event, which is its
	// position in the list of events; zero: it is not listed.
	AcceptedAt time.Time
	// More announces another entry of the same request. They are stored together when the
	// last has come, so that an erasure finds all that share a body and a response.
	More bool
}

// span is how long a segment takes records.
func (o *Options) span() time.Duration { return min(o.MaxAge/segmentsPerAge, maxSpan) }

// segmentBytes is how large a segment may grow.
func (o *Options) segmentBytes() int64 { return min(o.MaxBytes/segmentsPerBytes, maxSegmentBytes) }

// Log is one history log of a node. All methods may be called from any
// goroutine. Close it after Run has returned.
type Log struct {
	opts   Options
	log    hclog.Logger
	folder *os.File // locked
	dir    *segment.Dir
	opened time.Time // on the monotonic clock
	closed atomic.Bool
	limit  atomic.Int64 // see Limit

	buffer   buffer
	table    table
	manifest manifest
	rules    rules
	old      released

	upkeep upkeep
	eraser eraser

	// The locks are taken in this order.
	readers  *model.Turns // one at a time, by account; guards blocks
	blocks   blockCache
	tidyMu   sync.Mutex // one rewrite at a time; guards upkeep
	recorder recorder
	importMu sync.Mutex // one Import at a time
}

var errClosed = model.Errorf(model.CodeUnavailable, "this node is stopping: use another one")

var errBusy = errors.New("it is in use by another process")

// Open opens or creates the log. Damage is logged, and what can be read is kept.
func Open(o Options) (*Log, error) {
	if err := o.validate(); err != nil {
		return nil, err
	}
	dropped, window := o.metrics()
	l := &Log{opts: o, opened: time.Now(), log: o.Logger, readers: model.NewTurns(1), buffer: newBuffer(dropped)}
	l.upkeep, l.recorder.l = upkeep{l: l, names: map[uint64]string{}}, l
	l.eraser, l.rules.held = eraser{l: l, turns: model.NewTurns(1)}, o.Held
	l.old.opts, l.old.log = &l.opts, l.log
	l.limit.Store(o.MaxBytes)
	if err := l.open(o.Path + FolderSuffix); err != nil {
		return nil, errors.Join(fmt.Errorf("history: open %s: %w", o.Path, err), l.release())
	}
	if o.Reg != nil {
		o.Reg.MustRegister(l.buffer.dropped, prometheus.NewGaugeFunc(window, func() float64 {
			_, now := l.Window()
			return now.Seconds()
		}))
	}
	return l, nil
}

func (l *Log) open(path string) (err error) {
	if err := os.Mkdir(path, 0o700); err != nil && !errors.Is(err, os.ErrExist) {
		return err
	}
	if l.folder, err = os.Open(path); err != nil { //nolint:gosec // the data directory is the operator's
		return err
	}
	if free, err := boltfile.Lock(l.folder, unix.LOCK_EX); err != nil || !free {
		return cmp.Or(err, errBusy)
	}
	if l.dir, err = segment.NewDir(path, l.describe); err != nil {
		return err
	}
	found, err := l.dir.Load()
	if err != nil {
		return err
	}
	if err := l.manifest.load(path); err != nil {
		l.log.Error("the list of what the history lacks is damaged: a new one was started", "error", err)
	}
	l.rules.known = l.manifest.erased()
	for _, s := range found {
		err = errors.Join(err, l.adopt(s))
	}
	if l.opts.shrinking {
		return err
	}
	return errors.Join(err, l.beginMigration())
}

// Run writes records in batches and keeps the log within its limits, until ctx
// ends; then it writes once more.
func (l *Log) Run(ctx context.Context) error {
	var tidying sync.WaitGroup
	defer tidying.Wait()
	tidying.Go(func() { l.upkeep.keepTidy(ctx) })
	tick := time.NewTicker(writeInterval)
	defer tick.Stop()
	for {
		select {
		case <-ctx.Done():
			return l.write()
		case <-tick.C:
			if err := l.keepUp(); err != nil {
				l.log.Error("the history could not be written", "error", err)
			}
		}
	}
}

// keepUp writes the waiting records, and waits for room if the upkeep has fallen behind.
func (l *Log) keepUp() error {
	if l.buffer.empty() {
		return l.write() // which waits for a write that is under way
	}
	return errors.Join(l.write(), l.makeRoom(overrun*l.opts.segmentBytes()))
}

// Flush writes the waiting records and trims the log to its limits. What could
// not be written stays in memory.
func (l *Log) Flush() error { return errors.Join(l.write(), l.expire(), l.makeRoom(0)) }

// Sync writes the waiting records, and returns when all records are on the disk.
func (l *Log) Sync() error {
	err := l.write()
	for _, p := range l.table.all() {
		err = errors.Join(err, p.Sync())
	}
	return errors.Join(err, l.manifest.save())
}

// Close writes what is left, syncs and closes the files. It is idempotent.
func (l *Log) Close() error {
	if l.closed.Load() {
		return nil
	}
	err := errors.Join(l.Flush(), l.recorder.roll(), l.Sync())
	l.tidyMu.Lock()
	defer l.tidyMu.Unlock()
	l.recorder.mu.Lock()
	defer l.recorder.mu.Unlock()
	l.importMu.Lock()
	defer l.importMu.Unlock()
	if l.closed.Swap(true) {
		return nil
	}
	return errors.Join(err, l.release())
}

func (l *Log) release() error {
	l.manifest.close()
	err := errors.Join(l.table.close(), l.old.close())
	if l.folder != nil {
		err = errors.Join(err, l.folder.Close())
	}
	return err
}
