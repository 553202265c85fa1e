package bench

import (
	"errors"
	"syscall"
)

// onlyLoopback ties a socket to the loopback interface before it is bound, so that with the
// wildcard address it serves 127.0.0.0/8 and no other machine. Before Linux 5.7 only root may.
func onlyLoopback(_, _ string, c syscall.RawConn) error {
	var refused error
	err := c.Control(func(fd uintptr) { refused = syscall.BindToDevice(int(fd), "lo") })
	return errors.Join(err, refused)
}
