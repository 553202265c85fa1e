package dispatchtest

import (
	"runtime"
	"strconv"
	"syscall"
	"testing"
)

// ReservePort returns a loopback port that refuses connections until the test starts a
// server on it, and again when that has stopped.
//
// On Linux a socket stays bound to the port, without listening, until the test ends. So the
// kernel gives it to no other test, while a server that sets SO_REUSEADDR, as nearly all do,
// can listen on it. Other systems allow no second bind, so there the port is only free now.
func ReservePort(tb testing.TB) int {
	tb.Helper()
	check := func(err error) {
		if err != nil {
			tb.Fatalf("reserve a port: %v", err)
		}
	}
	fd, err := syscall.Socket(syscall.AF_INET, syscall.SOCK_STREAM, 0)
	check(err)
	syscall.CloseOnExec(fd)
	release := func() { check(syscall.Close(fd)) }
	if runtime.GOOS == "linux" {
		tb.Cleanup(release)
	} else {
		defer release()
	}
	check(syscall.SetsockoptInt(fd, syscall.SOL_SOCKET, syscall.SO_REUSEADDR, 1))
	check(syscall.Bind(fd, &syscall.SockaddrInet4{Addr: [4]byte{127, 0, 0, 1}}))
	bound, err := syscall.Getsockname(fd)
	check(err)
	return bound.(*syscall.SockaddrInet4).Port
}

// ReserveAddress is [ReservePort] as host and port.
func ReserveAddress(tb testing.TB) string {
	tb.Helper()
	return "127.0.0.1:" + strconv.Itoa(ReservePort(tb))
}
