package bench

import (
	"net"
	"testing"

	"golang.org/x/sys/unix"
)

// The listener that serves all loopback addresses gets nothing from other interfaces.
func TestSite_staysOnLoopback(t *testing.T) {
	t.Parallel()
	s, err := newSite(t.Context(), loopback+":0", "")
	if err != nil {
		t.Fatal(err)
	}
	l, _, err := s.listen(t.Context(), 0)
	if err != nil {
		t.Fatal(err)
	}
	defer l.Close()
	var device string
	raw, _ := l.(*net.TCPListener).SyscallConn()
	raw.Control(func(fd uintptr) { device, err = unix.GetsockoptString(int(fd), unix.SOL_SOCKET, unix.SO_BINDTODEVICE) })
	if device != "lo" && !l.Addr().(*net.TCPAddr).IP.IsLoopback() {
		t.Errorf("listens at %s on device %q: %v", l.Addr(), device, err)
	}
}
