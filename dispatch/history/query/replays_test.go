package query

import (
	"strconv"
	"testing"

	"example.com/belfry/dispatch/dispatchtest"
	"example.com/belfry/dispatch/event"
	"example.com/belfry/dispatch/outbox"
	"example.com/belfry/fsm/model"
)

// A job with parts in two event groups is shown, limited and cancelled as one.
func TestReplays_severalGroups(t *testing.T) {
	t.Parallel()
	gs := dispatchtest.NewGroups(t, &dispatchtest.Group{Stores: []*outbox.Store{dispatchtest.OpenOutbox(t)}})
	gs.Grow(2)
	s, ctx := newService(t, Options{Outbox: gs.Set, Peers: func() []string { return nil }}), t.Context()
	start := func(id string) error {
		_, err := s.StartReplay(ctx, event.ReplayJob{ID: id, Account: "acme", Rate: 1})
		return err
	}
	finish := func(group int, id string) { gs.Must(group, &outbox.Revive{Account: "acme", JobID: id, Done: true}) }
	for i := range event.MaxRunningReplays {
		if err := start(strconv.Itoa(i)); err != nil {
			t.Fatal(err)
		}
		finish(0, strconv.Itoa(i))
	}
	if err := start("above"); model.CodeOf(err) != model.CodeQuota {
		t.Errorf("above the quota: %v", err)
	}
	finish(1, "0")
	gs.Must(1, &outbox.Resend{Account: "acme", Step: outbox.Step{JobID: "0", Done: true}}) // the last part ends with its tally
	if _, err := s.CancelReplay(ctx, "acme", "1"); err != nil {
		t.Error(err)
	}
	for id, want := range map[string]event.ReplayState{"0": event.ReplayDone, "1": event.ReplayCancelled, "2": event.ReplayRunning} {
		if j, err := s.ReplayJob(ctx, "acme", id); j.State != want || j.FinishedAt.IsZero() != (want == event.ReplayRunning) {
			t.Errorf("%+v, %v, want %s", j, err, want)
		}
	}
	if jobs, _ := s.Replays(ctx, "acme"); len(jobs) != event.MaxRunningReplays || jobs[len(jobs)-1].ID != "0" {
		t.Errorf("the jobs are %+v", jobs)
	}
	if _, err := s.CancelReplay(ctx, "acme", "none"); model.CodeOf(err) != model.CodeNotFound {
		t.Errorf("no such job: %v", err)
	}
	gs.Logs[1].Set(func(outbox.Command) (bool, error) { return false, model.Errorf(model.CodeUnavailable, "no leader") })
	if err := start("half"); model.CodeOf(err) != model.CodeUnknownOutcome {
		t.Errorf("started in one group only: %v", err)
	}
}
