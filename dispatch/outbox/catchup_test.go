package outbox

import (
	"path/filepath"
	"slices"
	"testing"
	"time"

	"example.com/belfry/dispatch/event"
	"example.com/belfry/fsm/model"
)

func startCatchUp(id string) *StartReplay {
	return &StartReplay{At: testEpoch, Job: event.ReplayJob{ID: id, Account: "acme", Rate: 1, ConfigIndex: 7, Filter: event.DeadFilter{SubscriptionID: "s"}}}
}

// catchUp proposes a delivery to the profile p, of an event of yesterday, as the next step of a job.
func (d *driver) catchUp(at time.Time, jobID, eventID, deliveryID string) Verdict {
	d.t.Helper()
	vs, err := DecodeVerdicts(d.apply(&Resend{
		At: at, Account: "acme", CatchUp: time.Hour, Step: Step{JobID: jobID, From: d.s.ReplayPosition("acme", jobID), To: event.Ref{AcceptedAt: at}, Replayed: 1},
		Events: []ResentEvent{{Event: given(eventID), AcceptedAt: testEpoch.Add(-24 * time.Hour), Copies: []Copy{{Target: Target{DeliveryID: deliveryID, ProfileID: "p"}}}}},
	}).([]byte))
	if err != nil || len(vs) != 1 {
		d.t.Fatalf("catch up: %v, %v", vs, err)
	}
	return vs[0]
}

// INV outbox-caught-up-once, through a restart.
func TestCatchUp_once(t *testing.T) {
	t.Parallel()
	o := Options{Path: filepath.Join(t.TempDir(), "outbox.db")}
	d := keeping(t, o)
	d.apply(startCatchUp("r1"))
	d.apply(startCatchUp("r2"))
	d.catchUp(testEpoch, "r1", "e1", "d1")
	d.catchUp(testEpoch, "r1", "e2", "d2")
	d.end("d1", event.StatusDelivered)
	if err := d.s.Close(); err != nil {
		t.Fatal(err)
	}
	d.s = openTest(t, o)
	ds, err := d.s.Event("acme", "e2")
	if err != nil || len(ds) != 1 || ds[0].Status != event.StatusPending || ds[0].Attempt != 0 || !ds[0].AcceptedAt.Before(testEpoch) || !ds[0].SeriesAt.Equal(testEpoch) {
		t.Errorf("the delivery is not a new one of an old event: %+v, %v", ds, err)
	}
	if set := Single(d.s, nil); !set.CaughtUp("acme", "d1") || set.CaughtUp("acme", "d3") {
		t.Error("CaughtUp does not tell d1 from d3")
	}
	late := testEpoch.Add(time.Hour - time.Second)
	got := []Verdict{d.catchUp(late, "r2", "e1", "d1"), d.catchUp(late, "r2", "e2", "d2"), d.catchUp(late.Add(time.Second), "r2", "e1", "d1")}
	if want := []Verdict{Superseded, Superseded, Settled}; !slices.Equal(got, want) {
		t.Errorf("delivered, pending and forgotten: %v, want %v", got, want)
	}
	if j, _ := d.s.ReplayJob("acme", "r2"); j.Replayed != 1 || j.ConfigIndex != 7 || j.Filter.SubscriptionID != "s" {
		t.Errorf("the second job: %+v", j)
	}
}

// A catch-up neither takes nor frees the id of an event, and below level 6 pays what is owed of it.
func TestCatchUp_eventIDs(t *testing.T) {
	t.Parallel()
	d := keepingAt(t, model.LevelFive, Options{}, 1)
	d.post(testEpoch, given("kept"), "d1", false)
	d.post(testEpoch, given("other"), "d2", false) // pushes the first dead letter out
	d.catchUp(testEpoch, "", "kept", "d3")
	d.catchUp(testEpoch, "", "unmatched", "d4")
	if r := d.post(testEpoch, given("kept"), "d5", true); r.Status != event.Duplicate {
		t.Errorf("made up after the catch-up: %+v", r)
	}
	if r := d.accept(testEpoch, given("kept"), 0, time.Hour, "d6"); r.Status != event.Duplicate {
		t.Errorf("an id that was taken: %+v", r)
	}
	if r := d.accept(testEpoch, given("unmatched"), 0, time.Hour, "d7"); r.Status != event.Accepted {
		t.Errorf("an id that was free: %+v", r)
	}
}

// INV outbox-finished-replay-stops, outbox-level-monotonic.
func TestCatchUp_refused(t *testing.T) {
	t.Parallel()
	d := raisedTo(t, model.LevelTwo, Options{})
	for _, c := range []Command{startCatchUp("r"), &Resend{At: testEpoch, Account: "acme", CatchUp: time.Hour}} {
		if code := d.refused(c); code != model.CodeConflict {
			t.Errorf("%T below feature level 3: %q", c, code)
		}
	}
	d.apply(&Raise{Level: model.FeatureLevel})
	d.apply(startCatchUp("r"))
	d.apply(&Resend{At: testEpoch, Account: "acme", Step: Step{JobID: "r", Stop: "why"}})
	if j, _ := d.s.ReplayJob("acme", "r"); j.State != event.ReplayCancelled || j.Reason != "why" {
		t.Errorf("stopped: %+v", j)
	}
	if code := d.refused(&Resend{At: testEpoch, Account: "acme", CatchUp: time.Hour, Step: Step{JobID: "r"}}); code != model.CodeConflict {
		t.Errorf("a step after the end: %q", code)
	}
}
