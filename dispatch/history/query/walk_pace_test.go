package query

import (
	"context"
	"slices"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"example.com/belfry/dispatch/event"
	"example.com/belfry/dispatch/outbox"
	"example.com/belfry/fsm/job"
	"example.com/belfry/fsm/model"
)

// endpoint takes up to perRound pending deliveries each round, and gives them a status.
type endpoint struct {
	perRound int
	round    time.Duration
	status   event.Status
}

// recoverTo runs a recovery of n events at the default rate, for a time. It returns the job, the sizes of its
// steps, and the most deliveries that were ever queued.
func recoverTo(t *testing.T, p model.Profile, e endpoint, n int, d time.Duration) (_ event.ReplayJob, steps []int, most int) {
	t.Helper()
	c := newRecoverer(t, "a")
	p.ID = "p"
	c.profile.Store(&p)
	c.keepMany(n)
	c.job.Rate = c.job.Filter.DefaultRate()
	var mu sync.Mutex
	var queue []outbox.Target
	c.groups.Logs[0].Set(func(cmd outbox.Command) (bool, error) {
		if step, ok := cmd.(*outbox.Resend); ok && len(step.Events) > 0 {
			mu.Lock()
			defer mu.Unlock()
			for i := range step.Events {
				queue = append(queue, step.Events[i].Copies[0].Target)
			}
			steps, most = append(steps, len(step.Events)), max(most, len(queue))
		}
		return false, nil
	})
	ctx, cancel := context.WithCancel(t.Context())
	var taking sync.WaitGroup
	taking.Go(func() {
		for job.Sleep(ctx, time.Microsecond) && job.Sleep(ctx, e.round) { // never at the same instant as a step
			mu.Lock()
			taken := slices.Clone(queue[:min(len(queue), e.perRound)])
			queue = queue[len(taken):]
			mu.Unlock()
			settle := &outbox.Settle{At: time.Now()}
			for i := range taken {
				s := outbox.Settlement{DeliveryID: taken[i].DeliveryID, Partition: taken[i].Partition, Status: e.status, Attempt: 1, NextAt: time.Now().Add(time.Hour)}
				settle.Settlements = append(settle.Settlements, s)
			}
			c.groups.Must(0, settle)
		}
	})
	c.start("j")
	c.lead(t, 0, d)
	cancel()
	taking.Wait()
	return c.state("j"), steps, most
}

// A recovery keeps its endpoint busy, with little in its queue. INV query-behind-new-events.
func TestRecovery_pace(t *testing.T) {
	t.Parallel()
	const events = 1000
	alone := func(p model.Profile) model.Profile { p.Envelope = model.EnvelopeNone; return p }
	for name, tc := range map[string]struct {
		profile model.Profile
		endpoint
		mostQueued int
	}{
		"a window":     {alone(model.Profile{WindowSize: 20}), endpoint{20, 300 * time.Millisecond, event.StatusDelivered}, 40},
		"a rate limit": {alone(model.Profile{RateLimit: 5}), endpoint{1, 200 * time.Millisecond, event.StatusDelivered}, 10},
		"rejecting":    {alone(model.Profile{WindowSize: 20}), endpoint{20, 300 * time.Millisecond, event.StatusRetrying}, 40},
		"fast":         {alone(model.Profile{WindowSize: 1}), endpoint{40, 20 * time.Millisecond, event.StatusDelivered}, 400},
		"in batches":   {model.Profile{WindowSize: 2, MaxBucketSize: 50}, endpoint{100, time.Second, event.StatusDelivered}, 200},
	} {
		synctest.Test(t, func(t *testing.T) {
			needs := time.Duration(events/tc.perRound) * tc.round
			job, steps, most := recoverTo(t, tc.profile, tc.endpoint, events, needs+needs/10+time.Second)
			if job.State != event.ReplayDone || job.Replayed != events || most > tc.mostQueued {
				t.Errorf("%s: %+v, with up to %d queued", name, job, most)
			}
			if batch := tc.profile.MaxBucketSize; batch > 0 && slices.ContainsFunc(steps, func(n int) bool { return n%batch != 0 }) {
				t.Errorf("%s: steps of %v", name, steps)
			}
		})
	}
}

// A recovery says that its endpoint takes nothing, and goes on after a request timeout. One for polls never waits.
func TestRecovery_paceStuck(t *testing.T) {
	t.Parallel()
	const timeout = model.DefaultReadTimeoutMs * time.Millisecond
	stuck, down := model.Profile{WindowSize: 5, Envelope: model.EnvelopeNone}, endpoint{round: time.Second}
	for d, want := range map[time.Duration]int{timeout - time.Second: 10, timeout + 4*time.Second: 20} {
		synctest.Test(t, func(t *testing.T) {
			if job, _, _ := recoverTo(t, stuck, down, 100, d); job.Replayed != want || job.WaitReason != waitEndpoint {
				t.Errorf("after %s: %+v, want %d replayed", d, job, want)
			}
		})
	}
	synctest.Test(t, func(t *testing.T) {
		stuck.Delivery = model.DeliveryPull
		if job, _, _ := recoverTo(t, stuck, down, 100, time.Second); job.State != event.ReplayDone {
			t.Errorf("for polls: %+v", job)
		}
	})
}
