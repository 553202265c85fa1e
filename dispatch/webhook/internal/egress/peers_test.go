package egress

import (
	"context"
	"sync"
	"testing"
	"time"
)

// INV egress-idle-yields: also for a node that has never had a tunnel.
func TestPeers_makeWay(t *testing.T) {
	t.Parallel()
	for _, manner := range fullManners {
		inWorld(t, manner, func(t *testing.T, w *world) {
			t.Helper()
			w.with(func() { w.places, w.whenFull = 10, manner })
			w.wave(10, 0)
			pass(time.Minute)
			if took := w.join(t).wave(3, 0); took > 2*probeTimeout {
				t.Errorf("the last tunnel opened after %s", took)
			}
		})
	}
}

// INV egress-peer-needs-evidence.
func TestPeers_listOfAllowedHosts(t *testing.T) {
	t.Parallel()
	inWorld(t, "", func(t *testing.T, w *world) {
		t.Helper()
		w.wave(10, 0)
		w.with(func() { w.replies = map[string]string{"denied": "403 No", canaryHost: "403 No"} })
		other := w.join(t)
		other.want("denied", attempt, false)
		if len(w.idle) != 10 || w.Limit()+other.Limit() != 0 {
			t.Errorf("%d tunnels are kept; limits %d and %d", len(w.idle), w.Limit(), other.Limit())
		}
	})
}

// A proxy that fails all nodes is not taken for a full one, and tunnels that still work are kept.
func TestPeers_outage(t *testing.T) {
	t.Parallel()
	for reply, kept := range map[string]int{password: 40, blockPage: 36, "frozen": 0} {
		inWorld(t, reply, func(t *testing.T, w *world) {
			t.Helper()
			other := w.join(t)
			w.wave(40, 0)
			other.wave(40, 0)
			w.with(func() { w.replies["*"], w.frozen = reply, reply == "frozen" })
			began := time.Now()
			var insisting sync.WaitGroup
			for _, n := range w.nodes {
				insisting.Go(func() {
					if _, got := n.insist("a"); got != pending {
						t.Error(got)
					}
				})
			}
			insisting.Wait()
			for _, n := range w.nodes {
				if o := n.Outage(); o == nil || o.Since.Sub(began) > fullAge || len(n.idle) < kept {
					t.Errorf("outage: %+v; %d tunnels are kept", o, len(n.idle))
				}
			}
		})
	}
}

func TestPeers_silent(t *testing.T) {
	t.Parallel()
	inWorld(t, "", func(t *testing.T, w *world) {
		t.Helper()
		w.health.peers = func(ctx context.Context, _ bool) bool {
			<-ctx.Done()
			return false
		}
		w.reply("*", "403 No")
		began := time.Now()
		w.want("a", attempt, false)
		if time.Since(began) > minStrikes*probeTimeout+time.Second {
			t.Errorf("it took %s", time.Since(began))
		}
	})
}
