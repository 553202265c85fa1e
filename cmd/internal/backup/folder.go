package backup

import (
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"time"

	"example.com/belfry/cmd/internal/bucket"
	"example.com/belfry/fsm/datafile"
)

// A folder counts as hanging after folderTimeout, plus the time to write at minFolderRate.
const (
	folderTimeout = time.Minute
	minFolderRate = 128 << 10 // bytes a second
)

// OpenFolder is like [Open], but always treats a local path as a folder, as scheduled backups need. It
// does not access the folder, because its file system may hang.
func OpenFolder(setting, location string) (*Place, error) {
	if urlPattern.MatchString(location) {
		return Open(setting, location)
	}
	return &Place{setting: setting, path: location, folder: true}, nil
}

// createTemp creates the temporary file for the backup whose path or URL is where. The file is in dir,
// or in the system's temporary directory if dir is empty.
func createTemp(dir, where string) (*os.File, error) {
	f, err := os.CreateTemp(dir, filepath.Base(where)+".*.part")
	if err != nil && dir == "" {
		err = fmt.Errorf("%w; set TMPDIR to a writable directory with room for three times the backup", err)
	}
	return f, err
}

// discard closes and removes a temporary file, which may have been renamed.
func discard(f *os.File) error {
	_ = f.Close() // what is kept has been synced
	if err := os.Remove(f.Name()); !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	return nil
}

// prepare returns fs.ErrExist if name is taken, so that Save fails before it writes the backup. For a
// dated name it also creates the folder.
func (p *Place) prepare(name string) error {
	if _, err := os.Lstat(p.pathOf(name)); err == nil {
		return fs.ErrExist
	}
	if name == "" {
		return nil
	}
	return os.MkdirAll(p.path, 0o700)
}

// publish syncs the temporary file f and gives it its final path. It returns fs.ErrExist if that path
// is taken.
func publish(f *os.File, path string) error {
	if err := f.Sync(); err != nil {
		return err
	}
	// A link, unlike a rename, fails when the name is taken. Some mounted shares have no links.
	if os.Link(f.Name(), path) != nil {
		if _, err := os.Lstat(path); err == nil {
			return fs.ErrExist
		}
		if err := errors.Join(f.Close(), os.Rename(f.Name(), path)); err != nil {
			return err
		}
	}
	_ = datafile.SyncDir(filepath.Dir(path)) // shares and folders that cannot be read refuse it
	return nil
}

// copyIn copies a backup that was verified in another directory to the local file name.
func (p *Place) copyIn(r io.Reader, name string) (err error) {
	if err := p.prepare(name); err != nil {
		return err
	}
	where := p.pathOf(name)
	f, err := createTemp(filepath.Dir(where), where)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, discard(f)) }()
	if _, err := io.Copy(f, r); err != nil {
		return err
	}
	return publish(f, where)
}

// withTimeout runs f, which writes size bytes, and returns after a timeout even if f hangs in a file
// system. Only one f runs at a time, because each one that hangs holds a thread.
func (p *Place) withTimeout(ctx context.Context, size int64, f func() error) error {
	if !p.busy.CompareAndSwap(false, true) {
		return errors.New("the file system has not responded since an earlier backup: check its mount")
	}
	limit := folderTimeout + time.Duration(size/minFolderRate)*time.Second
	ctx, cancel := context.WithTimeoutCause(ctx, limit, fmt.Errorf("it took more than %s; check its mount", limit))
	defer cancel()
	done := make(chan error, 1)
	go func() {
		err := f()
		p.busy.Store(false)
		done <- err
	}()
	select {
	case err := <-done:
		return err
	case <-ctx.Done():
		return fmt.Errorf("the file system has not responded: %w", context.Cause(ctx))
	}
}

// files yields the files in a local folder.
func (p *Place) files(yield func(bucket.Entry, error) bool) {
	entries, err := os.ReadDir(p.path)
	if err != nil {
		yield(bucket.Entry{}, err)
		return
	}
	for _, e := range entries {
		file := bucket.Entry{Name: e.Name()}
		if info, err := e.Info(); err == nil { // else it was just deleted
			file.Modified = info.ModTime()
		}
		if !yield(file, nil) {
			return
		}
	}
}

// Prune deletes the oldest scheduled backups until keep are left, including latest, the path that Save
// has returned. It deletes only files stored before latest, among them the temporary files that
// crashes have left. In a bucket it deletes nothing.
//
// INV backup-prunes-own: the backups of other clusters stay.
func (p *Place) Prune(ctx context.Context, latest string, keep int) error {
	if p.bucket != nil {
		return nil
	}
	latest = filepath.Base(latest)
	own, _ := parseName(latest)
	return p.withTimeout(ctx, 0, func() (failed error) {
		all, err := p.entries(ctx)
		if err != nil {
			return err
		}
		before := max(0, slices.IndexFunc(all, func(e entry) bool { return e.name == latest }))
		var whole, parts []string
		for _, e := range all[:before] {
			switch {
			case !e.scheduled || e.cluster != own.cluster:
			case e.part:
				parts = append(parts, e.name)
			default:
				whole = append(whole, e.name)
			}
		}
		for _, name := range append(parts, whole[:max(0, len(whole)+1-keep)]...) {
			failed = errors.Join(failed, os.Remove(p.pathOf(name)))
		}
		return failed
	})
}
