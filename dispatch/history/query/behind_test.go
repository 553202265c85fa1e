package query

import (
	"context"
	"errors"
	"testing"
	"time"

	"example.com/belfry/dispatch/event"
	"example.com/belfry/dispatch/outbox"
	"example.com/belfry/fsm/model"
)

// The replica gets each dead letter only when it catches up.
func TestService_DeadLetters_replicaBehind(t *testing.T) {
	t.Parallel()
	l := newLister(t)
	e := l.numbered(1, "x", "SMS")
	l.o.CatchUp = func(context.Context, int) error { l.dead(e); return nil }
	if page, err := l.DeadLetters(t.Context(), "a", event.DeadFilter{}, time.Time{}, 10); err != nil || len(page.DeadLetters) != 1 || page.Incomplete {
		t.Errorf("the list: %+v, %v", page, err)
	}
	e = l.numbered(2, "y", "SMS")
	if d, err := l.DeadLetter(t.Context(), "a", catchUpID(e, &model.Profile{ID: "p"}, 2)); err != nil || d.Event.ID != "y" {
		t.Errorf("one dead letter: %+v, %v", d, err)
	}
	l.o.CatchUp = func(context.Context, int) error { return errors.New("no leader") }
	if page, err := l.DeadLetters(t.Context(), "a", event.DeadFilter{}, time.Time{}, 10); err != nil || len(page.DeadLetters) != 2 || !page.Incomplete {
		t.Errorf("without a leader: %+v, %v", page, err)
	}
}

func TestService_Retry_replicaBehind(t *testing.T) {
	t.Parallel()
	l := newLister(t)
	l.o.Profile = func(_, id string) (model.Profile, error) { return model.Profile{ID: id}, nil }
	l.o.CatchUp = func(context.Context, int) error { return errors.New("no leader") }
	if _, err := l.Retry(t.Context(), "a", "p"); model.CodeOf(err) != model.CodeUnavailable {
		t.Errorf("without a leader: %v", err)
	}
	l.o.CatchUp = func(context.Context, int) error {
		to := outbox.Target{DeliveryID: "d", ProfileID: "p", Partition: profileLane("a", "p").Partition}
		l.groups.Must(0, &outbox.Accept{At: time.Now(), Events: []outbox.AcceptedEvent{{Event: *l.numbered(1, "x", "SMS"), Targets: []outbox.Target{to}}}})
		return nil
	}
	if pending, err := l.Retry(t.Context(), "a", "p"); err != nil || pending != 1 {
		t.Errorf("%d deliveries wait: %v", pending, err)
	}
}

// Another node has started the job, which this replica gets when it catches up.
func TestService_ReplayJob_replicaBehind(t *testing.T) {
	t.Parallel()
	r := newResender(t, "a")
	r.job.ID, r.job.Filter = "01900000-0000-7000-8000-000000000000", event.DeadFilter{}
	other := serviceOf(r.o)
	r.o.CatchUp = func(ctx context.Context, _ int) error {
		_, err := other.StartReplay(ctx, r.job)
		return err
	}
	if job, err := r.ReplayJob(t.Context(), "a", r.job.ID); err != nil || job.ID != r.job.ID {
		t.Errorf("got %+v, %v", job, err)
	}
}

func TestService_Replays_replicaBehind(t *testing.T) {
	t.Parallel()
	r := newResender(t, "a")
	r.job.Filter = event.DeadFilter{}
	other := serviceOf(r.o)
	r.o.CatchUp = func(ctx context.Context, _ int) error {
		_, err := other.StartReplay(ctx, r.job)
		return err
	}
	if jobs, err := r.Replays(t.Context(), "a"); err != nil || len(jobs) != 1 {
		t.Errorf("got %+v, %v", jobs, err)
	}
	r.o.CatchUp = func(context.Context, int) error { return errors.New("no leader") }
	if jobs, err := r.Replays(t.Context(), "a"); err != nil || len(jobs) != 1 {
		t.Errorf("without a leader: %+v, %v", jobs, err)
	}
}

func TestService_Missed_replicaBehind(t *testing.T) {
	t.Parallel()
	l := newLister(t)
	l.o.CatchUp = func(context.Context, int) error {
		kept := outbox.AcceptedEvent{Event: *l.numbered(1, "x", "SMS"), Targets: []outbox.Target{{DeliveryID: "d", ProfileID: "p"}}, Kept: []int{0}}
		l.groups.Must(0, &outbox.Accept{At: time.Now(), Events: []outbox.AcceptedEvent{kept}})
		return nil
	}
	if m := l.Missed("a", "p", l.since); m.DeadLetters != 1 {
		t.Errorf("got %+v", m)
	}
	l.o.CatchUp = func(context.Context, int) error { return errors.New("no leader") }
	if m := l.Missed("a", "p", l.since); m.DeadLetters != 1 {
		t.Errorf("without a leader: %+v", m)
	}
}
