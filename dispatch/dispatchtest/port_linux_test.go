package dispatchtest

import (
	"errors"
	"net"
	"syscall"
	"testing"
)

func TestReserveAddress_servesOnlyWhileListenedOn(t *testing.T) {
	t.Parallel()
	address := ReserveAddress(t)
	for range 2 {
		if _, err := net.Dial("tcp", address); !errors.Is(err, syscall.ECONNREFUSED) {
			t.Fatalf("without a server: %v", err)
		}
		l, err := net.Listen("tcp", address)
		if err != nil {
			t.Fatal(err)
		}
		c, err := net.Dial("tcp", address)
		if err != nil {
			t.Fatal(err)
		}
		if err := errors.Join(c.Close(), l.Close()); err != nil {
			t.Fatal(err)
		}
	}
}

// Of ports that were merely closed, dozens would be handed out again.
func TestReserveAddress_isNotHandedOut(t *testing.T) {
	t.Parallel()
	reserved := map[string]bool{}
	for range 200 {
		reserved[ReserveAddress(t)] = true
	}
	if len(reserved) != 200 {
		t.Errorf("%d different addresses, want 200", len(reserved))
	}
	for range 2000 {
		l, err := net.Listen("tcp", "127.0.0.1:0")
		if err != nil {
			t.Fatal(err)
		}
		if reserved[l.Addr().String()] {
			t.Errorf("%s was handed out", l.Addr())
		}
		_ = l.Close()
	}
}
