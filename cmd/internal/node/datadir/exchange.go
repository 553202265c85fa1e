package datadir

import (
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"time"

	"example.com/belfry/fsm/datafile"
)

const (
	// recoveryDir in the data directory is where a recovery makes the new files. It
	// is gone when that has ended.
	recoveryDir = "recovery"
	// readyFile in it says that they are whole and take the places of the old ones,
	// and emptiedFile, its next name, that those have left.
	readyFile, emptiedFile = "ready", "emptied"
	// KeptPrefix begins the name of the directory that keeps the old files.
	KeptPrefix = "before-recovery-"

	incarnationName = "incarnation"
)

// exchanged are the files of a node that are of its cluster: which raft server it
// is, how it came there, whether it is drained, the states with what lies beside them, and the raft
// groups. The others, such as the log of attempts and the master key of --dev, stay
// where they are.
var exchanged = []string{incarnationName, "origin", "founded", "enters", "called", "drained", "putback", ConfigFile + "*", OutboxFiles + "*", "raft/*"}

// exchange puts new files into the places of old ones, in the data directory dir
// itself, for that may be the root of a file system.
//
// INV datadir-recovery-restartable: a recovery that ends at any moment leaves either the old node or the
// new one, or a directory on which no node starts and which the next recovery
// brings to its end.
type exchange struct {
	dir   string
	moved func() error // after each step, for tests
}

func (x exchange) fresh() string           { return filepath.Join(x.dir, recoveryDir, "new") }
func (x exchange) note(name string) string { return filepath.Join(x.dir, recoveryDir, name) }

// begun reports whether the exchange has begun and not ended.
func (x exchange) begun() bool {
	for _, name := range []string{readyFile, emptiedFile} {
		if _, err := os.Lstat(x.note(name)); err == nil {
			return true
		}
	}
	return false
}

// ready reads into r what was noted when the exchange began.
func (x exchange) ready(r *Recovered) (bool, error) {
	b, err := os.ReadFile(x.note(emptiedFile))
	if errors.Is(err, fs.ErrNotExist) {
		b, err = os.ReadFile(x.note(readyFile))
	}
	if errors.Is(err, fs.ErrNotExist) {
		return false, nil
	}
	if err == nil {
		err = json.Unmarshal(b, r)
	}
	if err != nil {
		return false, fmt.Errorf("read the progress of the recovery: %w", err)
	}
	return true, nil
}

// clear removes what a recovery has made that has not begun to exchange, or has
// ended that.
func (x exchange) clear() error {
	if err := os.RemoveAll(filepath.Join(x.dir, recoveryDir)); err != nil {
		return fmt.Errorf("remove an unfinished recovery: %w", err)
	}
	return nil
}

// unusedKept names a directory for the old files that does not exist yet. In one that an earlier
// recovery has filled, they would seem to have been moved already.
func (x exchange) unusedKept(now time.Time) (string, error) {
	for ; ; now = now.Add(time.Second) {
		kept := filepath.Join(x.dir, KeptPrefix+now.UTC().Format("20060102T150405Z"))
		if taken, err := exists(kept); !taken {
			return kept, err
		}
	}
}

// commit notes that the new files are whole.
func (x exchange) commit(r Recovered) error {
	b, err := json.Marshal(r)
	if err != nil {
		return err
	}
	if err := datafile.SyncTree(x.fresh()); err != nil {
		return err
	}
	if err := errors.Join(datafile.SyncDir(x.dir), datafile.Write(x.note(readyFile), b)); err != nil {
		return err
	}
	return x.step()
}

// run does what is left of the exchange. What names the raft server leaves first
// and comes last: in between no node starts, of whatever version.
func (x exchange) run(kept string) error {
	emptied, err := exists(x.note(emptiedFile))
	if err != nil {
		return err
	}
	if !emptied {
		if err := os.MkdirAll(filepath.Join(kept, "raft"), 0o700); err != nil {
			return fmt.Errorf("keep the old files: %w", err)
		}
		if err := x.move(x.dir, kept, exchanged); err != nil {
			return err
		}
		if err := x.rename(x.note(readyFile), x.note(emptiedFile)); err != nil {
			return err
		}
	}
	if err := x.move(x.fresh(), x.dir, append(slices.Clone(exchanged[1:]), exchanged[0])); err != nil {
		return err
	}
	if err := errors.Join(os.Remove(x.note(emptiedFile)), datafile.SyncDir(filepath.Join(x.dir, recoveryDir))); err != nil {
		return err
	}
	return x.clear()
}

// move moves what fits the patterns, in their order. What is there already stays:
// a version of belfry that knows no recoveries may have begun new state files in the
// places of the old ones before it found that it cannot start.
func (x exchange) move(from, to string, patterns []string) error {
	for _, pattern := range patterns {
		names, err := fs.Glob(os.DirFS(from), pattern)
		if err != nil {
			return err
		}
		for _, name := range names {
			there, err := exists(filepath.Join(to, name))
			if err != nil {
				return err
			}
			if there && to != x.dir {
				continue
			}
			if err := x.rename(filepath.Join(from, name), filepath.Join(to, name)); err != nil {
				return err
			}
		}
	}
	return nil
}

// rename is on the disk when it returns.
func (x exchange) rename(from, to string) error {
	if err := errors.Join(os.Rename(from, to), datafile.SyncDir(filepath.Dir(to)), datafile.SyncDir(filepath.Dir(from))); err != nil {
		return fmt.Errorf("move the new files into place: %w; the next recovery continues with it", err)
	}
	return x.step()
}

func (x exchange) step() error {
	if x.moved != nil {
		return x.moved()
	}
	return nil
}

func exists(path string) (bool, error) {
	_, err := os.Lstat(path)
	if errors.Is(err, fs.ErrNotExist) {
		return false, nil
	}
	return err == nil, err
}

// CheckRecovery refuses a data directory whose files are being exchanged.
func CheckRecovery(dir string) error {
	if (exchange{dir: dir}).begun() {
		return fmt.Errorf("--data-dir %s: a recovery is in progress or was interrupted: run \"belfry cluster recover\" again, which continues it", dir)
	}
	return nil
}
