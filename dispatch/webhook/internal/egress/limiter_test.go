package egress

import (
	"fmt"
	"strings"
	"sync/atomic"
	"testing"
	"time"
)

// INV egress-idle-yields.
func TestLimiter_full(t *testing.T) {
	t.Parallel()
	for _, manner := range fullManners {
		for _, each := range []time.Duration{time.Millisecond, 8 * time.Second} {
			inWorld(t, fmt.Sprint(manner, "/", each), func(t *testing.T, w *world) {
				t.Helper()
				w.with(func() { w.places, w.whenFull = 10, manner })
				if took := w.wave(15, each); took > each+3*time.Second {
					t.Errorf("the last tunnel opened after %s", took)
				}
				if each > time.Second {
					return // the limit has been raised in between
				}
				if took := w.wave(40, each); took > 100*time.Millisecond || w.Limit() != 9 || !strings.Contains(w.log.String(), "is full") {
					t.Errorf("the second wave took %s; limit %d; log:\n%s", took, w.Limit(), w.log.String())
				}
				w.reply("denied", "403 No")
				w.want("denied", attempt, false)

				w.with(func() { w.places = 1000 })
				for pass(idleHold); w.Limit() < 40; pass(growPause) {
					w.wave(40, each)
				}
				pass(limitLife)
				if w.Limit() != 0 {
					t.Errorf("limit %d", w.Limit())
				}
			})
		}
	}
}

// Idle tunnels make room for other nodes too, and a frozen proxy leaves no limit behind.
func TestLimiter_withoutDials(t *testing.T) {
	t.Parallel()
	inWorld(t, "other nodes", func(t *testing.T, w *world) {
		t.Helper()
		go w.Run(t.Context())
		w.with(func() { w.places, w.whenFull = 10, "wait" })
		w.wave(10, 0)
		var served atomic.Int32
		for range 5 {
			go func() {
				if _, _, err := w.accept(t.Context()); err == nil {
					served.Add(1)
				}
			}()
		}
		pass(openProbe + downProbe + probeTimeout)
		if served.Load() != 5 || w.Outage() != nil {
			t.Errorf("%d of another node's dials were served; outage: %v", served.Load(), w.Outage())
		}
	})
	inWorld(t, "frozen", func(t *testing.T, w *world) {
		t.Helper()
		w.wave(10, 0)
		w.with(func() { w.frozen = true })
		w.want("a", pending, true)
		if w.Limit() != 0 {
			t.Errorf("limit %d", w.Limit())
		}
	})
}

// One account with busy tunnels cannot keep the others out.
func TestLimiter_shares(t *testing.T) {
	t.Parallel()
	inWorld(t, "", func(t *testing.T, w *world) {
		t.Helper()
		w.health.limiter.setFull(5)
		tunnels := make(chan *Tunnel, 8)
		for _, host := range []string{"a", "a", "a", "a", "a", "a", "b"} {
			go func() {
				if t, _ := w.get(host); t != nil {
					tunnels <- t
				}
			}()
			pass(2 * time.Millisecond)
			if host == "a" && len(tunnels) > 0 {
				first := <-tunnels
				tunnels <- first
				if first.Yield(false) {
					t.Fatal("a busy tunnel yields to its own destination")
				}
			}
		}
		first, second := <-tunnels, <-tunnels
		if !first.Yield(false) || second.Yield(false) {
			t.Fatal("want one tunnel to yield")
		}
		first.Close()
		pass(2 * time.Millisecond)
		<-tunnels
		<-tunnels
		if len(tunnels) != 1 || (<-tunnels).to.Account != "b" {
			t.Error("the place did not go to the other account")
		}
	})
}

// INV egress-idle-yields.
func TestLimiter_tiny(t *testing.T) {
	t.Parallel()
	for _, manner := range []string{"wait", "close", "403 No", "503 No"} {
		for _, places := range []int{1, 2} {
			inWorld(t, fmt.Sprint(manner, "/", places), func(t *testing.T, w *world) {
				t.Helper()
				w.with(func() { w.places, w.whenFull = places, manner })
				for range 3 {
					if took := w.wave(6, 10*time.Millisecond); took > 5*time.Second {
						t.Errorf("the last tunnel opened after %s", took)
					}
					pass(proofAge)
				}
			})
		}
	}
}

// squid's maxconn counts all nodes behind one address together, and its 403 looks like a rule's.
func TestLimiter_filledByOtherNodes(t *testing.T) {
	t.Parallel()
	inWorld(t, "for a moment", func(t *testing.T, w *world) {
		t.Helper()
		w.wave(4, 0)
		w.health.limiter.closeIdle(2) // so the proxy has just had room for more
		w.with(func() { w.places, w.whenFull = w.taken, "403 No" })
		time.AfterFunc(2*time.Millisecond, func() { w.with(func() { w.places = 0 }) })
		w.want("a", sent, false)
	})
	inWorld(t, "before the first tunnel", func(t *testing.T, w *world) {
		t.Helper()
		w.reply("*", "403 No")
		time.AfterFunc(1500*time.Microsecond, func() { w.reply("*", "") })
		w.want("a", sent, false)
	})
	for name, tt := range map[string]struct {
		limited bool
		after   time.Duration
		want    string
	}{
		"just after a tunnel":  {false, 0, pending},
		"known to be small":    {true, limitLife - time.Minute, pending},
		"no longer known":      {true, limitLife, attempt},
		"never known as small": {false, proofAge, attempt},
	} {
		inWorld(t, name, func(t *testing.T, w *world) {
			t.Helper()
			w.wave(4, 0)
			if tt.limited {
				w.health.limiter.setFull(4)
			}
			pass(tt.after)
			w.reply("*", "403 No") // they take every place that becomes free
			w.want("a", tt.want, false)
			w.want("a1", tt.want, false)
			w.reply("*", "")
			w.want("a", sent, false)
		})
	}
}

// tinyproxy has one status for a webhook that has gone and for the canary.
func TestLimiter_limitHidesNoDeadWebhook(t *testing.T) {
	t.Parallel()
	inWorld(t, "", func(t *testing.T, w *world) {
		t.Helper()
		w.want("a", sent, false)
		w.health.limiter.closeIdle(1)
		w.health.limiter.setFull(10)
		w.reply("*", "500 Unable to connect")
		w.want("a", attempt, false)
		w.want("a", attempt, false)
	})
}
