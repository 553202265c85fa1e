package dispatch

import (
	"context"
	"testing"
	"time"

	"example.com/belfry/dispatch/internal/window"
	"example.com/belfry/dispatch/webhook"
	"example.com/belfry/fsm/model"
)

func TestLane_keepsItsWindowBetweenBursts(t *testing.T) {
	bubble(t, func(w *world) {
		w.profile("p", func(p *model.Profile) { p.WindowSize = 20 })
		w.sender.script(func(context.Context, int, *webhook.Request) webhook.Result {
			<-time.After(time.Second)
			return ok200
		})
		w.accept("p", many(30, flatEvent(`{}`))...)
		w.start()
		pass(3 * time.Second) // 2, 4 and 8 are answered, 16 in flight
		for _, tt := range []struct {
			idle time.Duration
			want int
		}{{laneLinger - 1, 20}, {laneLinger, window.Initial}} {
			pass(time.Second + tt.idle)
			before := len(w.sender.requests())
			w.accept("p", many(20, flatEvent(`{}`))...)
			pass(0)
			if got := len(w.sender.requests()) - before; got != tt.want {
				w.t.Errorf("%d requests at once after %s, want %d", got, tt.idle, tt.want)
			}
		}
	})
}
