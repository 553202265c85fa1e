package diskguard

import (
	"errors"
	"fmt"
	"math"
	"os"
	"path/filepath"

	"golang.org/x/sys/unix"

	"example.com/belfry/cmd/internal/node/datadir"
	"example.com/belfry/dispatch/boltfile"
	"example.com/belfry/dispatch/history"
)

// startBytes is what a start writes at most before the node can make room by
// itself: votes, a first entry of each log, and the lists of free pages.
const startBytes = 4 << 20

// shrinkBytes is how much of a history is removed for that.
const shrinkBytes = 16 * startBytes

// DropHistoryIfFull frees space on a full disk before anything is opened.
// History is worth less than pending events.
func (d Dir) DropHistoryIfFull() {
	v, err := d.stat()
	if err != nil || v.free >= startBytes {
		return
	}
	d.removeHistory("the log of unmatched events", datadir.UnmatchedFile, v.free)
	d.removeHistory("the history of attempts", datadir.AttemptsFile, v.free)
	for _, file := range []string{datadir.UnmatchedFile, datadir.AttemptsFile} {
		if v, err = d.stat(); err != nil || v.free >= startBytes {
			return
		}
		if err := history.Shrink(filepath.Join(d.Path, file), shrinkBytes); err != nil {
			d.Logger.Warn("the disk is full, and no history can be removed", "file", file, "error", err)
		} else {
			d.Logger.Warn("the disk is full: removed the oldest history, so that the node can start; no delivery is lost", "file", file, "freeBytes", v.free)
		}
	}
	// Usage may be billed, so it goes last, and only if that makes a difference.
	if info, err := os.Stat(filepath.Join(d.Path, datadir.StatsFile)); err == nil && info.Size() >= startBytes {
		if v, err = d.stat(); err == nil && v.free < startBytes {
			_ = ifUnused(filepath.Join(d.Path, datadir.ConfigFile), os.O_RDONLY, func(*os.File) error { // as in removeHistory
				d.removeHistory("the statistics", datadir.StatsFile, v.free)
				return nil
			})
		}
	}
}

// Spare returns the free bytes above the reserve. If that is not known, a write will tell.
func (d Dir) Spare() int64 {
	v, err := d.stat()
	if err != nil {
		return math.MaxInt64
	}
	return v.free - d.lowMark()
}

// removeHistory empties a file. It stays, so that a log knows what it has lost.
func (d Dir) removeHistory(what, file string, free int64) {
	path := filepath.Join(d.Path, file)
	// Without the lock there is no such file, or a running node has it, which the start will report.
	_ = ifUnused(path, os.O_RDONLY, func(*os.File) error {
		if err := os.Truncate(path, 0); err != nil {
			d.Logger.Warn("the disk is full, and "+what+" cannot be removed", "path", path, "error", err)
		} else {
			d.Logger.Warn("the disk is full: removed "+what+", so that the node can start; no delivery is lost", "path", path, "freeBytes", free)
		}
		return nil
	})
}

// ifUnused calls fn with the locked file, unless another process has it open.
func ifUnused(path string, flag int, fn func(*os.File) error) error {
	f, err := os.OpenFile(path, flag, 0) //nolint:gosec // the data directory is the operator's
	if err != nil {
		return err
	}
	defer func() { _ = f.Close() }() // and with it the lock
	if free, err := boltfile.Lock(f, unix.LOCK_EX); !free || err != nil {
		return err
	}
	return fn(f)
}

// DropUnfinished removes what a killed process left half-written: snapshots, which raft
// ignores forever, and a received state. They may be as large as the whole backlog.
func (d Dir) DropUnfinished() error {
	for owner, left := range map[string]string{"outbox.db": datadir.OutboxFiles + ".restore", "raft/*/raft.db": "snapshots/*.tmp"} {
		owners, err := filepath.Glob(filepath.Join(d.Path, owner))
		if err != nil {
			return err
		}
		for _, path := range owners {
			if err := dropBeside(path, left); err != nil {
				return fmt.Errorf("remove unfinished files beside %s: %w", path, err)
			}
		}
	}
	return nil
}

// dropBeside removes what fits the pattern beside a file, unless a process has that
// open.
func dropBeside(owner, pattern string) error {
	left, err := filepath.Glob(filepath.Join(filepath.Dir(owner), pattern))
	if err != nil || len(left) == 0 {
		return err
	}
	return ifUnused(owner, os.O_RDONLY, func(*os.File) error {
		for _, path := range left {
			if err := os.RemoveAll(path); err != nil {
				return err
			}
		}
		return nil
	})
}

// ReleaseFreePages returns the free pages of all databases to a nearly full file system,
// including those that must not be touched while the node runs. The files must be synced.
func (d Dir) ReleaseFreePages() error {
	v, err := d.stat()
	if err != nil || v.free >= d.lowMark() {
		return nil //nolint:nilerr // a write will show it
	}
	for _, pattern := range []string{"config.db", datadir.OutboxFiles, "raft/*/raft.db"} {
		paths, err := filepath.Glob(filepath.Join(d.Path, pattern))
		if err != nil {
			return err
		}
		for _, path := range paths {
			switch err := ifUnused(path, os.O_RDWR, boltfile.SweepFile); {
			case errors.Is(err, errors.ErrUnsupported):
				return nil
			case err != nil:
				d.Logger.Warn("cannot return free pages to the file system", "file", path, "error", err)
			}
		}
	}
	return nil
}
