package process

import (
	"net"
	"net/netip"
	"os"
	"testing"
)

func TestSocketOwner(t *testing.T) {
	t.Parallel()
	l, err := net.Listen("tcp", "127.0.0.1:0")
	must(t, err)
	defer func() { _ = l.Close() }()
	c, err := net.Dial("tcp", l.Addr().String())
	must(t, err)
	defer func() { _ = c.Close() }()
	far, near := netip.MustParseAddrPort(c.LocalAddr().String()), netip.MustParseAddrPort(l.Addr().String())
	var owners socketOwners
	pid, err := owners.find(far, near, map[int]string{os.Getppid(): "other", os.Getpid(): "me"})
	if err != nil || pid != os.Getpid() {
		t.Errorf("the connection belongs to %d, %v; want %d", pid, err, os.Getpid())
	}
	clear(owners.pids)
	for d := range owners.targets {
		owners.targets[d] = "a file that was closed since"
	}
	if _, err := owners.find(far, near, map[int]string{os.Getpid(): "me"}); err != nil {
		t.Errorf("a socket with a reused descriptor: %v", err)
	}
	if pid, err := owners.find(far, near, map[int]string{os.Getppid(): "other"}); err == nil {
		t.Errorf("the connection belongs to %d", pid)
	}
	nowhere := netip.MustParseAddrPort("127.0.0.1:1")
	if _, err := owners.find(nowhere, near, map[int]string{os.Getpid(): "me"}); err == nil {
		t.Error("a connection that is not there has an owner")
	}
}

func TestSocketOwner_burstSharesOneScan(t *testing.T) { //nolint:paralleltest // a descriptor that another test closes causes a scan
	l, err := net.Listen("tcp", "127.0.0.1:0")
	must(t, err)
	defer func() { _ = l.Close() }()
	var owners socketOwners
	for burst := range 2 {
		var ends []netip.AddrPort
		for range 10 {
			c, err := net.Dial("tcp", l.Addr().String())
			must(t, err)
			t.Cleanup(func() { _ = c.Close() })
			ends = append(ends, netip.MustParseAddrPort(c.LocalAddr().String()))
		}
		for i, end := range ends {
			pid, err := owners.find(end, netip.MustParseAddrPort(l.Addr().String()), map[int]string{os.Getpid(): "me"})
			must(t, err)
			const mark = "a scan forgets this"
			if scanned := owners.pids[mark] == 0; pid != os.Getpid() || scanned != (i == 0) {
				t.Errorf("burst %d, connection %d: pid %d, scanned: %v", burst, i, pid, scanned)
			}
			owners.pids[mark] = pid
		}
	}
}
