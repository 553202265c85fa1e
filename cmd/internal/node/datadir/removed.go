package datadir

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"

	"example.com/belfry/cluster"
	"example.com/belfry/fsm/datafile"
)

// ForgetRemoved deletes what a removed node has of its cluster, so that it starts like a
// new one, and reports whether it did. It leaves every other directory as it is. The mark of the
// removal goes last, so no node starts on what an interruption leaves.
func ForgetRemoved(dir string) (bool, error) {
	mark, removed := cluster.RemovalMark(dir)
	if !removed {
		return false, nil
	}
	var err error
	for _, pattern := range append([]string{"raft"}, exchanged...) {
		names, globErr := fs.Glob(os.DirFS(dir), pattern)
		err = errors.Join(err, globErr)
		for _, name := range names {
			err = errors.Join(err, os.RemoveAll(filepath.Join(dir, name)))
		}
	}
	if err = errors.Join(err, datafile.SyncDir(dir)); err == nil {
		err = errors.Join(os.Remove(mark), datafile.SyncDir(dir))
	}
	if err != nil {
		return false, fmt.Errorf("--data-dir: delete the data of the removed node: %w", err)
	}
	return true, nil
}
