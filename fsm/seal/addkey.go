package seal

import (
	"bytes"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"syscall"

	"example.com/belfry/fsm/datafile"
)

// AddKey adds a new random key to the ring in a file and returns its number. All
// else in the file stays, also its owner and mode. The file holds the old ring or
// the new one at any time, and the new one is on disk when AddKey returns.
func AddKey(path string) (number uint32, err error) {
	// What a link names is replaced, not the link.
	if path, err = filepath.EvalSymlinks(path); err != nil {
		return 0, fmt.Errorf("open the key ring: %w", err)
	}
	f, err := lockFile(path)
	if err != nil {
		return 0, err
	}
	defer func() { _ = f.Close() }() // ends the lock
	r, text, err := readRing(f, path, datafile.CheckPrivateMode)
	if err != nil {
		return 0, err
	}
	next, err := r.Rotated()
	if err != nil {
		return 0, err
	}
	if len(text) > 0 && text[len(text)-1] != '\n' {
		text = append(text, '\n')
	}
	text = append(text, next.newest().line()...)
	if again, err := ParseRing(text); err != nil {
		return 0, fmt.Errorf("key ring %s: %w", path, err)
	} else if !bytes.Equal(again.Bytes(), next.Bytes()) {
		return 0, fmt.Errorf("key ring %s: the new key would not be read as the last one", path)
	}
	return next.newest().id, replaceFile(f, path, text)
}

// lockFile opens a file that nobody else replaces until it is closed.
func lockFile(path string) (*os.File, error) {
	f, err := os.Open(path) //nolint:gosec // the caller's own argument
	if err != nil {
		return nil, fmt.Errorf("open the key ring: %w", err)
	}
	err = syscall.Flock(int(f.Fd()), syscall.LOCK_EX|syscall.LOCK_NB)
	if err == nil {
		// Somebody may have replaced it between the two steps.
		var have, now os.FileInfo
		if have, err = f.Stat(); err == nil {
			if now, err = os.Stat(path); err == nil && os.SameFile(have, now) {
				return f, nil
			}
		}
	}
	return nil, errors.Join(fmt.Errorf("the key ring %s is being changed by another command: try again", path), err, f.Close())
}

// replaceFile gives the file at path, which old is, another text.
func replaceFile(old *os.File, path string, text []byte) error {
	info, err := old.Stat()
	if err != nil {
		return fmt.Errorf("stat the key ring: %w", err)
	}
	if err := datafile.Replace(path, text, func(f *os.File) error {
		if err := sameOwner(f, info); err != nil {
			return err
		}
		return f.Chmod(info.Mode().Perm()) // after the owner, whose change may take bits away
	}); err != nil {
		return fmt.Errorf("write the key ring: %w", err)
	}
	return nil
}

// sameOwner gives a file the owner of another one, where it has not got it: the
// node must be able to read what root wrote.
func sameOwner(f *os.File, as os.FileInfo) error {
	want, ok := as.Sys().(*syscall.Stat_t)
	if !ok {
		return nil
	}
	info, err := f.Stat()
	if err != nil {
		return err
	}
	if have, ok := info.Sys().(*syscall.Stat_t); ok && have.Uid == want.Uid && have.Gid == want.Gid {
		return nil
	}
	if err := f.Chown(int(want.Uid), int(want.Gid)); err != nil {
		return fmt.Errorf("keep the owner of the key ring: %w; run this as its owner or as root", err)
	}
	return nil
}
