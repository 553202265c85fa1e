package dispatch

import (
	"testing"
	"time"

	"example.com/belfry/dispatch/event"
	"example.com/belfry/dispatch/outbox"
	"example.com/belfry/dispatch/webhook"
	"example.com/belfry/fsm/model"
)

func (w *world) mustPropose(c outbox.Command) {
	w.t.Helper()
	if _, _, err := w.group.Propose(w.t.Context(), outbox.Encode(c)); err != nil {
		w.t.Fatal(err)
	}
}

func agesInAnHour(p *model.Profile) {
	p.Retry = &model.Retry{Policy: model.RetryCustom, Schedule: []int64{1200, 7200}, MaxAgeSeconds: 3600}
}

// INV dispatch-woken-is-sent: the delivery gets the attempts that fit into another maxAge, and no more.
func TestDispatcher_jobRestartsAge(t *testing.T) {
	t.Parallel()
	recovery := event.DeadFilter{Recover: true, ProfileID: "p"}
	for name, tc := range map[string]struct {
		filter   event.DeadFilter
		ended    bool
		waits    time.Duration // until the profile is resumed
		attempts int
	}{
		"a recovery":               {filter: recovery, attempts: 2},
		"one that waits for hours": {filter: recovery, waits: 2 * time.Hour, attempts: 2},
		"one that has just ended":  {filter: recovery, ended: true, attempts: 2},
		"one that ended hours ago": {filter: recovery, ended: true, waits: 2 * time.Hour},
		"one of another profile":   {filter: event.DeadFilter{Recover: true, ProfileID: "q"}},
		"a resend":                 {filter: event.DeadFilter{Status: event.StatusUndelivered}, attempts: 2},
		"one of another event":     {filter: event.DeadFilter{Status: event.StatusUndelivered, EventID: "other"}},
		"a replay of dead letters": {filter: event.DeadFilter{ProfileID: "p"}},
	} {
		t.Run(name, func(t *testing.T) {
			bubble(t, func(w *world) {
				w.sender.script(always(webhook.ClassTemporary, 404))
				w.switches(true, agesInAnHour)
				w.start()
				w.accept("p", flatEvent(`1`))
				pass(2 * time.Hour)
				w.startReplay(event.ReplayJob{ID: "j1", Filter: tc.filter})
				if tc.ended {
					w.mustPropose(&outbox.CancelReplay{At: time.Now(), Account: "acme", ID: "j1"})
				}
				pass(tc.waits)
				w.switches(false, agesInAnHour)
				pass(time.Hour)
				if n := len(w.sender.requests()); n != tc.attempts || w.store.Stats().DeadLetters != 1 {
					w.t.Errorf("%d attempts, and %+v", n, w.store.Stats())
				}
			})
		})
	}
}

func TestPull_recoveryRestartsAge(t *testing.T) {
	bubble(t, func(w *world) {
		aging := func(p *model.Profile) { pulls(p); agesInAnHour(p) }
		p := w.startPulling()
		w.switches(true, aging)
		ids := w.accept("p", flatEvent(`1`))
		pass(2 * time.Hour)
		w.startReplay(event.ReplayJob{ID: "j1", Filter: event.DeadFilter{Recover: true, ProfileID: "p"}})
		w.switches(false, aging)
		pass(59 * time.Minute)
		p.polls(event.Poll{}, ids...)
		pass(2 * time.Minute)
		w.wantPending(0)
	})
}
