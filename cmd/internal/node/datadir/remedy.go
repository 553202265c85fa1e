package datadir

import (
	"errors"
	"fmt"
	"path/filepath"
	"strings"
	"syscall"

	"example.com/belfry/fsm/datafile"
)

// WithRemedy adds the remedy to an error that comes from a lack of memory, descriptors, space
// or permission in the data directory.
func WithRemedy(err error, dataDir string) error {
	return withRemedy(err, "--data-dir", dataDir, "start belfry again")
}

// withRemedy is WithRemedy for any directory. kind names its purpose, and again the next step.
func withRemedy(err error, kind, dir, again string) error {
	lack, place := datafile.Lacking(err), kind+" "+dir
	if errors.Is(lack, syscall.EACCES) && !strings.Contains(err.Error(), filepath.Clean(dir)+"/") {
		return err // a port, or a file elsewhere
	}
	remedy, ok := map[error]string{
		syscall.ENOSPC: "the disk is full: free some space in the file system of " + place + " or make it larger",
		syscall.EDQUOT: "the disk quota of belfry's user is used up: raise it, or free some space in " + place,
		syscall.EFBIG:  "a file has reached the size limit: raise it (ulimit -f, LimitFSIZE= of systemd)",
		syscall.EROFS:  "the file system of " + place + " is read-only: check the kernel log for the cause, mount it for writing",
		syscall.EMFILE: "belfry has used up its file descriptors: raise the limit (ulimit -n, LimitNOFILE= of systemd)",
		syscall.ENFILE: "the machine has used up its file descriptors: raise fs.file-max, or stop programs that have many open",
		syscall.ENOMEM: "belfry is out of memory or address space: add memory or lift the limit (ulimit -v, LimitAS= of systemd)",
		syscall.EACCES: "belfry's user must own " + place + " and all in it: run belfry as the owner or change the owner",
	}[lack]
	if !ok {
		return err
	}
	return fmt.Errorf("%w; %s, and %s", err, remedy, again)
}

// backupError is an error about the temporary files of a backup. Its text does not call them a data directory.
type backupError struct{ error }

// Error implements error.
func (e backupError) Error() string {
	return adviceError{e.error, datafile.AdviceDamaged, "use another backup"}.Error()
}

// Unwrap returns the original error.
func (e backupError) Unwrap() error { return e.error }
