// Package raftstore stores the log, term, vote and snapshots of one raft group on disk, with
// checksums. [Open] verifies the files and returns the [Stores]. See DESIGN.md.
package raftstore

import (
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"slices"

	"github.com/hashicorp/go-hclog"
	"github.com/hashicorp/raft"
	raftboltdb "github.com/hashicorp/raft-boltdb/v2"
	wal "github.com/hashicorp/raft-wal"
	"go.etcd.io/bbolt"
)

// Kinds of logs.
const (
	LogBolt = "bolt"
	LogWAL  = "wal"
)

const (
	stableFile    = "raft.db"
	walDir        = "wal"
	notesFile     = "peers"
	snapshotsKept = 2
	// logCacheEntries is how many entries are held for followers. An entry with
	// events may have half a MiB, so they are few.
	logCacheEntries = 16
)

// NoteFile is a small file that is written in place. What WriteAt wrote is there
// when the process has ended, whatever became of it; after a power failure only
// what Sync has covered is.
type NoteFile interface {
	io.ReaderAt
	io.WriterAt
	Sync() error
}

// Stores are what one raft group keeps. Notes, Scrub and Close may be nil.
type Stores struct {
	Log       raft.LogStore
	Stable    raft.StableStore
	Snapshots raft.SnapshotStore
	Notes     NoteFile // of other nodes' logs
	// Scrub removes from the files what is left of the deleted entries up to index, and the snapshots
	// before it. There must be a later snapshot, and an entry of a later write. Calls must not overlap.
	Scrub func(ctx context.Context, index uint64, wipe Wipe) error
	Close func() error
}

// Options of Open.
type Options struct {
	Dir          string // made if there is none
	Log          string // LogBolt or LogWAL
	SegmentBytes int    // of a LogWAL; 0: the default of raft-wal
	// PagesChecked says that the caller has checked the page structure of raft.db. The file then
	// keeps no list of free pages, which every commit would write whole. bbolt finds them when it
	// opens the file, in a way that ends the process if the structure is damaged.
	PagesChecked bool
	Logger       hclog.Logger
}

// Open opens the stores of a group and checks what raft may read of them: every entry
// and value, and what snapshots say of themselves. The state in a snapshot is
// checked when that is opened. An error over damaged files has ErrDamaged.
func Open(o Options) (s Stores, err error) {
	var opened closers
	defer func() {
		if err != nil {
			err = errors.Join(err, opened.close())
		}
	}()
	if err := os.MkdirAll(o.Dir, 0o700); err != nil {
		return Stores{}, fmt.Errorf("make raft directory: %w", err)
	}
	snaps, err := raft.NewFileSnapshotStoreWithLogger(o.Dir, snapshotsKept, o.Logger.Named("snapshot"))
	if err != nil {
		return Stores{}, fmt.Errorf("open snapshots in %s: %w", o.Dir, err)
	}
	h, err := openHighWater(o.Dir)
	if err != nil {
		return Stores{}, err
	}
	opened.add(h.close)
	snapshots := &checkedSnapshots{snaps, filepath.Join(o.Dir, snapshotsDir)}
	stable := &checkedStable{path: filepath.Join(o.Dir, stableFile), highWater: h}
	var db *raftboltdb.BoltStore
	file := &bbolt.Options{NoFreelistSync: o.PagesChecked && o.Log != LogWAL, FreelistType: bbolt.FreelistMapType}
	if err := guarded(stable.path, func() error {
		//mutant:fsync-skipped/votes
		db, err = raftboltdb.New(raftboltdb.Options{Path: stable.path, BoltOptions: file, MsgpackUseNewTimeFormat: true})
		return err
	}); err != nil {
		return Stores{}, Damaged(stable.path, err)
	}
	opened.add(db.Close)
	scrub := &scrubber{dir: o.Dir, log: db}
	stable.StableStore = pausedStable{db, &scrub.mu}
	logs := &checkedLog{path: stable.path, highWater: h}
	if o.Log == LogWAL {
		if scrub.log, logs.path, err = openWAL(o, &opened); err != nil {
			return Stores{}, err
		}
		scrub.wal = &walScrubber{dir: logs.path, log: scrub.log}
		if scrub.wal.inherited, _, err = listSegments(logs.path); err != nil {
			return Stores{}, fmt.Errorf("list the segments of the log: %w", err)
		}
	}
	logs.LogStore = pausedLog{scrub.log, &scrub.mu}
	for _, part := range []struct {
		path  string
		check func() error
	}{{stable.path, stable.check}, {logs.path, logs.check}, {snapshots.path, snapshots.check}} {
		if err := guarded(part.path, part.check); err != nil {
			return Stores{}, err
		}
	}
	notes, err := os.OpenFile(filepath.Join(o.Dir, notesFile), os.O_RDWR|os.O_CREATE, 0o600)
	if err != nil {
		return Stores{}, fmt.Errorf("open the log positions of other nodes: %w", err)
	}
	opened.add(notes.Close)
	s = Stores{Stable: stable, Snapshots: snapshots, Notes: notes, Scrub: scrub.scrub, Close: opened.close}
	s.Log, err = raft.NewLogCache(logCacheEntries, logs)
	return s, err
}

// openWAL opens the segmented log.
func openWAL(o Options, opened *closers) (raft.LogStore, string, error) {
	dir := filepath.Join(o.Dir, walDir)
	if err := os.MkdirAll(dir, 0o700); err != nil {
		return nil, "", fmt.Errorf("make log directory: %w", err)
	}
	var w *wal.WAL
	if err := guarded(dir, func() (err error) {
		if err := finishSealing(dir); err != nil {
			return err
		}
		//mutant:fsync-skipped/log
		w, err = wal.Open(dir, wal.WithLogger(o.Logger.Named("wal")), wal.WithSegmentSize(o.SegmentBytes))
		return err
	}); err != nil {
		return nil, "", Damaged(dir, err)
	}
	opened.add(w.Close)
	return w, dir, nil
}

// FindLog tells which kind of log the group in dir has. The other kind may be there too,
// without an entry: a node that was started with it has refused its files.
func FindLog(dir string) (kind string, err error) {
	if _, err := os.Stat(filepath.Join(dir, walDir)); errors.Is(err, fs.ErrNotExist) {
		return LogBolt, nil
	}
	path := filepath.Join(dir, stableFile)
	var last uint64
	err = guarded(path, func() (err error) {
		db, err := raftboltdb.New(raftboltdb.Options{Path: path, MsgpackUseNewTimeFormat: true})
		if err != nil {
			return err
		}
		last, err = db.LastIndex()
		return errors.Join(err, db.Close())
	})
	switch {
	case err != nil:
		return "", Damaged(path, err)
	case last > 0:
		return LogBolt, nil
	}
	return LogWAL, nil
}

// closers are closed in the reverse order.
type closers []func() error

func (c *closers) add(f func() error) { *c = append(*c, f) }

func (c *closers) close() error {
	var errs []error
	for _, f := range slices.Backward(*c) {
		errs = append(errs, f())
	}
	*c = nil
	return errors.Join(errs...)
}
