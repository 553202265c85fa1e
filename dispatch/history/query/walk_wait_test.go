package query

import (
	"fmt"
	"slices"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"example.com/belfry/dispatch/event"
	"example.com/belfry/dispatch/outbox"
	"example.com/belfry/fsm/model"
)

// Jobs that sleep for their rate hold no slot.
func TestRunReplays_restingJobs(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		began := time.Now()
		steps := stepsOf(t, 5*maxWalks, 1, []int{1, 1})
		if first := slices.DeleteFunc(steps, func(s *outbox.Resend) bool { return s.At.After(began) }); len(first) != 5*maxWalks {
			t.Errorf("%d jobs began at once, want %d", len(first), 5*maxWalks)
		}
	})
}

// INV query-replays-take-turns: a page takes a minute, and two accounts want more slots than there are.
func TestRunReplays_maxWalks(t *testing.T) {
	t.Parallel()
	for others, waits := range map[int]bool{maxWalks - 1: false, maxWalks: true, 2 * event.MaxRunningReplays: true} {
		synctest.Test(t, func(t *testing.T) {
			r := newResender(t, "late")
			r.o.Attempts = slow{r.o.Attempts, time.Minute}
			var leader sync.WaitGroup
			defer leader.Wait()
			leader.Go(func() { r.lead(t, 0, time.Hour) })
			for i := range others {
				job := r.job
				job.Account, job.ID = fmt.Sprint("busy", i%2), fmt.Sprint(i)
				r.groups.Must(0, &outbox.StartReplay{At: time.Now(), Job: job})
				time.Sleep(time.Second)
			}
			r.groups.Must(0, &outbox.StartReplay{At: time.Now(), Job: r.job})
			time.Sleep(walkInterval + slotWaitNotice + 1)
			if job, _ := r.ReplayJob(t.Context(), "late", "j"); (job.WaitReason == waitSlot) != waits {
				t.Errorf("beside %d jobs: %+v", others, job)
			}
			time.Sleep(2 * time.Minute)
			synctest.Wait()
			late, _ := r.ReplayJob(t.Context(), "late", "j")
			last, _ := r.ReplayJob(t.Context(), "busy1", fmt.Sprint(2*event.MaxRunningReplays-1))
			if late.State != event.ReplayDone || late.WaitReason != "" || last.FinishedAt.After(late.FinishedAt) != (others > maxWalks) {
				t.Errorf("beside %d jobs: %+v; the last of these: %+v", others, late, last)
			}
		})
	}
}

// INV query-wait-explained: the reason is read from the replica, and goes when the job goes on.
func TestReplays_waitReason(t *testing.T) {
	t.Parallel()
	for _, why := range []string{"the account is disabled", "the endpoint is disabled", waitBacklog, waitNodes, waitRetry} {
		synctest.Test(t, func(t *testing.T) {
			c := newCatcher(t, "a")
			c.keepMany(30)
			c.job.Rate = 1
			c.start("j")
			var over atomic.Bool
			holds := func(cause string) bool { return why == cause && !over.Load() }
			c.o.Account = func(id string) (model.Account, error) {
				return model.Account{ID: id, Disabled: holds("the account is disabled")}, nil
			}
			c.o.Profile = func(_, id string) (model.Profile, error) {
				if holds(waitRetry) {
					return model.Profile{}, model.Errorf(model.CodeInternal, "it cannot be read")
				}
				return model.Profile{ID: id, Disabled: holds("the endpoint is disabled")}, nil
			}
			c.o.Room = func(string) error {
				if holds(waitBacklog) {
					return model.Errorf(model.CodeLimit, "too many")
				}
				return nil
			}
			if why == waitNodes {
				c.o.Caller = peers{}
			}
			var leader sync.WaitGroup
			defer leader.Wait()
			leader.Go(func() { c.lead(t, 0, time.Minute) })
			time.Sleep(time.Second)
			if job, _ := serviceOf(c.o).ReplayJob(t.Context(), "a", "j"); job.WaitReason != why || job.Replayed != 0 || job.Total != 30 {
				t.Errorf("%s: %+v", why, job)
			}
			over.Store(true)
			time.Sleep(absenceGrace + time.Second)
			if job := c.state("j"); job.WaitReason != "" || job.Replayed == 0 || job.State != event.ReplayRunning {
				t.Errorf("after %q: %+v", why, job)
			}
		})
	}
}
