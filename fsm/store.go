// Package fsm is the replicated state machine of belfry's configuration: accounts,
// subscriptions, profiles and the rules between them.
//
// [Open] returns the [Store], which applies commands to a bbolt file, serves reads, and makes
// snapshots and digests. [NewWriter] returns the [Writer], which builds commands and proposes
// them. The package knows nothing of HTTP or replication. See DESIGN.md.
package fsm

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"sync"
	"sync/atomic"
	"time"

	"github.com/hashicorp/go-hclog"
	"github.com/hashicorp/raft"
	"go.etcd.io/bbolt"
	bolterrors "go.etcd.io/bbolt/errors"

	"example.com/belfry/fsm/datafile"
	"example.com/belfry/fsm/model"
)

// Observer is notified of changes on the apply goroutine, after the commit. It must
// not block, and must not call the store: the View it is given is all it needs.
type Observer interface {
	// Committed follows every applied batch, in log order.
	Committed(v model.View, ch model.ChangeSet)
	// Restored is called when the whole state has been replaced.
	Restored(v model.View)
}

// lockTimeout bounds the wait for the lock on the file.
const lockTimeout = 5 * time.Second

// Options of a Store.
type Options struct {
	// Path is the state file. Its directory must exist.
	Path   string
	Logger hclog.Logger // nil: none
	// Observers are notified in order.
	Observers []Observer
	// NoSync leaves out every fsync. For tests only: a crash loses state that
	// raft may have truncated from its log.
	NoSync bool
	// Offline says that nobody reads while the state is written, so no address space is reserved.
	Offline bool
}

// Store is the state machine. Raft calls Apply, ApplyBatch, Snapshot and
// Restore from one goroutine; everything else may be called from any.
type Store struct {
	o                 Options
	limits            limits
	applied           atomic.Uint64
	decoded           atomic.Pointer[decoded]
	subscriptionCache subscriptionCache
	// catalogue is replaced before the state that it belongs to can be read.
	catalogue atomic.Pointer[model.Catalogue]

	// beforeCommit and afterCommit are crash points for tests.
	beforeCommit, afterCommit func()

	// applyWaiting is locked while Apply waits for the write transaction, which a dry run may hold.
	applyWaiting sync.RWMutex

	swapMu sync.Mutex // keeps a restore from replacing a file that is being wiped; taken before mu

	mu     sync.Mutex
	file   *file
	closed bool
}

var (
	_ raft.FSM         = (*Store)(nil)
	_ raft.BatchingFSM = (*Store)(nil)
)

// file is an open state file with the number of those that use it. A restore
// replaces it; the old one closes when its last reader is done, so that a slow
// snapshot does not hold up the apply goroutine.
type file struct {
	db   *bbolt.DB
	uses int // guarded by Store.mu; the Store's own use is one
}

// Open opens or creates the state file. When it finds state it calls Restored
// on the observers before it returns. A file of another format is refused.
func Open(o Options) (*Store, error) {
	if o.Path == "" {
		return nil, errors.New("fsm: Options.Path is required")
	}
	if o.Logger == nil {
		o.Logger = hclog.NewNullLogger()
	}
	if err := os.Remove(o.Path + restoreSuffix); err != nil && !errors.Is(err, fs.ErrNotExist) {
		return nil, fmt.Errorf("remove an unfinished restore: %w", err)
	}
	db, err := openFile(o, o.Path)
	if err != nil {
		return nil, err
	}
	s := &Store{o: o, limits: defaultLimits(), file: &file{db: db, uses: 1}}
	if err := db.Update(checkSum); datafile.Lacking(err) != nil {
		return nil, errors.Join(fmt.Errorf("check state file %s: %w", o.Path, err), db.Close())
	} else if err != nil {
		return nil, errors.Join(fmt.Errorf("state file %s is damaged: %w; %s", o.Path, err, datafile.AdviceDamaged), db.Close())
	}
	s.decoded.Store(&decoded{})
	found := false
	err = db.View(func(tx *bbolt.Tx) error {
		s.applied.Store(readUint(tx.Bucket(bMeta).Get(kApplied)))
		s.catalogue.Store(readCatalogue(tx, nil, nil))
		if found = s.applied.Load() > 0; found {
			s.restored(tx)
		}
		return nil
	})
	if err != nil {
		return nil, errors.Join(fmt.Errorf("read state file %s: %w", o.Path, err), db.Close())
	}
	if found {
		o.Logger.Info("state found", "index", s.applied.Load())
	}
	return s, nil
}

// initialMmap is address space, not memory: the map must move when the file
// outgrows it, which waits for readers such as a snapshot. It is 16 GiB, which
// more than a million accounts fit into, and 256 MiB where addresses have 32 bits.
const initialMmap = 256 << 20 << (^uint(0) >> 63 * 6)

func openFile(o Options, path string) (*bbolt.DB, error) {
	mmap := initialMmap
	if o.Offline {
		mmap = 0
	}
	db, err := bbolt.Open(path, 0o600, &bbolt.Options{
		Timeout: lockTimeout, NoSync: o.NoSync, NoGrowSync: o.NoSync, NoFreelistSync: true, FreelistType: bbolt.FreelistMapType,
		//mutant:state-waits-for-snapshot
		InitialMmapSize: mmap,
	})
	if errors.Is(err, bolterrors.ErrTimeout) {
		return nil, fmt.Errorf("state file %s is in use by another process", path)
	} else if err != nil {
		return nil, datafile.Suspect(fmt.Errorf("open state file %s: %w", path, err))
	}
	//mutant:config-buckets-made-again
	err = db.Update(func(tx *bbolt.Tx) error {
		if k, _ := tx.Cursor().First(); k != nil {
			return checkBuckets(tx)
		}
		for _, name := range append([][]byte{bMeta}, buckets...) {
			if _, err := tx.CreateBucket(name); err != nil {
				return err
			}
		}
		return tx.Bucket(bMeta).Put(kFormat, be64(storeFormat))
	})
	if err != nil {
		return nil, errors.Join(fmt.Errorf("state file %s: %w", path, err), db.Close())
	}
	return db, nil
}

// checkBuckets looks at a file that is not new: it has all buckets. One whose
// name is damaged must not be taken for one that was never there.
func checkBuckets(tx *bbolt.Tx) error {
	if m := tx.Bucket(bMeta); m != nil {
		if f := readUint(m.Get(kFormat)); f != storeFormat && f != drillFormat {
			return fmt.Errorf("it has format %d, this version of belfry reads %d", f, storeFormat)
		}
	}
	for _, name := range append([][]byte{bMeta}, buckets...) {
		if tx.Bucket(name) == nil {
			return fmt.Errorf("it is damaged: it has no bucket %q; %s", name, datafile.AdviceDamaged)
		}
	}
	return nil
}

// Close closes the state file. Reads that are under way finish first; later
// ones fail. It may be called again.
func (s *Store) Close() error {
	s.mu.Lock()
	if s.closed {
		s.mu.Unlock()
		return nil
	}
	s.closed = true
	s.decoded.Store(nil)
	f := s.file
	s.mu.Unlock()
	return s.release(f)
}

var errClosed = model.Errorf(model.CodeUnavailable, "this node is stopping")

func (s *Store) acquire() (*file, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.closed {
		return nil, errClosed
	}
	s.file.uses++
	return s.file, nil
}

func (s *Store) release(f *file) error {
	s.mu.Lock()
	f.uses--
	last := f.uses == 0
	s.mu.Unlock()
	if last {
		return f.db.Close()
	}
	return nil
}

// view runs fn in a read transaction.
func (s *Store) view(fn func(tx *bbolt.Tx) error) error {
	f, err := s.acquire()
	if err != nil {
		return err
	}
	err = f.db.View(fn)
	if cerr := s.release(f); cerr != nil {
		return errors.Join(err, fmt.Errorf("close state file: %w", cerr))
	}
	return err
}

// AppliedIndex is the index of the last log entry of which this store knows:
// commands and changes of membership. Raft shows its own empty entries (the
// first of a term, barriers) to no state machine, so raft's index may be
// higher by those.
func (s *Store) AppliedIndex() uint64 { return s.applied.Load() }

// Apply applies one entry. See ApplyBatch.
func (s *Store) Apply(l *raft.Log) any { return s.ApplyBatch([]*raft.Log{l})[0] }

// ApplyBatch applies entries in one transaction: rows, audit records and
// applied index together. Each answer is a []byte or, for a command that broke
// a rule, a *model.Error as an error; such a command changes nothing and does
// not disturb the others. INV fsm-apply-once: entries at or below the applied index are
// skipped, their answer is an empty []byte. It panics on an entry that cannot
// be decoded and on a state file that cannot be written: going on would make
// this node differ from the others.
func (s *Store) ApplyBatch(ls []*raft.Log) []any {
	out := make([]any, len(ls))
	f, err := s.acquire()
	if err != nil {
		panic("fsm: apply to a closed store")
	}
	defer func() { must(s.release(f)) }()
	s.applyWaiting.Lock()
	tx, err := f.db.Begin(true)
	s.applyWaiting.Unlock()
	must(err)
	defer func() { _ = tx.Rollback() }() // after a commit it does nothing
	before := readUint(tx.Bucket(bMeta).Get(kApplied))
	applied := before
	t := &txn{tx: tx, limits: s.limits}
	t.sum, _, _ = readSum(tx)
	for i, l := range ls {
		out[i] = []byte(nil)
		if l.Index <= applied {
			continue
		}
		applied = l.Index
		if l.Type == raft.LogCommand {
			out[i] = t.run(l)
		}
	}
	if applied == before {
		return out
	}
	must(tx.Bucket(bMeta).Put(kApplied, be64(applied)))
	must(putSum(tx, t.sum, applied))
	if s.beforeCommit != nil {
		s.beforeCommit()
	}
	if t.redeclared != nil {
		s.catalogue.Store(readCatalogue(tx, s.Catalogue(), t.redeclared))
	}
	kept := s.decoded.Swap(nil)
	must(tx.Commit()) // INV fsm-atomic-batch: data and applied index reach the disk together
	if s.afterCommit != nil {
		s.afterCommit()
	}
	s.decoded.Store(kept.next(t.stale))
	s.applied.Store(applied)
	if len(s.o.Observers) > 0 {
		must(f.db.View(func(tx *bbolt.Tx) error {
			v := view{tx: tx, index: applied}
			for _, o := range s.o.Observers {
				o.Committed(v, model.ChangeSet{Index: applied, Changes: t.changes, Audit: t.records})
			}
			return nil
		}))
	}
	return out
}

// run applies one command and gives its answer.
func (t *txn) run(l *raft.Log) any {
	c, err := Decode(l.Data)
	if err != nil {
		panic(fmt.Sprintf("fsm: entry %d: %v: this node stops, as its state would differ from that of the others", l.Index, err))
	}
	t.index, t.head, t.writes, t.rows, t.rowsCut, t.notes = l.Index, c.header(), 0, nil, false, nil
	t.actorName = displayNameOf(t.tx, t.head.By.Name)
	recorded := len(t.records)
	var res any
	//mutant:actor-not-looked-up
	if err = t.permit(t.head.By); err == nil {
		res, err = t.apply(c)
	}
	if err != nil {
		if t.writes > 0 {
			// INV fsm-refusal-writes-nothing: rules first, then writes.
			panic(fmt.Sprintf("fsm: command %d wrote before it was refused", c.tag()))
		}
		t.records = t.records[:recorded] // of steps that were undone
		return err
	}
	if account, action, object := c.record(); action != "" {
		t.audit(account, action, object)
	}
	return answer(res)
}

func (s *Store) restored(tx *bbolt.Tx) {
	v := view{tx: tx, index: readUint(tx.Bucket(bMeta).Get(kApplied))}
	for _, o := range s.o.Observers {
		o.Restored(v)
	}
}
