package lifecycle

import (
	"context"
	"testing"
	"testing/synctest"
	"time"
)

// The wait is as long as configured, leaves the rest of the stop its time, and
// ends at once when the stop has to hurry.
func TestShutdownDelay_wait(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		for _, c := range []struct{ delay, drain, hurry, want time.Duration }{
			{5 * time.Second, 30 * time.Second, time.Minute, 5 * time.Second},
			{5 * time.Second, time.Second, time.Minute, 500 * time.Millisecond},
			{5 * time.Second, 30 * time.Second, time.Second, time.Second},
			{0, 30 * time.Second, time.Minute, 0},
		} {
			ctx, cancel := context.WithTimeout(t.Context(), c.hurry)
			begin := time.Now()
			(&ShutdownDelay{Delay: c.delay, DrainTimeout: c.drain}).Wait(ctx)
			cancel()
			if d := time.Since(begin); d != c.want {
				t.Errorf("%+v: waited %s", c, d)
			}
		}
	})
}
