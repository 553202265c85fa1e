package dispatch

import (
	"context"
	"sync/atomic"
	"testing"
	"time"

	"example.com/belfry/dispatch/event"
	"example.com/belfry/dispatch/webhook"
	"example.com/belfry/fsm/model"
)

// oneAccount is a config that has an account.
type oneAccount struct {
	*fakeConfig
	atomic.Pointer[model.Account]
	w *world
}

func (c *oneAccount) ReadAccount(string) (model.Account, error) { return *c.Load(), nil }

func (w *world) withAccount() *oneAccount {
	c := &oneAccount{fakeConfig: w.config, w: w}
	c.Store(&model.Account{})
	w.opts.Resolver = c
	return c
}

func (c *oneAccount) disable(off bool) {
	c.edit(func() {
		c.Store(&model.Account{Disabled: off, TokensEnded: 1, Meta: model.Meta{UpdatedAt: time.Now()}})
	})
	c.w.d.Committed(model.ChangeSet{})
}

// INV dispatch-disabled-account-silent. The wait is far longer than the policy, and the breaker is open.
func TestDispatcher_disabledAccountWaits(t *testing.T) {
	bubble(t, func(w *world) {
		acme := w.withAccount()
		w.partition = profileLane("acme", "p").Partition
		w.sender.script(func(ctx context.Context, _ int, _ *webhook.Request) webhook.Result { return hangs(ctx, time.Second) })
		w.profile("p", func(p *model.Profile) { p.Retry = &model.Retry{Policy: model.RetryCustom, Schedule: []int64{60, 60}} })
		w.profile("aged", func(p *model.Profile) { p.Retry = &model.Retry{MaxAgeSeconds: 600} })
		w.accept("p", many(100, flatEvent(`{}`))...)
		w.accept("https://else.example.org/", flatEvent(`{}`))
		w.accept("aged", flatEvent(`{}`))
		w.start()
		pass(30*time.Second + time.Millisecond)
		acme.disable(true)
		sent := len(w.sender.requests())
		pass(2 * time.Hour)
		if _, err := w.d.Test(w.t.Context(), "acme", "p", "SMS", "DELIVERY"); model.CodeOf(err) != model.CodeConflict {
			w.t.Errorf("a test event: %v", err)
		}
		st, err := w.d.Destinations(w.t.Context(), "acme", []string{"p"})
		if err != nil || len(st) != 1 || st[0].Blocked.Reason != event.BlockedAccountDisabled || st[0].Blocked.Until != nil || st[0].Disabled || len(w.sender.requests()) != sent {
			w.t.Fatalf("disabled: %+v, %v, %d requests", st, err, len(w.sender.requests())-sent)
		}
		if rec, _ := w.d.Lookup("acme", "e0101"); rec.Deliveries[0].WaitReason != waitsAccount {
			w.t.Errorf("the event shows %+v", rec.Deliveries)
		}
		w.wantPending(102)
		w.sender.script(nil)
		acme.disable(false)
		pass(time.Second)
		if n := w.store.Stats(); n.Pending != 0 || n.DeadLetters != 1 || len(w.sender.requests()) != sent+101 {
			w.t.Errorf("enabled: %d are pending and %d dead after %d requests", n.Pending, n.DeadLetters, len(w.sender.requests())-sent)
		}
		w.wantEnd("e0102", event.StatusDead, "it was pending for longer than the retry policy allows")
	})
}

// slowlyResolved takes two seconds to read a profile.
type slowlyResolved struct{ *oneAccount }

func (c slowlyResolved) Resolve(account, id string) (*webhook.Destination, error) {
	time.Sleep(2 * time.Second) // in virtual time
	return c.oneAccount.Resolve(account, id)
}

func TestDispatcher_disabledWhileItPrepares(t *testing.T) {
	bubble(t, func(w *world) {
		acme := w.withAccount()
		w.opts.Resolver = slowlyResolved{acme}
		w.profile("p", nil)
		w.accept("p", flatEvent(`1`))
		w.start()
		pass(time.Second)
		acme.disable(true)
		pass(time.Minute)
		if n := len(w.sender.requests()); n != 0 {
			w.t.Errorf("%d requests for a disabled account", n)
		}
		acme.disable(false)
		pass(time.Minute)
		w.wantEnd("e0001", event.StatusDelivered, "")
	})
}

func TestDispatcher_disabledWhileItConnects(t *testing.T) {
	bubble(t, func(w *world) {
		acme := w.withAccount()
		w.profile("p", func(p *model.Profile) { p.Retry = &model.Retry{MaxAttempts: 1} })
		w.sender.script(func(_ context.Context, _ int, r *webhook.Request) webhook.Result {
			time.Sleep(2 * time.Second)
			if !r.Permit() {
				return webhook.Result{Class: webhook.ClassTemporary}
			}
			return ok200
		})
		w.accept("p", flatEvent(`1`))
		w.start()
		pass(time.Second)
		acme.disable(true)
		pass(time.Minute)
		w.wantEnd("e0001", event.StatusPending, "")
		acme.disable(false)
		pass(time.Minute)
		w.wantEnd("e0001", event.StatusDelivered, "")
	})
}

func TestPull_disabledAccount(t *testing.T) {
	bubble(t, func(w *world) {
		acme := w.withAccount()
		p := w.startPulling()
		waiting := make(chan error)
		go func() {
			_, err := p.Poll(w.t.Context(), "acme", "p", event.Poll{Wait: time.Minute})
			waiting <- err
		}()
		pass(time.Millisecond)
		acme.disable(true)
		ids := w.accept("p", flatEvent(`1`))
		if err := <-waiting; model.CodeOf(err) != model.CodeConflict {
			w.t.Errorf("the poll that waited: %v", err)
		}
		w.stop()
		pass(model.DefaultPullAge + time.Hour)
		acme.disable(false)
		p = w.startPulling()
		pass(time.Minute)
		p.polls(event.Poll{}, ids...)
	})
}

func TestUpkeep_disabledAccount(t *testing.T) {
	bubble(t, func(w *world) {
		acme := w.withAccount()
		w.start()
		w.bury("p", 10)
		w.sender.script(nil)
		w.startReplay(event.ReplayJob{ID: "j1", Rate: 1})
		defer w.lead(1)()
		pass(2500 * time.Millisecond)
		acme.disable(true)
		before := w.job().Replayed
		pass(time.Minute)
		if j := w.job(); j.State != event.ReplayRunning || j.Replayed != before {
			w.t.Errorf("disabled after %d: %+v", before, j)
		}
		acme.disable(false)
		pass(10 * time.Second)
		if j := w.job(); j.State != event.ReplayDone || j.Replayed != 10 {
			w.t.Errorf("enabled: %+v", j)
		}
	})
}

func TestUpkeep_deletedAccount(t *testing.T) {
	bubble(t, func(w *world) {
		w.start()
		w.bury("p", 3)
		w.config.edit(func() { w.config.closed = map[string]bool{"acme": true} })
		defer w.lead(1)()
		pass(purgeInterval)
		if st := w.store.Stats(); st.DeadLetters != 0 {
			w.t.Errorf("the account has left %+v", st)
		}
	})
}
