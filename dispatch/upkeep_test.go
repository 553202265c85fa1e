package dispatch

import (
	"context"
	"fmt"
	"slices"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/google/go-cmp/cmp"

	"example.com/belfry/dispatch/event"
	"example.com/belfry/dispatch/internal/timeline"
	"example.com/belfry/dispatch/outbox"
	"example.com/belfry/dispatch/webhook"
	"example.com/belfry/fsm/model"
)

var testRetention = outbox.Retention{Age: 24 * time.Hour, Bytes: outbox.MaxRetainBytes, Count: outbox.MaxRetainCount}

// newUpkeep is NewUpkeep with the world's config and dispatcher.
func (w *world) newUpkeep(o UpkeepOptions) (*Upkeep, error) {
	o.Disabled = func(account string) bool { return w.d != nil && w.d.accountDisabled(account) }
	o.Deleted = func(_ context.Context, accounts []string) ([]string, error) {
		return slices.DeleteFunc(accounts, func(a string) bool { _, err := w.config.ReadAccount(a); return err == nil }), nil
	}
	o.Orphaned = func(_ context.Context, d *outbox.Delivery) (string, error) { return w.d.Orphaned(d), nil }
	return NewUpkeep(o)
}

// lead runs the upkeep as the leader of a term; the result ends the term.
func (w *world) lead(term uint64) (resign func()) {
	w.t.Helper()
	u, err := w.newUpkeep(UpkeepOptions{Groups: outbox.Single(w.store, w.group), DeadAge: testRetention.Age})
	if err != nil {
		w.t.Fatal(err)
	}
	ctx, cancel := context.WithCancel(context.Background())
	ended := make(chan error)
	go func() { ended <- u.Run(ctx, term) }()
	return func() {
		cancel()
		if err := <-ended; err != nil {
			w.t.Error(err)
		}
	}
}

// bury makes dead letters of n events for a profile and returns when they died.
func (w *world) bury(profile string, n int) {
	w.t.Helper()
	w.profile(profile, func(p *model.Profile) { p.Retry = &model.Retry{Policy: model.RetryCustom} })
	w.sender.script(always(webhook.ClassTemporary, 404))
	w.accept(profile, many(n, flatEvent(`{}`))...)
	pass(SettleSpacing)
}

func (w *world) startReplay(job event.ReplayJob) event.ReplayJob {
	w.t.Helper()
	total, err := w.store.CountDead("acme", job.Filter, nil)
	if err != nil {
		w.t.Fatal(err)
	}
	job.Account, job.Total, job.CreatedBy = "acme", total, "test"
	if job.Rate == 0 {
		job.Rate = event.DefaultReplayRate
	}
	_, resp, err := w.group.Propose(context.Background(), outbox.Encode(&outbox.StartReplay{At: time.Now(), Job: job}))
	if err != nil {
		w.t.Fatal(err)
	}
	got, err := outbox.DecodeReplay(resp)
	if err != nil {
		w.t.Fatal(err)
	}
	return got
}

func (w *world) job() event.ReplayJob {
	w.t.Helper()
	j, err := w.store.ReplayJob("acme", "j1")
	if err != nil {
		w.t.Fatal(err)
	}
	return j
}

// INV dispatch-replay-progress-replicated: a job goes on where it was under the
// next leader, at its rate, and each dead letter is sent again once, under the
// id it had.
func TestUpkeep_replay(t *testing.T) {
	bubble(t, func(w *world) {
		t := w.t
		w.start()
		w.bury("p", 300)
		w.bury("q", 50)
		pass(time.Minute)
		first := map[string]string{}
		for _, s := range w.sender.requests() {
			first[s.id] = s.headers["Belfry-Attempt"]
		}
		before := len(w.sender.requests())
		w.sender.script(nil)
		resign := w.lead(1)
		synctest.Wait() // it has looked, and looks again a second later
		job := w.startReplay(event.ReplayJob{ID: "j1", Rate: 50, Filter: event.DeadFilter{ProfileID: "p"}})
		if job.Total != 300 || job.State != event.ReplayRunning {
			t.Fatalf("job at its start: %+v", job)
		}
		began := time.Now()
		pass(2 * time.Second)
		resign()
		half := w.job()
		if half.Replayed < 50 || half.Replayed > 70 { // a burst of a fifth of a second, and one second
			t.Errorf("after a second at 50/s: %d replayed", half.Replayed)
		}
		pass(time.Minute) // nobody leads
		if got := w.job(); got != half {
			t.Errorf("without a leader the job moved: %+v", got)
		}
		defer w.lead(2)()
		pass(10 * time.Second)
		got := w.job()
		if got.State != event.ReplayDone || got.Replayed != 300 || !got.FinishedAt.After(began) {
			t.Errorf("at the end: %+v", got)
		}
		again := w.sender.requests()[before:]
		seen := map[string]bool{}
		for _, s := range again {
			if s.profile != "p" || first[s.id] != "1" || s.headers["Belfry-Attempt"] != "2" || seen[s.id] {
				t.Fatalf("sent again: %s to %s as attempt %s", s.id, s.profile, s.headers["Belfry-Attempt"])
			}
			seen[s.id] = true
		}
		if len(again) != 300 {
			t.Errorf("%d were sent again, want 300", len(again))
		}
		w.wantPending(0)
		if n := w.store.Stats().DeadLetters; n != 50 {
			t.Errorf("%d dead letters are left, want those of q", n)
		}
	})
}

// INV unpause-once: a replay does not wait for the pauses from before it, but obeys those that answer it.
func TestUpkeep_replayEndsPauses(t *testing.T) {
	bubble(t, func(w *world) {
		acme := w.withAccount()
		w.start()
		w.bury("p", 2)
		w.bury("q", 2)
		w.sender.script(func(context.Context, int, *webhook.Request) webhook.Result {
			return webhook.Result{Class: webhook.ClassThrottled, StatusCode: 503, RetryAfter: time.Hour}
		})
		w.accept("p", flatEvent(`{}`))
		w.accept("q", flatEvent(`{}`))
		pass(time.Minute)
		if dead := w.store.Stats().DeadLetters; dead != 6 {
			w.t.Fatalf("%d dead letters", dead)
		}
		before := len(w.sender.requests())
		defer w.lead(1)()
		w.startReplay(event.ReplayJob{ID: "j1", Rate: 1})
		pass(2500 * time.Millisecond)
		acme.disable(true) // the job waits, and is the same one afterwards
		pass(time.Minute)
		acme.disable(false)
		pass(time.Minute)
		var got []string
		for _, s := range w.sender.requests()[before:] {
			got = append(got, s.profile)
		}
		slices.Sort(got)
		if !slices.Equal(got, []string{"p", "q"}) || w.job().Replayed != 6 {
			w.t.Errorf("requests went to %q by %+v", got, w.job())
		}
	})
}

// Members of one request are sent again together, and count all the same: the
// rate is one of deliveries.
func TestUpkeep_replayRateOfBatches(t *testing.T) {
	bubble(t, func(w *world) {
		t := w.t
		w.start()
		w.profile("p", func(p *model.Profile) { p.Retry, p.MaxBucketSize = &model.Retry{Policy: model.RetryCustom}, 100 })
		w.sender.script(always(webhook.ClassTemporary, 404))
		w.accept("p", many(600, batching(`{}`))...)
		pass(time.Minute)
		before := len(w.sender.requests())
		w.sender.script(nil)
		defer w.lead(1)()
		synctest.Wait()
		w.startReplay(event.ReplayJob{ID: "j1", Rate: 50})
		pass(5 * time.Second)
		// A look in the first second, and then 50 a second; the request that is
		// under way may have up to 100.
		if got := w.job(); got.Replayed < 200 || got.Replayed > 350 {
			t.Errorf("after five seconds at 50/s: %d replayed", got.Replayed)
		}
		pass(10 * time.Second)
		if got := w.job(); got.State != event.ReplayDone || got.Replayed != 600 {
			t.Errorf("at the end: %+v", got)
		}
		if n := len(w.sender.requests()) - before; n < 6 || n > 12 {
			t.Errorf("600 were sent again in %d requests: the batches came apart", n)
		}
	})
}

func TestUpkeep_cancel(t *testing.T) {
	bubble(t, func(w *world) {
		t := w.t
		w.start()
		w.bury("p", 300)
		w.sender.script(nil)
		defer w.lead(1)()
		w.startReplay(event.ReplayJob{ID: "j1", Rate: 10})
		pass(5 * time.Second)
		if _, _, err := w.group.Propose(context.Background(), outbox.Encode(&outbox.CancelReplay{At: time.Now(), Account: "acme", ID: "j1"})); err != nil {
			t.Fatal(err)
		}
		at := w.job()
		pass(time.Minute)
		if got := w.job(); got.State != event.ReplayCancelled || got.Replayed != at.Replayed || got.Replayed == 0 || got.Replayed > 60 {
			t.Errorf("cancelled at %d of 300: now %+v", at.Replayed, got)
		}
	})
}

// A replay is a new series: policies count and age from it. What dies again is
// not taken up by the same job once more.
func TestUpkeep_replayIsANewSeries(t *testing.T) {
	bubble(t, func(w *world) {
		t := w.t
		w.start()
		w.bury("p", 1)
		defer w.lead(1)()
		pass(2 * time.Hour) // older than the maxAge that follows
		w.profile("p", func(p *model.Profile) {
			p.Retry = &model.Retry{Policy: model.RetryCustom, Schedule: []int64{60, 60}, MaxAgeSeconds: 3600}
		})
		w.startReplay(event.ReplayJob{ID: "j1"})
		pass(time.Hour)
		var got []string
		log := w.sender.requests()[1:]
		for _, s := range log {
			got = append(got, fmt.Sprint(s.headers["Belfry-Attempt"], " +", s.at.Sub(log[0].at)))
		}
		if diff := cmp.Diff([]string{"2 +0s", "3 +1m0s", "4 +2m0s"}, got); diff != "" {
			t.Errorf("the new series (-want +got):\n%s", diff)
		}
		if n := w.store.Stats().DeadLetters; n != 1 {
			t.Errorf("%d dead letters, want the one that died again", n)
		}
		if j := w.job(); j.State != event.ReplayDone || j.Replayed != 1 {
			t.Errorf("job: %+v", j)
		}
	})
}

// The configured retention is put in force once, and what is too old goes when
// nothing else moves the log's time.
func TestUpkeep_retention(t *testing.T) {
	bubble(t, func(w *world) {
		t := w.t
		var retains atomic.Int64
		w.group.Set(func(c outbox.Command) (bool, error) {
			if _, ok := c.(*outbox.Retain); ok {
				retains.Add(1)
			}
			return false, nil
		})
		w.start()
		defer w.lead(1)()
		pass(time.Second)
		w.bury("p", 3)
		pass(23 * time.Hour)
		if n := w.store.Stats().DeadLetters; n != 3 || w.store.Retention() != testRetention || retains.Load() != 1 {
			t.Errorf("within the retention: %d dead letters, %+v in force, %d commands", n, w.store.Retention(), retains.Load())
		}
		pass(time.Hour + 2*time.Minute)
		if n := w.store.Stats().DeadLetters; n != 0 || retains.Load() != 2 {
			t.Errorf("after it: %d dead letters, %d commands", n, retains.Load())
		}
	})
}

// The leader's limit on event ids is put in force.
func TestUpkeep_eventIDs(t *testing.T) {
	bubble(t, func(w *world) {
		t := w.t
		w.start()
		u, err := w.newUpkeep(UpkeepOptions{Groups: outbox.Single(w.store, w.group), DeadAge: testRetention.Age, EventIDs: 7_000_000})
		if err != nil {
			t.Fatal(err)
		}
		ctx, cancel := context.WithCancel(context.Background())
		ended := make(chan error)
		go func() { ended <- u.Run(ctx, 1) }()
		pass(2 * idleInterval)
		if got := w.store.EventIDs(); got != 7_000_000 {
			t.Errorf("%d ids may be remembered", got)
		}
		cancel()
		if err := <-ended; err != nil {
			t.Error(err)
		}
	})
}

// A retry that was scheduled while the cluster's time was ahead is made when that has gone back.
func TestUpkeep_timeWentBack(t *testing.T) {
	t.Parallel()
	for ahead, want := range map[time.Duration]int{30 * 24 * time.Hour: 2, timeline.MaxLead + time.Second: 2, timeline.MaxLead - time.Second: 1} {
		t.Run(ahead.String(), func(t *testing.T) {
			bubble(t, func(w *world) {
				var off atomic.Int64
				off.Store(int64(ahead))
				w.opts.Now = func() time.Time { return time.Now().Add(time.Duration(off.Load())) }
				w.start()
				w.profile("p", nil)
				w.sender.script(always(webhook.ClassTemporary, 503))
				w.accept("p", flatEvent(`{}`))
				synctest.Wait()
				off.Store(0)
				w.sender.script(nil)
				defer w.lead(1)()
				pass(5 * time.Second)
				if got := len(w.sender.requests()); got != want {
					w.t.Errorf("%s ahead: %d requests, want %d", ahead, got, want)
				}
			})
		})
	}
}

// A job leaves the dead letters that it cannot send, unless it was started for their deleted profile.
func TestUpkeep_orphanedDeadLetters(t *testing.T) {
	bubble(t, func(w *world) {
		w.start()
		w.bury("wanted", 1)
		w.bury("unsubscribed", 2)
		w.bury("deleted", 4)
		w.config.edit(func() {
			w.config.gone["sub-unsubscribed"] = true
			delete(w.config.profiles, "acme/deleted")
		})
		w.sender.script(nil)
		defer w.lead(1)()
		for _, step := range []struct {
			profile        string
			replayed, left int
		}{{"", 1, 6}, {"unsubscribed", 0, 6}, {"deleted", 0, 2}} {
			job := event.ReplayJob{Account: "acme", ID: "j" + step.profile, Rate: 100, Total: step.replayed, Filter: event.DeadFilter{ProfileID: step.profile}}
			w.mustPropose(&outbox.StartReplay{At: time.Now(), Job: job})
			pass(time.Minute)
			job, _ = w.store.ReplayJob("acme", job.ID)
			if n := w.store.Stats(); job.State != event.ReplayDone || job.Replayed != step.replayed || n.DeadLetters != step.left || n.Pending != 0 {
				w.t.Errorf("%+v left %+v", job, n)
			}
		}
	})
}

// Dead letters take less memory than pending deliveries, so a replay must not make all of them pending.
func TestUpkeep_replayWaitsForTheBacklog(t *testing.T) {
	bubble(t, func(w *world) {
		w.start()
		w.bury("p", 100)
		w.profile("p", func(p *model.Profile) { p.Paused = true })
		u, err := w.newUpkeep(UpkeepOptions{Groups: outbox.Single(w.store, w.group), DeadAge: time.Hour, MaxBacklog: 30})
		if err != nil {
			w.t.Fatal(err)
		}
		go u.Run(w.t.Context(), 1)
		w.startReplay(event.ReplayJob{ID: "j1", Rate: 10})
		pass(time.Minute)
		if got := w.job(); got.State != event.ReplayRunning || got.Replayed < 30 || got.Replayed > 31 {
			w.t.Errorf("while the backlog is full: %+v", got)
		}
		w.sender.script(nil)
		w.profile("p", func(p *model.Profile) { p.Paused = false })
		pass(time.Minute)
		if got := w.job(); got.State != event.ReplayDone || got.Replayed != 100 {
			w.t.Errorf("once it drains: %+v", got)
		}
	})
}
