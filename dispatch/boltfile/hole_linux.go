package boltfile

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"syscall"

	"golang.org/x/sys/unix"
)

// readAhead has a mapping read all of its file at once.
const readAhead = unix.MAP_POPULATE

// punchHole gives the blocks of a part of a file back. The part reads as zeros.
func punchHole(f *os.File, at, n int64) error {
	for {
		err := unix.Fallocate(int(f.Fd()), unix.FALLOC_FL_PUNCH_HOLE|unix.FALLOC_FL_KEEP_SIZE, at, n)
		switch {
		case errors.Is(err, unix.EINTR):
			continue
		case errors.Is(err, unix.EOPNOTSUPP) || errors.Is(err, unix.ENOSYS):
			return fmt.Errorf("this file system cannot make holes: %w", errors.ErrUnsupported)
		case err != nil:
			return fmt.Errorf("make a hole in %s: %w", f.Name(), err)
		}
		return nil
	}
}

func allocated(f fs.FileInfo) int64 {
	if st, ok := f.Sys().(*syscall.Stat_t); ok {
		return st.Blocks * 512 // whatever the file system has
	}
	return f.Size()
}
