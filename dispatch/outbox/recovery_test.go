package outbox

import (
	"testing"
	"time"

	"example.com/belfry/dispatch/event"
	"example.com/belfry/fsm/model"
)

func startRecovery(id string, at time.Time) *StartReplay {
	return &StartReplay{At: at, Job: event.ReplayJob{ID: id, Account: "acme", Rate: 1, Filter: event.DeadFilter{Recover: true, ProfileID: "p", From: testEpoch}}}
}

// A recovery counts what its steps have made pending, so two of them count each event once.
func TestRecovery_counts(t *testing.T) {
	t.Parallel()
	d := keepingAt(t, model.LevelThree, Options{}, 5)
	if code := d.refused(startRecovery("r1", testEpoch)); code != model.CodeConflict {
		t.Errorf("below feature level 4: %q", code)
	}
	d.apply(&Raise{Level: model.FeatureLevel})
	d.post(testEpoch, given("kept"), "dead", false)
	others := d.s.Pending()
	anew := func(id string) ResentEvent {
		return ResentEvent{Event: given(id), AcceptedAt: testEpoch, Copies: []Copy{{Target: Target{DeliveryID: id, ProfileID: "p"}}}}
	}
	for i, want := range []event.Recovery{{Failed: 2, NeverSent: 1}, {}} {
		id, at := []string{"r1", "r2"}[i], testEpoch.Add(time.Duration(i)*time.Minute)
		d.apply(startRecovery(id, at))
		d.apply(&Resend{
			At: at, Account: "acme", CatchUp: time.Hour, Events: []ResentEvent{anew("removed"), anew("unmatched")},
			Step: Step{JobID: id, Replayed: 3, Recovery: Recovering{Dead: []string{"dead"}, Failed: []string{"removed"}}},
		})
		if j, _ := d.s.ReplayJob("acme", id); j.Recovered != want || j.Replayed != want.Total() || d.s.Pending() != others+3 {
			t.Errorf("%d are pending after %+v", d.s.Pending(), j)
		}
	}
}

func TestRecovery_doubleClick(t *testing.T) {
	t.Parallel()
	for name, tc := range map[string]struct {
		change func(*StartReplay)
		want   string
	}{
		"at the limit":    {func(*StartReplay) {}, "r1"},
		"later":           {func(c *StartReplay) { c.At = c.At.Add(1) }, "r2"},
		"another profile": {func(c *StartReplay) { c.Job.Filter.ProfileID = "q" }, "r2"},
		"another range":   {func(c *StartReplay) { c.Job.Filter.From = testEpoch.Add(-time.Hour) }, "r2"},
	} {
		d := keeping(t, Options{})
		d.apply(startRecovery("r1", testEpoch))
		again := startRecovery("r2", testEpoch.Add(doubleClick))
		tc.change(again)
		if j, err := DecodeReplay(d.apply(again).([]byte)); err != nil || j.ID != tc.want {
			t.Errorf("%s: %+v, %v", name, j, err)
		}
	}
}
