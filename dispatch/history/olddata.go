package history

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"syscall"
	"time"

	"github.com/hashicorp/go-hclog"
	bolt "go.etcd.io/bbolt"
	berrors "go.etcd.io/bbolt/errors"

	"example.com/belfry/dispatch/event"
	"example.com/belfry/fsm/datafile"
)

// Releases 0.1 and 0.2 kept the history in one bbolt file. This file opens it, olddata_format.go reads its records,
// and olddata_migrate.go moves them to segments.

const (
	openTimeout = 5 * time.Second
	// asideSuffix follows the name of a damaged file.
	asideSuffix = ".corrupt-"
)

var (
	// errDamaged means that the file is inconsistent.
	errDamaged = errors.New("the file is damaged")
	// errOlder means that the file has a layout that no release has.
	errOlder = errors.New("the file is of an older layout")
)

// released is the file of releases 0.1 and 0.2. No query reads it. Its records are moved to
// segments, and then it is removed.
type released struct {
	opts *Options
	log  hclog.Logger

	mu   sync.Mutex // guards what follows
	db   *bolt.DB   // nil: there is no file
	runs []run
}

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

// load opens the file if there is one. lost says why its records are gone, if they are. A start
// on a full disk leaves an empty file.
func (r *released) load() (lost event.GapReason, err error) {
	if info, err := os.Stat(r.opts.Path); errors.Is(err, fs.ErrNotExist) {
		return "", nil
	} else if err == nil && info.Size() == 0 {
		return event.GapNoRoom, r.remove()
	}
	//mutant:attempt-log-unseen
	err = r.check()
	if err == nil {
		err = r.open()
	}
	switch {
	case err == nil, errors.Is(err, errBusy):
		return "", err
	case isFull(err):
		return event.GapNoRoom, r.discard(err)
	case datafile.Lacking(err) != nil && !errors.Is(err, errDamaged):
		return "", fmt.Errorf("open %s: %w", r.opts.Path, err)
	}
	return event.GapDamaged, r.discard(err)
}

// check runs Options.Check. INV history-damaged-file-unopened: bbolt trusts the
// pages it reads and copies keys of small buckets into memory with whatever follows
// them, so a damaged file must not be opened.
func (r *released) check() error {
	if r.opts.Check != nil {
		if err := r.opts.Check(r.opts.Path); datafile.Lacking(err) != nil {
			return err
		} else if err != nil {
			return fmt.Errorf("%w: %w", errDamaged, err)
		}
	}
	return nil
}

// open opens the file. The caller holds mu, as for all that do not take it.
func (r *released) open() error {
	err := guard(func() (err error) {
		// With the free list in the file, opening does not walk all pages.
		// bbolt does that on a goroutine whose panic cannot be caught.
		r.db, err = bolt.Open(r.opts.Path, 0o600, &bolt.Options{Timeout: openTimeout, FreelistType: bolt.FreelistMapType})
		if err != nil {
			return err
		}
		return r.db.Update(r.prepare)
	})
	if errors.Is(err, berrors.ErrTimeout) {
		return errBusy
	}
	return err
}

func (r *released) prepare(tx *bolt.Tx) (err error) {
	if tx.Bucket(bucketOlder) != nil {
		return errOlder
	}
	first, _ := tx.Cursor().First()
	for i, b := range [][]byte{bucketTaken, bucketRuns, bucketRecords, bucketLists} {
		if i > 0 && first != nil && tx.Bucket(b) == nil { // not a new file: its name is damaged
			return fmt.Errorf("%w: there is no bucket %q", errDamaged, b)
		}
		if _, err := tx.CreateBucketIfNotExists(b); err != nil {
			return err
		}
	}
	r.runs, err = loadRuns(tx)
	return err
}

// discard moves a damaged file aside. One of an older layout is removed, since it is large and
// useless; so is one on a full disk, because pending deliveries need the room more.
func (r *released) discard(cause error) error {
	if errors.Is(cause, errOlder) || isFull(cause) {
		r.log.Warn("the history of earlier releases was removed; no deliveries were lost", "path", r.opts.Path, "reason", cause)
		return r.remove()
	}
	aside := fmt.Sprint(r.opts.Path, asideSuffix, r.opts.Now().UnixNano())
	if err := errors.Join(r.shut(), os.Rename(r.opts.Path, aside)); err != nil {
		return errors.Join(cause, err)
	}
	r.log.Error("the history is damaged: it was moved aside and a new one was started; no deliveries were lost", "error", cause, "movedTo", aside)
	return nil
}

func (r *released) remove() error {
	errShut := r.shut()
	if err := os.Remove(r.opts.Path); err != nil && !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	return errShut
}

// removeAsides removes the damaged files that were moved aside.
func (r *released) removeAsides() error {
	dir := filepath.Dir(r.opts.Path)
	entries, err := os.ReadDir(dir)
	for _, e := range entries {
		if strings.HasPrefix(e.Name(), filepath.Base(r.opts.Path)+asideSuffix) {
			err = errors.Join(err, os.Remove(filepath.Join(dir, e.Name())))
		}
	}
	return errors.Join(err, datafile.SyncDir(dir))
}

func (r *released) shut() (err error) {
	if r.db != nil {
		err = guard(r.db.Close)
	}
	r.db, r.runs = nil, nil
	return err
}

func (r *released) close() error {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.shut()
}

// next returns the newest run with records that the folder lacks; -1: there is none.
func (r *released) next() (i int) {
	for i = len(r.runs) - 1; i >= 0 && r.runs[i].taken >= r.runs[i].count; {
		i--
	}
	return i
}

// unread returns when the last record was made that the folder lacks.
func (r *released) unread() (to time.Time, ok bool) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if i := r.next(); i >= 0 {
		return r.runs[i].to, true
	}
	return to, false
}

func (r *released) size() int64 {
	if info, err := os.Stat(r.opts.Path); err == nil {
		return info.Size()
	}
	return 0
}
