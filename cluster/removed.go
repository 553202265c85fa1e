package cluster

import (
	"errors"
	"path/filepath"
)

// RemovalMark returns the file that keeps a removed node from starting on a data
// directory. There is none for a node whose cluster was replaced by a recovery: it
// may hold what no other node has.
func RemovalMark(dataDir string) (path string, removed bool) {
	return filepath.Join(dataDir, removedFile), errors.Is(wasRemoved(dataDir), ErrRemoved)
}
