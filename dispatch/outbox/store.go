package outbox

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"hash/maphash"
	"io"
	"os"
	"path/filepath"
	"sync"
	"sync/atomic"
	"time"

	"github.com/hashicorp/go-hclog"
	"github.com/hashicorp/raft"
	"github.com/prometheus/client_golang/prometheus"
	bolt "go.etcd.io/bbolt"

	"example.com/belfry/dispatch/boltfile"
	"example.com/belfry/dispatch/internal/bufpool"
	"example.com/belfry/dispatch/outbox/idfile"
	"example.com/belfry/dispatch/outbox/internal/boltrow"
	"example.com/belfry/dispatch/outbox/internal/eventindex"
	"example.com/belfry/fsm/datafile"
	"example.com/belfry/fsm/job"
	"example.com/belfry/fsm/model"
)

// Defaults of Options.
const (
	DefaultMemoryBytes = 32 << 20
	// DefaultUnwritten is how many bytes wait for the next flush; beyond that
	// one begins at once. A running flush takes several times as much memory.
	DefaultUnwritten     = 8 << 20
	DefaultFlushInterval = 5 * time.Second
	openTimeout          = 5 * time.Second
	// initialMmap is address space, not memory. Remapping waits for readers
	// such as a snapshot; with this much the file can grow for a long time
	// without.
	initialMmap = 1 << 30
	// pageSize of a new file. Events are written and removed side by side, so
	// with larger pages there are fewer to write.
	pageSize = 16 << 10
	// restoreSuffix ends the name of the file that a snapshot is written to.
	restoreSuffix = ".restore"
)

// Limits decide what Apply does. Every node must use the same; only tests
// change them.
type Limits struct {
	Receipts    int // below feature level 2; 0: MaxReceipts
	EventIDs    int // from level 2 on, before any Remember; 0: DefaultEventIDs
	DeadLetters int // below feature level 6, before any Retain; 0: MaxDeadLetters
}

// Hooks are fault points for tests; nil in production.
type Hooks struct {
	// BeforeCommit runs in the flush transaction; its error aborts it.
	BeforeCommit func() error
}

// Options of Open. Path is required.
type Options struct {
	Path string
	// MemoryBytes bounds the heavy parts of deliveries (envelopes, payloads) in
	// memory; 0: DefaultMemoryBytes. Each pending delivery takes about 70 bytes
	// more, or 150 if it was tried or has an ordering key. A remembered event
	// id takes 110, or two once it is in a file.
	MemoryBytes   int
	FlushInterval time.Duration // 0: DefaultFlushInterval
	Limits        Limits
	// TableIDs is how many settled event ids move from memory to a file at
	// once, when there are twice as many; 0: DefaultTableIDs.
	TableIDs int
	// IdempotencyWindow is how long this node promises to remember event ids.
	// It warns when they are forgotten earlier.
	IdempotencyWindow time.Duration
	// Now is the cluster's time, for metrics only; nil: time.Now.
	Now func() time.Time
	// NoSync skips fsync, for tests. After a power loss the raft log repeats
	// what the file lacks, but cannot repair a torn file.
	NoSync     bool
	Logger     hclog.Logger          // nil: none
	Registerer prometheus.Registerer // nil: none
	Witness    Witness               // nil: none
	Hooks      Hooks
}

func (o *Options) validate() error {
	if o.Path == "" {
		return errors.New("outbox: Options.Path is required")
	}
	if o.MemoryBytes < 0 || o.FlushInterval < 0 || o.Limits.Receipts < 0 || o.Limits.EventIDs < 0 || o.Limits.DeadLetters < 0 || o.TableIDs < 0 {
		return errors.New("outbox: Options must not be negative")
	}
	o.MemoryBytes = cmp.Or(o.MemoryBytes, DefaultMemoryBytes)
	o.FlushInterval = cmp.Or(o.FlushInterval, DefaultFlushInterval)
	o.Limits.Receipts = cmp.Or(o.Limits.Receipts, MaxReceipts)
	o.Limits.EventIDs = cmp.Or(o.Limits.EventIDs, DefaultEventIDs)
	o.Limits.DeadLetters = cmp.Or(o.Limits.DeadLetters, MaxDeadLetters)
	o.TableIDs = cmp.Or(o.TableIDs, DefaultTableIDs)
	if o.Logger == nil {
		o.Logger = hclog.NewNullLogger()
	}
	return nil
}

// Store is the replicated state of deliveries: the state machine of an event
// group. It implements raft.FSM and raft.BatchingFSM; the response to a log
// entry is the encoded answer ([]byte) or a *model.Error.
//
// All methods may be called from any goroutine, except those of the FSM, which
// raft calls from one.
type Store struct {
	opts Options
	log  hclog.Logger
	*shared

	wantFlush chan struct{}
	ticks     atomic.Int64 // ticks of Run since the last flush, whoever asked for that flush
	decoders  bufpool.Pool[decoder]

	spillMu    sync.Mutex // serialises moves of event ids; taken before flushMu and mu
	fileNumber atomic.Uint64

	flushMu   sync.Mutex // serialises flushes; taken before mu
	captured  uint64
	unwritten []*flushBatch
	sweeper   boltfile.Sweeper
	files     idFiles

	dbMu   sync.RWMutex // held for reading while db is used for reading
	db     *bolt.DB
	closed bool

	mu      sync.Mutex
	st      *state
	index   *eventindex.Index // of st
	flushed uint64

	// Copies of st for readers that must not wait for Apply; written under mu.
	fenced, pending      atomic.Int64
	deadCount, deadBytes atomic.Int64
	erasures, level      atomic.Uint64
	urged                atomic.Bool
}

var (
	_ raft.FSM         = (*Store)(nil)
	_ raft.BatchingFSM = (*Store)(nil)
)

// Open opens or creates the file and loads what has to be in memory. Next,
// apply the raft log after the file's index.
func Open(o Options) (*Store, error) {
	if err := o.validate(); err != nil {
		return nil, err
	}
	sh := &shared{work: make(chan struct{}, 1), followed: followedCommands{seed: maphash.MakeSeed()}}
	s, err := open(o, sh)
	if err != nil {
		return nil, err
	}
	sh.stores.Store(&[]*Store{s})
	sh.metrics = newMetrics(o.Registerer, sh, o.Now)
	return s, nil
}

func open(o Options, sh *shared) (*Store, error) {
	db, st, err := openAndLoad(o)
	if err != nil {
		return nil, err
	}
	s := &Store{
		opts: o, log: o.Logger.Named("outbox"), db: db, st: st,
		wantFlush: make(chan struct{}, 1), shared: sh,
		captured: st.applied, flushed: st.applied, files: st.idFiles(),
	}
	s.index = s.newIndex()
	named := map[uint64]bool{}
	for number := range s.files {
		named[number] = true
	}
	next, err := idfile.Tidy(FilesDir(o.Path), named)
	if err != nil {
		return nil, errors.Join(fmt.Errorf("outbox: event ids: %w", err), db.Close())
	}
	if err := os.Remove(o.Path + restoreSuffix); err != nil && !errors.Is(err, os.ErrNotExist) {
		return nil, errors.Join(fmt.Errorf("outbox: remove an unfinished restore: %w", err), db.Close())
	}
	s.fileNumber.Store(next)
	s.mirror()
	return s, nil
}

// mirror updates the copies of the state.
func (s *Store) mirror() {
	s.fenced.Store(int64(s.st.fence.Count))
	s.pending.Store(int64(s.st.pending))
	s.deadCount.Store(s.st.dead.load.Count)
	s.deadBytes.Store(s.st.dead.load.Bytes)
	s.erasures.Store(s.st.erasures.Count())
	s.level.Store(s.st.level)
	s.urged.Store(len(s.st.urged) > 0)
}

// openAndLoad turns a panic of bbolt over a damaged file, or a fault in its
// memory map, into an error, so that the node refuses to start and says why.
func openAndLoad(o Options) (db *bolt.DB, st *state, err error) {
	err = datafile.Guard(func() (err error) {
		if db, err = openFile(o.Path, o.NoSync); err != nil {
			return err
		}
		if st, err = load(db, o.Limits, FilesDir(o.Path)); err != nil {
			return datafile.Suspect(fmt.Errorf("outbox: %s: %w", o.Path, err))
		}
		return nil
	}, func(reason any) error {
		if datafile.Lacking(reason) != nil {
			return fmt.Errorf("outbox: %s: %v", o.Path, reason)
		}
		return fmt.Errorf("outbox: %s is damaged: %v; %s", o.Path, reason, datafile.AdviceDamaged)
	})
	if err != nil && db != nil {
		err = errors.Join(err, db.Close())
	}
	return db, st, err
}

func openFile(path string, noSync bool) (*bolt.DB, error) {
	db, err := bolt.Open(path, 0o600, &bolt.Options{
		Timeout: openTimeout, NoSync: noSync, FreelistType: bolt.FreelistMapType, InitialMmapSize: initialMmap, PageSize: pageSize,
	})
	if err != nil {
		return nil, datafile.Suspect(fmt.Errorf("outbox: open %s: %w", path, err))
	}
	//mutant:outbox-buckets-made-again
	err = db.Update(func(tx *bolt.Tx) error {
		// Only a new file gets its buckets here. In another one load expects
		// them: a bucket whose name is damaged must not pass for one that never
		// existed.
		if k, _ := tx.Cursor().First(); k != nil {
			return nil
		}
		for _, b := range oldBuckets {
			if _, err := tx.CreateBucket(b); err != nil {
				return err
			}
		}
		meta := tx.Bucket(bucketMeta)
		for _, m := range []struct {
			name  []byte
			value uint64
		}{
			{metaFormat, fileFormat},
			{metaIndex, 0},
			{metaTime, 0},
			{metaSeq, 1},
			{metaOrder, 1},
			{metaDead, 0},
			{metaDue, 0},
			{metaDeadAge, 0},
			{metaDeadBytes, 0},
			{metaDeadCount, 0},
		} {
			v := metaValue(m.value)
			if err := meta.Put(m.name, boltrow.AppendChecksum(v, m.name, v)); err != nil {
				return err
			}
		}
		return nil
	})
	if err != nil {
		return nil, errors.Join(fmt.Errorf("outbox: prepare %s: %w", path, err), db.Close())
	}
	return db, nil
}

// Close flushes and closes the file. It is idempotent. Release snapshots
// before.
func (s *Store) Close() error {
	s.flushMu.Lock()
	defer s.flushMu.Unlock()
	s.dbMu.RLock()
	closed := s.closed
	s.dbMu.RUnlock()
	if closed {
		return nil
	}
	err := s.flushLocked()
	s.dbMu.Lock()
	defer s.dbMu.Unlock()
	s.closed = true
	for _, f := range s.files {
		err = errors.Join(err, f.Release())
	}
	return errors.Join(err, s.index.Close(), s.db.Close())
}

// Apply implements raft.FSM.
func (s *Store) Apply(l *raft.Log) any { return s.ApplyBatch([]*raft.Log{l})[0] }

// ApplyBatch implements raft.BatchingFSM. It panics on a command that cannot be
// decoded: skipping it would make this replica diverge.
func (s *Store) ApplyBatch(logs []*raft.Log) []any {
	out := make([]any, len(logs))
	applied := s.AppliedIndex()
	d := s.decoders.Get()
	defer s.decoders.Put(d)
	for i, l := range logs {
		var c Command
		sum := maphash.Bytes(s.followed.seed, l.Data)
		if l.Type == raft.LogCommand && l.Index > applied { // INV outbox-applied-once: entries the file includes are not decoded again
			var err error
			d.shared = s.followed.sharedPayloads(sum)
			if c, err = d.decode(l.Data); err != nil {
				panic(fmt.Sprintf("log entry %d cannot be applied by this version: %v", l.Index, err))
			}
		}
		out[i] = s.applyOne(l.Index, c, sum)
		d.reset()
	}
	return out
}

func (s *Store) applyOne(index uint64, c Command, sum uint64) any {
	s.mu.Lock()
	// INV outbox-applied-once: an entry is applied once, although raft repeats
	// entries after a restart that the file already includes.
	if index <= s.st.applied {
		s.mu.Unlock()
		return nil
	}
	var res any
	level := s.st.level
	if c != nil {
		res = s.applyAndNotify(c, sum)
	}
	s.st.applied = index
	s.mirror()
	fresh := len(s.st.freshList) > 0
	unwritten := s.st.dirtyBytes
	crowded := s.st.levelTwo() && s.st.receipts.settled > maxTables*s.partOf(s.opts.TableIDs)
	regroup := level < model.LevelSix && s.st.level >= model.LevelSix && s.st.hasOwnURLs()
	s.mu.Unlock()

	if regroup {
		if err := s.reload(); err != nil { // with its old lanes, this replica would diverge
			panic(fmt.Sprintf("log entry %d cannot be applied: %v", index, err))
		}
	}
	if fresh {
		signal(s.work)
	}
	budget := s.partOf(s.opts.MemoryBytes)
	if unwritten > min(DefaultUnwritten, budget/2) {
		signal(s.wantFlush)
	}
	if unwritten > budget {
		// INV outbox-unflushed-bounded: unwritten changes fit the memory
		// budget. When flushes do not keep up, the log waits for the disk.
		if err := s.Flush(); err != nil {
			s.log.Error("the outbox is over its memory budget and cannot be written", "error", err)
		}
	}
	if crowded {
		s.spill() // the log waits for event ids, too
	}
	return res
}

func signal(c chan struct{}) { job.Offer(c, struct{}{}) }

// AppliedIndex is the index of the last applied entry.
func (s *Store) AppliedIndex() uint64 {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.st.applied
}

// Snapshot implements raft.FSM. It flushes first: raft truncates the log behind
// a snapshot, and must not truncate what is not on disk.
func (s *Store) Snapshot() (raft.FSMSnapshot, error) {
	s.flushMu.Lock()
	defer s.flushMu.Unlock()
	if err := s.flushLocked(); err != nil {
		return nil, err
	}
	tx, err := s.db.Begin(false)
	if err != nil {
		return nil, fmt.Errorf("outbox: snapshot: %w", err)
	}
	held, err := s.files.held(tx)
	if err != nil {
		return nil, errors.Join(fmt.Errorf("outbox: snapshot: %w", err), tx.Rollback())
	}
	return &snapshot{tx: tx, ids: held}, nil
}

// Restore implements raft.FSM. It writes the stream to a new file, verifies it
// and swaps the two. On error the old state stays.
func (s *Store) Restore(rc io.ReadCloser) error {
	defer func() { _ = rc.Close() }()
	next := s.opts.Path + restoreSuffix
	if err := os.Remove(next); err != nil && !errors.Is(err, os.ErrNotExist) {
		return fmt.Errorf("outbox: restore: %w", err)
	}
	db, err := openFile(next, true)
	if err != nil {
		return err
	}
	files := &idsMaker{dir: FilesDir(s.opts.Path), next: &s.fileNumber, noSync: s.opts.NoSync}
	if err := readSnapshot(context.Background(), rc, db, files); err != nil {
		return errors.Join(fmt.Errorf("outbox: restore: %w", err), db.Close(), os.Remove(next), files.abandon())
	}
	if err := errors.Join(db.Sync(), db.Close(), files.close()); err != nil {
		return fmt.Errorf("outbox: restore: %w", err)
	}
	return s.swap(next)
}

func (s *Store) swap(next string) error {
	s.flushMu.Lock()
	defer s.flushMu.Unlock()
	s.dbMu.Lock()
	defer s.dbMu.Unlock()
	if err := s.db.Close(); err != nil {
		return fmt.Errorf("outbox: restore: %w", err)
	}
	err := os.Rename(next, s.opts.Path)
	if err == nil {
		err = datafile.SyncDir(filepath.Dir(s.opts.Path))
	}
	db, openErr := openFile(s.opts.Path, s.opts.NoSync)
	if err = errors.Join(err, openErr); err != nil {
		return fmt.Errorf("outbox: restore: %w", err)
	}
	s.db = db
	st, err := load(db, s.opts.Limits, FilesDir(s.opts.Path))
	if err != nil {
		return fmt.Errorf("outbox: restore: %w", err)
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	s.dropFiles()
	s.adopt(st)
	return nil
}

// adopt replaces the state by one that was loaded from the file. The caller holds flushMu and mu.
func (s *Store) adopt(st *state) {
	s.files = st.idFiles()
	st.watched, st.dead.forgot = s.st.watched, s.st.dead.forgot
	st.doubts.before = s.st.doubts.before
	for p, on := range st.watched {
		if on {
			for _, l := range st.lanes[p] {
				st.doubt(l)
			}
		}
	}
	s.st, s.index = st, s.newIndex()
	s.mirror()
	s.captured, s.flushed, s.unwritten = st.applied, st.applied, nil
	signal(s.work)
}
