package lifecycle

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"net"
	"os"
	"path/filepath"
	"syscall"

	"golang.org/x/sys/unix"

	"example.com/belfry/cmd/internal/node/datadir"
	"example.com/belfry/config"
	"example.com/belfry/dispatch/boltfile"
)

// Check returns the problems that would make a start with this configuration fail. It
// writes nothing. A node that already runs with the data directory, and so holds the
// addresses, is only a warning.
func Check(ctx context.Context, c config.Config) (warnings []string, err error) {
	errs := []error{writableData(c.DataDir), datadir.CheckBackupKey(c)}
	if errs[0] == nil {
		errs = append(errs, datadir.CheckRecovery(c.DataDir))
	}
	runs := errs[0] == nil && nodeRuns(c.DataDir)
	if runs {
		warnings = append(warnings, "--data-dir: a node is running with "+c.DataDir+": restart it to apply this configuration")
	}
	// Only the Raft log knows the members, and a running node has locked it.
	if _, err := os.Stat(filepath.Join(c.DataDir, datadir.ConfigFile)); err == nil && c.BootstrapsAlone() {
		warnings = append(warnings, "--bootstrap: remove it, unless this is the first start after a restore: a member of a larger cluster does not start with it and without --join")
	}
	for _, a := range []struct{ flag, addr string }{{"--api-addr", c.APIAddr}, {"--admin-addr", c.AdminAddr}, {"--peer-addr", c.PeerAddr}} {
		if a.addr == "" {
			continue
		}
		l, err := Listen(ctx, a.flag, a.addr)
		if err == nil {
			defer func() { _ = l.Close() }() // until the others are bound: two may be the same
		} else if taken := errors.Is(err, syscall.EADDRINUSE); !taken || !runs {
			errs = append(errs, addressError(a.flag, a.addr, err))
		}
	}
	return warnings, errors.Join(errs...)
}

// Listen binds the address of a flag. Its error says what to do.
func Listen(ctx context.Context, flag, addr string) (net.Listener, error) {
	var lc net.ListenConfig
	l, err := lc.Listen(ctx, "tcp", addr)
	if err != nil {
		return nil, fmt.Errorf("%s: cannot listen on %s: %w; choose another address with %s", flag, addr, err, flag)
	}
	return l, nil
}

func addressError(flag, addr string, err error) error {
	_, port, _ := net.SplitHostPort(addr)
	switch {
	case errors.Is(err, syscall.EADDRINUSE):
		return fmt.Errorf("%s is already in use: stop the other program, or choose another address with %s", addr, flag)
	case errors.Is(err, syscall.EADDRNOTAVAIL):
		return fmt.Errorf("%s: %s is not an address of this machine: \"ip address\" lists its addresses", flag, addr)
	case errors.Is(err, syscall.EACCES):
		return fmt.Errorf("%s: port %s requires privileges that this user lacks: choose one above 1023, or give the program CAP_NET_BIND_SERVICE", flag, port)
	}
	return err
}

// writableData returns an error if this user cannot use or create the data directory.
func writableData(dir string) error {
	for at := dir; ; at = filepath.Dir(at) {
		_, err := os.Stat(at)
		if errors.Is(err, fs.ErrNotExist) && at != filepath.Dir(at) {
			continue
		}
		if err == nil {
			err = access(at, unix.W_OK|unix.X_OK)
		}
		switch {
		case err != nil && at == dir:
			return fmt.Errorf("--data-dir: this user cannot write to %s: %w", dir, err)
		case err != nil:
			return fmt.Errorf("--data-dir: this user cannot create %s: %w", dir, err)
		case at != dir:
			return nil
		}
		break
	}
	// Files that another user has created, root for example, keep a node from starting.
	for _, pattern := range []string{"*", "raft/*", "raft/*/*"} {
		files, err := filepath.Glob(filepath.Join(dir, pattern))
		if err != nil {
			return fmt.Errorf("--data-dir: %w", err)
		}
		for _, f := range files {
			if err := access(f, unix.R_OK|unix.W_OK); err != nil && !errors.Is(err, fs.ErrNotExist) {
				return fmt.Errorf("--data-dir: this user cannot write to %s: %w; change its owner to that of the directory", f, err)
			}
		}
	}
	return nil
}

func access(path string, mode uint32) error {
	return unix.Faccessat(unix.AT_FDCWD, path, mode, unix.AT_EACCESS)
}

// nodeRuns reports whether a process has the state of a data directory open.
func nodeRuns(dir string) bool {
	f, err := os.Open(filepath.Join(dir, datadir.ConfigFile)) //nolint:gosec // the data directory is the operator's
	if err != nil {
		return false
	}
	defer func() { _ = f.Close() }() // releases the lock
	free, err := boltfile.Lock(f, unix.LOCK_SH)
	return err == nil && !free
}
