package webhook

import (
	"net"
	"syscall"

	"golang.org/x/sys/unix"
)

// canPeek reports whether quiet can inspect a socket on this platform.
const canPeek = true

// quiet reports whether the other side has neither closed a connection that
// waits for a request nor written to it. It takes nothing away from the
// goroutine that reads the connection. What has no socket is quiet.
func quiet(c net.Conn) bool {
	silent := true
	err := onSocket(c, func(fd int) {
		// Unlike recvfrom, this allocates no address.
		n, _ := unix.Poll([]unix.PollFd{{Fd: int32(fd), Events: unix.POLLIN}}, 0) //nolint:gosec // a descriptor
		silent = n <= 0
	})
	return err == nil && silent
}

// ignored reports whether the other side has acknowledged nothing of what was
// written. Where more clients connect than a server has room for, its kernel
// resets connections that the server has never seen.
func ignored(c net.Conn) bool {
	nothing := false
	err := onSocket(c, func(fd int) {
		info, err := unix.GetsockoptTCPInfo(fd, unix.IPPROTO_TCP, unix.TCP_INFO)
		nothing = err == nil && info.Bytes_acked <= 1 // the SYN
	})
	return err == nil && nothing
}

// onSocket calls f if c has a socket.
func onSocket(c net.Conn, f func(fd int)) error {
	sc, ok := c.(syscall.Conn)
	if !ok {
		return nil
	}
	raw, err := sc.SyscallConn()
	if err != nil {
		return err
	}
	return raw.Control(func(fd uintptr) { f(int(fd)) })
}
