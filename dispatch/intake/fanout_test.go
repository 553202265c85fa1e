package intake

import (
	"testing"
	"testing/synctest"
	"time"
)

// INV intake-fair: one event with many subscriptions does not shut the other accounts out until it is delivered.
func TestGate_fanOut(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		const subscriptions = 100_000
		n := start(t, 2000)
		n.busy.Store(true)
		if err := n.Enter(t.Context(), "wide", 1); err != nil {
			t.Fatal(err)
		}
		n.pending.Add(subscriptions)
		n.Leave("wide", 1, subscriptions)
		small := n.flood("small", 50, 1, time.Minute)
		n.clients.Wait()
		if small.refused.Load() > 0 {
			t.Errorf("another account had %d events refused and %d accepted", small.refused.Load(), small.accepted.Load())
		}
	})
}
