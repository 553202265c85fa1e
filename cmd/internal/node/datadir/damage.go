package datadir

import (
	"errors"
	"fmt"
	"io/fs"
	"path/filepath"

	"example.com/belfry/dispatch/boltfile"
	"example.com/belfry/fsm/datafile"
)

// Opened calls open, which opens files of dir, and turns a panic over damaged
// ones, or a fault in memory that maps them, into an error: the node refuses to
// start and says why.
func Opened(dir string, open func() error) error {
	return datafile.Guard(open, func(reason any) error {
		// Raft panics when it cannot write a vote, and keeps the text only.
		if cause := datafile.Lacking(reason); cause != nil {
			return fmt.Errorf("--data-dir %s cannot be written: %v: %w", dir, reason, cause)
		}
		return fmt.Errorf("--data-dir %s is damaged: %v; %s", dir, reason, datafile.AdviceDamaged)
	})
}

// CheckFiles refuses database files that boltfile.Check does. The history is not
// among them: it asks about its file itself, and begins a new one.
func CheckFiles(dir string) error {
	for _, pattern := range []string{"config.db", OutboxFiles, "raft/*/raft.db", "raft/*/wal/wal-meta.db"} {
		paths, err := filepath.Glob(filepath.Join(dir, pattern))
		if err != nil {
			return err
		}
		for _, path := range paths {
			var opening *fs.PathError
			switch err := boltfile.Check(path); {
			case errors.Is(err, fs.ErrNotExist): // gone meanwhile
			case errors.As(err, &opening) && opening.Op == "open":
				return fmt.Errorf("check the database files: %w", err)
			case err != nil:
				return damaged(path, err)
			}
		}
	}
	return nil
}

// damaged returns the error for a file that has failed a check. If the check could not run because the machine
// lacks a resource, the error says only that.
func damaged(file string, why error) error {
	if datafile.Lacking(why) != nil {
		return fmt.Errorf("%s: %w", file, why)
	}
	return fmt.Errorf("%s is damaged: %w; %s", file, why, datafile.AdviceDamaged)
}
