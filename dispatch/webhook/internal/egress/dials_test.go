package egress

import (
	"fmt"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"example.com/belfry/fsm/job"
)

// deadFor is how long the proxy tries to reach a dead host.
const deadFor = 131 * time.Second

// hang has the account a ask for tunnels to hosts that never answer, so many at a time, until the
// test ends. It returns the count of attempts.
func (w *world) hang(hosts, each int) *atomic.Int32 {
	var attempts atomic.Int32
	w.t.Cleanup(func() { pass(3 * probeTimeout) })
	for i := range hosts * each {
		host := fmt.Sprint("a", i%hosts)
		w.reply(host, "dead")
		go func() {
			for ; w.t.Context().Err() == nil; job.Sleep(w.t.Context(), time.Second) {
				if _, got := w.get(host); got == attempt {
					attempts.Add(1)
				}
			}
		}()
	}
	return &attempts
}

// wantOthers has another account ask for a new tunnel again and again.
func (w *world) wantOthers(during, within time.Duration) {
	w.t.Helper()
	for end := time.Now().Add(during); time.Now().Before(end); pass(7 * time.Second) {
		began := time.Now()
		t, got := w.get("b")
		for ; got == pending && time.Since(began) < within; t, got = w.get("b") {
			time.Sleep(time.Second)
		}
		if got != sent || time.Since(began) > within || w.Outage() != nil {
			w.t.Fatalf("%s after %s, %s before the end; outage: %v", got, time.Since(began), time.Until(end), w.Outage())
		}
		t.Close()
	}
}

// INV egress-dials-leave-room.
func TestDials_deadHosts(t *testing.T) {
	t.Parallel()
	for _, manner := range []string{"wait", "close", "403 No"} {
		for _, places := range []int{10, 40} {
			inWorld(t, fmt.Sprint(manner, "/", places), func(t *testing.T, w *world) {
				t.Helper()
				go w.Run(t.Context())
				w.with(func() { w.places, w.whenFull = places, manner })
				w.want("b0", sent, false)
				attempts := w.hang(places+5, 1)
				w.wantOthers(limitLife, 2*time.Second)
				if int(attempts.Load()) < places || w.Busy() {
					t.Errorf("%d attempts; busy: %t", attempts.Load(), w.Busy())
				}
				w.want("a-good", sent, false)
				if !strings.Contains(w.log.String(), "account=a") {
					t.Errorf("log:\n%s", w.log.String())
				}
			})
		}
	}
}

// INV egress-dials-leave-room: a proxy turns spares away while it counts those of the step before,
// and has room for the probe a moment later.
func TestDials_sparesTurnedAway(t *testing.T) {
	t.Parallel()
	for _, manner := range []string{"close", "403 No"} {
		inWorld(t, manner, func(t *testing.T, w *world) {
			t.Helper()
			w.places, w.whenFull, w.lag = 40, manner, func() time.Duration { return time.Nanosecond }
			w.hang(45, 1)
			w.wantOthers(time.Minute/2, 2*time.Second)
		})
	}
}

// A large proxy delays an account once, by a second.
func TestDials_largeProxy(t *testing.T) {
	t.Parallel()
	for _, hosts := range []int{minDials - 1, minDials, maxDials + 1} {
		inWorld(t, fmt.Sprint(hosts), func(t *testing.T, w *world) {
			t.Helper()
			attempts := w.hang(hosts, 1)
			pass(time.Millisecond)
			began := time.Now()
			w.want("a-good", sent, false)
			if took := time.Since(began); took > 1100*time.Millisecond || took > time.Millisecond != (hosts >= minDials) {
				t.Errorf("it took %s", took)
			}
			pass(40 * time.Second)
			if int(attempts.Load()) != hosts {
				t.Errorf("%d attempts", attempts.Load())
			}
		})
	}
}

// One host that never answers takes few places, and all its requests time out as they would without a proxy.
func TestDials_oneAddress(t *testing.T) {
	t.Parallel()
	inWorld(t, "", func(t *testing.T, w *world) {
		t.Helper()
		w.with(func() { w.places, w.whenFull = minDials+1, "wait" })
		attempts := w.hang(1, 40)
		pass(time.Second)
		w.want("b", sent, false)
		w.with(func() { w.places++ })
		pass(30 * time.Second)
		if attempts.Load() != 40 || w.Busy() || w.Limit() != 0 {
			t.Errorf("%d attempts; busy: %t; limit %d", attempts.Load(), w.Busy(), w.Limit())
		}
	})
}

// The dials that a frozen proxy has lost hold nobody back for long.
func TestDials_afterFreeze(t *testing.T) {
	t.Parallel()
	inWorld(t, "", func(t *testing.T, w *world) {
		t.Helper()
		go w.Run(t.Context())
		w.with(func() { w.frozen = true })
		for i := range 20 {
			go w.get(fmt.Sprint("a", i))
		}
		pass(time.Minute)
		w.with(func() { w.frozen = false })
		pass(probeTimeout + downProbe)
		for i := range 20 {
			go w.want(fmt.Sprint("a", i), sent, false)
		}
		pass(2 * time.Second)
		if len(w.idle) != 20 {
			t.Errorf("%d tunnels", len(w.idle))
		}
	})
}
