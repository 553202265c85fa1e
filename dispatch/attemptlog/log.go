// Package attemptlog keeps a history of what this node attempted, within a file
// of limited size: events, their attempts and how each delivery ended.
//
// It is not replicated, and nothing is sent because of it: losing it loses
// history, never a delivery.
package attemptlog

import (
	"bytes"
	"cmp"
	"context"
	"crypto/sha256"
	"encoding/binary"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"slices"
	"sync"
	"syscall"
	"time"

	"github.com/hashicorp/go-hclog"
	"github.com/prometheus/client_golang/prometheus"
	bolt "go.etcd.io/bbolt"
	berrors "go.etcd.io/bbolt/errors"

	"example.com/belfry/dispatch/boltfile"
	"example.com/belfry/dispatch/event"
	"example.com/belfry/fsm/datafile"
	"example.com/belfry/fsm/model"
)

// Defaults of Options and limits.
const (
	DefaultMaxAge   = 72 * time.Hour
	DefaultMaxBytes = 1 << 30
	DefaultInterval = 200 * time.Millisecond
	DefaultSync     = 5 * time.Second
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

	openTimeout = 5 * time.Second
	// fillPercent is how full a page of a list is left when it is split: most
	// keys arrive in order.
	fillPercent = 0.9
	// pageSize of a new file. Pages of 4 KiB would hold few records of 1 KiB.
	pageSize = 16 << 10
	// overhead is what a record takes in the file in addition to its bytes: its
	// index entry and unused space in pages.
	overhead = 96
)

// Options of Open. Path is required.
type Options struct {
	Path     string
	MaxAge   time.Duration    // 0: DefaultMaxAge; a record may stay longer by 1/segmentsPerAge
	MaxBytes int64            // 0: DefaultMaxBytes; of records
	Interval time.Duration    // between two writes; 0: DefaultInterval
	Sync     time.Duration    // between two fsyncs; 0: DefaultSync
	Now      func() time.Time // nil: time.Now
	// Check verifies the file before Open opens it; if it fails, the file is
	// moved aside (INV attemptlog-damaged-file-unopened). nil: only bbolt
	// checks the file, which is not memory-safe.
	Check  func(path string) error
	Logger hclog.Logger          // nil: none
	Reg    prometheus.Registerer // nil: none

	hash      func(account, id string) uint64 // nil: hashOf; tests let events collide
	unmatched bool                            // see OpenUnmatched
}

func (o *Options) validate() error {
	if o.Path == "" {
		return errors.New("attemptlog: Options.Path is required")
	}
	if o.MaxAge < 0 || o.MaxBytes < 0 || o.Interval < 0 || o.Sync < 0 {
		return errors.New("attemptlog: Options must not be negative")
	}
	o.MaxAge = cmp.Or(o.MaxAge, DefaultMaxAge)
	o.MaxBytes = cmp.Or(o.MaxBytes, DefaultMaxBytes)
	o.Interval = cmp.Or(o.Interval, DefaultInterval)
	o.Sync = cmp.Or(o.Sync, DefaultSync)
	if o.Now == nil {
		o.Now = time.Now
	}
	if o.hash == nil {
		o.hash = hashOf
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
	URL             string // stored without user info
	// Attempt is nil when the delivery ended without one.
	Attempt *event.Attempt
	Status  event.Status // of the delivery after the attempt
	// Sent is the body of the attempt's request; nil: it is not kept.
	Sent Sent
	// Reason is why the delivery ended without an attempt; empty: there was an
	// attempt, or the reason is unknown.
	Reason string
	NextAt time.Time // for StatusRetrying
	// AcceptedAt is when the event group accepted the event, which is its
	// position in the list of events; zero: it is not listed.
	AcceptedAt time.Time
}

var (
	bucketSegments = []byte("segments") // number of the first record → segment
	bucketRecords  = []byte("records")  // the same → a bucket: record number → record, indexKey → index
	// bucketLists has the list of events: the same → a bucket: account, AcceptedAt,
	// event id → number of the event's record in this segment.
	bucketLists = []byte("lists")

	indexKey = bytes.Repeat([]byte{0xff}, 9) // sorts after all numbers

	// bucketOlder exists in files of a layout that is no longer read.
	bucketOlder = []byte("age")
)

// hashOf is the hash by which records are found. Events with equal hashes are
// told apart by account and id.
func hashOf(account, id string) uint64 {
	var buf [256]byte
	b := binary.AppendUvarint(buf[:0], uint64(len(account)))
	sum := sha256.Sum256(append(append(b, account...), id...))
	return binary.BigEndian.Uint64(sum[:])
}

// Log is the attempt log of a node. All methods may be called from any
// goroutine. Close it after Run has returned.
type Log struct {
	opts    Options
	log     hclog.Logger
	dropped prometheus.Counter
	window  prometheus.GaugeFunc

	readers *model.Turns // one at a time, by account; taken before fileMu

	contents sync.Pool // of *content
	buffers  sync.Pool // of *[]byte, for the records of a transaction

	mu      sync.Mutex // guards what follows
	pending []item
	waiting int              // bytes of pending
	parts   map[uint64]waits // of it, by account; nil: none

	fileMu sync.Mutex // guards what follows; taken before mu
	db     *bolt.DB
	closed bool
	table
	dirty   bool // written since the last sync
	sweeper boltfile.Sweeper
	// limit is set while the disk has no room for MaxBytes; see Limit.
	limit int64
	// cut is the time of the last attempt that was removed before its age.
	cut time.Time
}

type item struct {
	hash, account uint64 // of the event and of its account
	at            time.Time
	*content
}

// content is Record's copy of its arguments.
type content struct {
	event   event.Event
	entry   Entry
	attempt event.Attempt // that of entry
}

// Open opens or creates the file. An unreadable file is moved aside, which is
// logged, and one of an older layout is removed; either way a new one is
// created.
func Open(o Options) (*Log, error) {
	if err := o.validate(); err != nil {
		return nil, err
	}
	dropped, window := o.metrics()
	l := &Log{
		opts: o, log: o.Logger.Named("attemptlog"), limit: o.MaxBytes, readers: model.NewTurns(1),
		dropped: prometheus.NewCounter(dropped),
	}
	l.window = prometheus.NewGaugeFunc(window, func() float64 {
		_, now := l.Window()
		return now.Seconds()
	})
	//mutant:attempt-log-unseen
	err := l.check()
	if err == nil {
		err = l.openFile()
	}
	if err != nil && !errors.Is(err, errBusy) {
		err = l.begin(err)
	}
	if err != nil {
		return nil, fmt.Errorf("attemptlog: open %s: %w", o.Path, err)
	}
	if o.Reg != nil {
		o.Reg.MustRegister(l.dropped, l.window)
	}
	return l, nil
}

// check runs Options.Check on an existing file. INV
// attemptlog-damaged-file-unopened: bbolt trusts the pages it reads and copies
// keys of small buckets into memory with whatever follows them, so a damaged
// file must not be opened.
func (l *Log) check() error {
	if l.opts.Check == nil {
		return nil
	}
	switch _, err := os.Stat(l.opts.Path); {
	case errors.Is(err, fs.ErrNotExist):
		return nil
	case err != nil:
		return err
	}
	if err := l.opts.Check(l.opts.Path); err != nil {
		return fmt.Errorf("%w: %w", errDamaged, err)
	}
	return nil
}

var errClosed = model.Errorf(model.CodeUnavailable, "this node is stopping: use another one")

var errBusy = errors.New("the file is in use by another process")

// errOlder means that the file has a layout that is no longer read.
var errOlder = errors.New("the file is of an older layout")

// begin replaces the file by a new one. A damaged file is moved aside. One of
// an older layout is removed, since it is large and useless; so is one on a
// full disk, because pending deliveries need the room more.
func (l *Log) begin(cause error) error {
	why := ""
	switch {
	case errors.Is(cause, berrors.ErrDatabaseNotOpen): // an earlier begin had no room
		return l.openFile()
	case errors.Is(cause, errOlder):
		why = "the attempt log has an older format"
	case errors.Is(cause, syscall.ENOSPC) || errors.Is(cause, syscall.EDQUOT):
		why = "the disk is full"
	}
	if why != "" {
		if err := os.Remove(l.opts.Path); err != nil && !errors.Is(err, fs.ErrNotExist) {
			return errors.Join(cause, err)
		}
		l.log.Warn(why+": the attempt log was removed and a new one was started; no deliveries were lost", "path", l.opts.Path)
		return l.openFile()
	}
	aside := fmt.Sprintf("%s.corrupt-%d", l.opts.Path, l.opts.Now().UnixNano())
	if err := os.Rename(l.opts.Path, aside); err != nil {
		return errors.Join(cause, err)
	}
	l.log.Error("the attempt log is damaged: it was moved aside and a new one was started; no deliveries were lost",
		"error", cause, "movedTo", aside)
	return l.openFile()
}

// errDamaged means that the file is inconsistent.
var errDamaged = errors.New("the file is damaged")

// guard converts what bbolt does with a damaged file into errDamaged: a panic,
// a fault in the memory map, or a write to a page beyond any file, taken from a
// damaged free list.
func guard(f func() error) error {
	err := datafile.Guard(f, func(reason any) error { return fmt.Errorf("%w: %v", errDamaged, reason) })
	if errors.Is(err, syscall.EFBIG) || errors.Is(err, syscall.EINVAL) {
		err = fmt.Errorf("%w: %w", errDamaged, err)
	}
	return err
}

// openFile opens the file and reads its table.
func (l *Log) openFile() error {
	var db *bolt.DB
	err := guard(func() (err error) {
		// With the free list in the file, opening does not walk all pages.
		// bbolt does that on a goroutine whose panic cannot be caught.
		db, err = bolt.Open(l.opts.Path, 0o600, &bolt.Options{
			Timeout: openTimeout, NoSync: true, FreelistType: bolt.FreelistMapType, PageSize: pageSize,
		})
		if err != nil {
			return err
		}
		return db.Update(l.prepare)
	})
	if err != nil {
		if db != nil {
			err = errors.Join(err, db.Close())
		}
		if errors.Is(err, berrors.ErrTimeout) {
			return errBusy
		}
		return err
	}
	l.db = db
	return nil
}

func (l *Log) prepare(tx *bolt.Tx) error {
	if tx.Bucket(bucketOlder) != nil {
		return errOlder
	}
	first, _ := tx.Cursor().First()
	for _, b := range [][]byte{bucketSegments, bucketRecords, bucketLists} {
		if first != nil && tx.Bucket(b) == nil { // not a new file: its name is damaged
			return fmt.Errorf("%w: there is no bucket %q", errDamaged, b)
		}
		if _, err := tx.CreateBucketIfNotExists(b); err != nil {
			return err
		}
	}
	return l.load(tx)
}

// Run writes records in batches and removes what exceeds the limits, until ctx
// ends; then once more.
func (l *Log) Run(ctx context.Context) error {
	tick := time.NewTicker(l.opts.Interval)
	defer tick.Stop()
	sync := time.NewTicker(l.opts.Sync)
	defer sync.Stop()
	for {
		select {
		case <-ctx.Done():
			return l.Flush()
		case <-tick.C:
			if err := l.flush(false); err != nil {
				l.log.Error("the attempt log could not be written", "error", err)
			}
		case <-sync.C:
			if err := errors.Join(l.Flush(), l.sync()); err != nil {
				l.log.Error("the attempt log could not be synced", "error", err)
			}
		}
	}
}

func (l *Log) sync() error {
	l.fileMu.Lock()
	defer l.fileMu.Unlock()
	if l.closed || !l.dirty {
		return nil
	}
	l.dirty = false
	return l.db.Sync()
}

// Flush writes the waiting records and trims the file to its limits. What could
// not be written stays in memory.
func (l *Log) Flush() error { return l.flush(true) }

func (l *Log) flush(list bool) error {
	l.fileMu.Lock()
	defer l.fileMu.Unlock()
	if l.closed {
		return nil
	}
	return l.repaired(func() error {
		if err := l.write(list); err != nil {
			return err
		}
		return l.trim()
	})
}

// repaired runs f. If the file turns out to be damaged or the disk full, it
// creates a new file and runs f again. The caller holds fileMu.
func (l *Log) repaired(f func() error) error {
	err := guard(f)
	if slices.ContainsFunc([]error{errDamaged, syscall.ENOSPC, syscall.EDQUOT, berrors.ErrDatabaseNotOpen}, func(e error) bool { return errors.Is(err, e) }) {
		if err = errors.Join(l.db.Close(), l.begin(err)); err == nil {
			err = guard(f)
		}
	}
	if err != nil {
		return fmt.Errorf("attemptlog: %w", err)
	}
	return nil
}

// turn waits until an account may read. Accounts read in turn, so that one that
// searches a lot does not hold up the others or the writer: a scan holds the
// file for milliseconds.
func (l *Log) turn(account string) (end func()) {
	_ = l.readers.Take(context.Background(), account) // which does not end
	return l.readers.Give
}

// Close writes what is left, syncs and closes the file. It is idempotent.
func (l *Log) Close() error {
	err := l.Flush()
	l.fileMu.Lock()
	defer l.fileMu.Unlock()
	if l.closed {
		return nil
	}
	l.closed = true
	if l.opts.Reg != nil {
		l.opts.Reg.Unregister(l.dropped)
		l.opts.Reg.Unregister(l.window)
	}
	return errors.Join(err, l.db.Sync(), l.db.Close())
}
