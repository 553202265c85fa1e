package process

import (
	"errors"
	"net"
	"net/netip"
	"syscall"
	"testing"
)

func TestFreePort_isNotHandedOutTwice(t *testing.T) {
	seen := map[string]bool{}
	for range maxClaims {
		addr, err := freePort()
		if err != nil {
			t.Fatal(err)
		}
		if seen[addr] {
			t.Fatalf("%s was handed out again after %d ports", addr, len(seen))
		}
		seen[addr] = true
	}
}

func TestFreePort_staysClaimedUpToTheLimit(t *testing.T) {
	take := func() netip.AddrPort {
		addr, err := freePort()
		if err != nil {
			t.Fatal(err)
		}
		return netip.MustParseAddrPort(addr)
	}
	first := take()
	for range maxClaims - 1 {
		take()
	}
	if _, err := net.ListenUDP("udp", net.UDPAddrFromAddrPort(first)); !errors.Is(err, syscall.EADDRINUSE) {
		t.Fatalf("claim %s at the limit: got %v, want address in use", first, err)
	}
	oldest := claims.held[0]
	take()
	if err := oldest.Close(); !errors.Is(err, net.ErrClosed) {
		t.Errorf("close the oldest claim beyond the limit: got %v, want already closed", err)
	}
}

func TestFreePorts_claimsEachOffset(t *testing.T) {
	offsets := []int{0, 1, 100}
	base, err := FreePorts(offsets...)
	if err != nil {
		t.Fatal(err)
	}
	for _, offset := range offsets {
		if _, err := claimPort(loopback, base+offset); !errors.Is(err, syscall.EADDRINUSE) {
			t.Errorf("claim offset %d again: got %v, want address in use", offset, err)
		}
	}
}
