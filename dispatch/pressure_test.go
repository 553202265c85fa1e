package dispatch

import (
	"strings"
	"testing"
	"time"

	"example.com/belfry/dispatch/event"
)

func TestDispatcher_Pressure(t *testing.T) {
	t.Parallel()
	medium := flatEvent(`{"a":"` + strings.Repeat("x", 2*SmallRequest) + `"}`)
	for name, tt := range map[string]struct {
		limit  func(*DispatcherOptions)
		events []event.Event
		want   Pressure
	}{
		"windows only": {func(*DispatcherOptions) {}, many(5, medium), Pressure{}},
		"slots":        {func(o *DispatcherOptions) { o.MaxInFlight = 10 }, many(2, medium), Pressure{Slots: true}},
		"deliveries":   {func(o *DispatcherOptions) { o.MaxUnsettled = 50 }, many(10, batching(`{}`)), Pressure{Deliveries: true}},
		"bytes":        {func(o *DispatcherOptions) { o.MaxInFlightBytes = 100 << 10 }, many(2, medium), Pressure{Bytes: true}},
	} {
		t.Run(name, func(t *testing.T) {
			bubble(t, func(w *world) {
				tt.limit(&w.opts)
				hangingAccounts(w, 20, tt.events)
				w.start()
				pass(time.Second)
				got, err := w.d.Pressure(w.t.Context())
				tt.want.Unsettled = got.Unsettled
				if got != tt.want || got.Unsettled == 0 || err != nil {
					w.t.Errorf("got %+v, %v; want %+v", got, err, tt.want)
				}
			})
		})
	}
}

func TestDispatcher_Pressure_commits(t *testing.T) {
	bubble(t, func(w *world) {
		w.profile("p", nil)
		w.start()
		for settling, want := range map[int]bool{MaxSettling - 1: false, MaxSettling: true} {
			_ = w.d.ask(w.t.Context(), func(s *scheduler) { s.settling = settling })
			w.accept("p", flatEvent(`{}`))
			pass(time.Second)
			if got, err := w.d.Pressure(w.t.Context()); got != (Pressure{Commits: want}) || err != nil {
				w.t.Errorf("with %d outcomes waiting: got %+v, %v", settling, got, err)
			}
		}
	})
}
