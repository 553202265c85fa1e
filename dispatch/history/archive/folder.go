package archive

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"

	"example.com/belfry/fsm/datafile"
)

// Folder is a Sink in a directory that several nodes may share.
type Folder struct {
	root, temporary string
	turn            chan struct{} // full while a write is under way
}

// NewFolder returns the folder at root, which the first Put creates if it does not exist.
func NewFolder(root, nodeID string) *Folder {
	// Query engines skip a name with a dot, and the next write replaces what a crash has left.
	return &Folder{root: filepath.Clean(root), temporary: filepath.Join(root, "."+nodeID+".tmp"), turn: make(chan struct{}, 1)}
}

// Put stores a file, which appears whole and is on disk when Put returns nil. It returns when ctx
// ends even if the file system hangs. The write may then go on, so body must not change.
func (f *Folder) Put(ctx context.Context, name string, body []byte) error {
	select {
	case f.turn <- struct{}{}:
		done := make(chan error, 1)
		go func() {
			defer func() { <-f.turn }()
			done <- f.write(filepath.Join(f.root, filepath.FromSlash(name)), body)
		}()
		select {
		case err := <-done:
			return err
		case <-ctx.Done():
		}
	case <-ctx.Done():
	}
	return fmt.Errorf("the file system does not respond: %w", ctx.Err())
}

func (f *Folder) write(path string, body []byte) error {
	if err := os.MkdirAll(filepath.Dir(path), 0o750); err != nil {
		return err
	}
	file, err := os.OpenFile(f.temporary, os.O_WRONLY|os.O_CREATE|os.O_TRUNC, 0o640) //nolint:gosec // whoever queries the archive is in the group
	if err != nil {
		return err
	}
	_, err = file.Write(body)
	if err = errors.Join(err, file.Sync(), file.Close()); err == nil {
		err = os.Rename(f.temporary, path)
	}
	if err != nil {
		_ = os.Remove(f.temporary) // the first error says what is wrong
		return err
	}
	for dir := path; err == nil && len(dir) > len(f.root) && dir != filepath.Dir(dir); {
		dir = filepath.Dir(dir)
		err = datafile.SyncDir(dir)
	}
	return err
}
