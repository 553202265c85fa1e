package datadir

import (
	"errors"
	"strings"
	"syscall"
)

// remedied is an error with its remedy.
type remedied struct {
	error

	remedy string
}

// adviceOnDamage is what the stores say of a file that they cannot open. On a full
// disk nobody should empty the data directory.
const adviceOnDamage = "; if it is damaged, let this node join again with an empty data directory"

// Error implements error.
func (r *remedied) Error() string {
	return strings.ReplaceAll(r.error.Error(), adviceOnDamage, "") + "; " + r.remedy
}

// Unwrap gives the error itself.
func (r *remedied) Unwrap() error { return r.error }

// lacking finds in an error text which resource the operating system ran out of; nil: none.
func lacking(text string) error {
	for _, e := range []syscall.Errno{syscall.ENOSPC, syscall.EDQUOT, syscall.EROFS, syscall.ENFILE, syscall.EMFILE} { // the text of EMFILE begins that of ENFILE
		if strings.Contains(text, e.Error()) {
			return e
		}
	}
	return nil
}

// WithRemedy adds the remedy to an error of the operating system. Raft passes on only the text of one.
func WithRemedy(err error, dataDir string) error {
	if err == nil {
		return nil
	}
	cause := errors.Join(err, lacking(err.Error()))
	for _, r := range []struct {
		cause  error
		remedy string
	}{
		{syscall.ENOSPC, "the disk is full: free some space in the file system of --data-dir " + dataDir + " or make it larger, and start belfry again"},
		{syscall.EDQUOT, "the disk quota of belfry's user is used up: raise it, or free some space in --data-dir " + dataDir + ", and start belfry again"},
		{syscall.EROFS, "the file system of --data-dir " + dataDir + " is read-only: check the kernel log for the cause, mount it for writing, and start belfry again"},
		{syscall.EMFILE, "belfry has used up its file descriptors: raise the limit (ulimit -n, LimitNOFILE= of systemd) and start it again"},
		{syscall.ENFILE, "the machine has used up its file descriptors: raise fs.file-max, or stop programs that have many open, and start belfry again"},
	} {
		if errors.Is(cause, r.cause) {
			return &remedied{err, r.remedy}
		}
	}
	return err
}
