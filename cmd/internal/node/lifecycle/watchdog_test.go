package lifecycle

import (
	"context"
	"strings"
	"testing"
	"testing/synctest"
	"time"
)

// A slow part is alive. One that hangs is not after five minutes, until it responds after all.
func TestWatchdog(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		answer := make(chan struct{})
		var p Watchdog
		p.Add("a slow part", func(context.Context) { time.Sleep(4 * time.Minute) })
		p.Add("a part that hangs", func(ctx context.Context) {
			select {
			case <-answer:
			case <-ctx.Done():
			}
		})
		ctx, cancel := context.WithCancel(t.Context())
		defer cancel()
		go func() { _ = p.Run(ctx) }()
		time.Sleep(maxMissed*probeInterval - time.Second)
		if err := p.Alive(); err != nil {
			t.Errorf("before the limit: %v", err)
		}
		time.Sleep(2 * time.Second)
		if err := p.Alive(); err == nil || !strings.Contains(err.Error(), "a part that hangs has not responded for 5m0s") {
			t.Errorf("at the limit: %v", err)
		}
		answer <- struct{}{}
		time.Sleep(probeInterval)
		if err := p.Alive(); err != nil {
			t.Errorf("after its answer: %v", err)
		}
		cancel()
		time.Sleep(4 * time.Minute) // the slow one answers nobody
	})
}
