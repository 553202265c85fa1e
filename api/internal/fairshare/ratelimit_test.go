package fairshare

import (
	"fmt"
	"net/netip"
	"testing"
	"time"
)

// The number of buckets is bounded; a caller that keeps coming keeps its own.
func TestBuckets_bounded(t *testing.T) {
	t.Parallel()
	now := time.Unix(0, 0)
	b := NewBuckets(BucketOptions{Quota: 2, Seconds: 2, Size: 10, Now: func() time.Time { return now }})
	for i := range 1000 {
		b.Take(fmt.Sprint(i))
		if i%3 == 0 {
			b.Take("steady")
		}
		if b.of.Len() > 10 {
			t.Fatalf("%d buckets, the limit is 10", b.of.Len())
		}
	}
	if b.Take("steady") == 0 {
		t.Error("a caller that keeps coming got a new bucket")
	}
	now = now.Add(2 * time.Second)
	b.Take("new")
	if b.of.Len() != 10 {
		t.Errorf("%d buckets are kept: those that have only just refilled must stay", b.of.Len())
	}
	now = now.Add(2*time.Second + idle)
	b.Take("newer")
	if b.of.Len() != 1 {
		t.Errorf("%d buckets are kept, though all but one are idle", b.of.Len())
	}
}

// Ten wrong passwords for one name from one network, a hundred for all names,
// in five minutes; the right one waits too.
func TestLogins_limits(t *testing.T) {
	t.Parallel()
	now := time.Unix(0, 0)
	a, b := netip.MustParseAddr("2001:db8::1"), netip.MustParseAddr("2001:db8::2:3") // one /64
	g := NewLogins(10, 5*time.Minute, 20_000, func() time.Time { return now })
	for i := range 10 {
		if wait := g.Allow(a, "ana"); wait > 0 {
			t.Fatalf("failure %d must wait %v", i, wait)
		}
		g.Failed(a, "ana")
		now = now.Add(time.Second)
	}
	if wait := g.Allow(b, "ana"); wait != 5*time.Minute-10*time.Second {
		t.Errorf("after 10 failures: %v", wait)
	}
	if g.Allow(a, "ben") > 0 || g.Allow(netip.MustParseAddr("2001:db8:0:1::1"), "ana") > 0 {
		t.Error("another name or another network must wait")
	}
	for i := range 90 {
		if g.Allow(a, "ben") > 0 {
			t.Fatalf("failure %d of the network must wait", i)
		}
		g.Failed(a, fmt.Sprint("user-", i))
	}
	if g.Allow(a, "ben") == 0 {
		t.Error("100 failures of one network for many names are not limited")
	}
	now = now.Add(5 * time.Minute)
	if g.Allow(a, "ana") > 0 || g.Allow(a, "ben") > 0 {
		t.Error("the window does not end")
	}

	// Who has signed in from there may go wrong more often, and not without end.
	g.Succeeded(a, "ana")
	for i := range 100 {
		if g.Allow(b, "ana") > 0 {
			t.Fatalf("failure %d of a known name must wait", i)
		}
		g.Failed(a, "ana")
	}
	if g.Allow(a, "ana") == 0 || g.Allow(netip.MustParseAddr("2001:db8:0:1::1"), "ana") > 0 {
		t.Error("100 failures of a known name are not limited, or count elsewhere")
	}
	now = now.Add(knownFor)
	for range 10 {
		g.Failed(a, "ana")
	}
	if g.Allow(a, "ana") == 0 {
		t.Error("a network is known for ever")
	}
}

func TestLogins_bounded(t *testing.T) {
	t.Parallel()
	g := NewLogins(10, 5*time.Minute, 10, time.Now)
	for i := range 500 {
		g.Failed(netip.AddrFrom4([4]byte{10, 0, byte(i >> 8), byte(i)}), "ana")
		g.Succeeded(netip.AddrFrom4([4]byte{10, 0, byte(i >> 8), byte(i)}), "ana")
		if n := max(g.failures.Len(), g.known.Len()); n > 10 {
			t.Fatalf("%d counts, the limit is 10", n)
		}
	}
}

// A lockout lasts until the table is full of newer failures, whatever others ask meanwhile.
func TestLogins_floodKeepsLockout(t *testing.T) {
	t.Parallel()
	const size = 20
	g := NewLogins(1, time.Hour, size, time.Now)
	a, other := netip.MustParseAddr("192.0.2.1"), netip.MustParseAddr("192.0.2.2")
	for i := range size {
		g.Failed(other, fmt.Sprint("earlier-", i))
	}
	g.Failed(a, "ana")
	for i := range size {
		g.Allow(other, fmt.Sprint("earlier-", i))
	}
	for i := range size - 3 { // ana and the two networks have the other counts
		g.Failed(other, fmt.Sprint("later-", i))
	}
	if g.Allow(a, "ana") == 0 {
		t.Error("the lockout has ended early")
	}
}
