package dispatch

import (
	"context"
	"testing"
	"testing/synctest"
	"time"

	"example.com/belfry/dispatch/event"
	"example.com/belfry/dispatch/webhook"
	"example.com/belfry/fsm/model"
)

// switches sets up the profile p, paused or just resumed.
func (w *world) switches(paused bool, more func(*model.Profile)) {
	w.profile("p", func(p *model.Profile) {
		p.Paused = paused
		if !paused {
			p.ResumedAt = time.Now()
		}
		more(p)
	})
}

func TestDispatcher_pausedProfileWaits(t *testing.T) {
	bubble(t, func(w *world) {
		strict := func(p *model.Profile) { p.Ordering = model.OrderingStrict }
		w.partition = profileLane("acme", "p").Partition
		w.switches(true, strict)
		w.start()
		w.accept("p", flatEvent(`1`), flatEvent(`2`), flatEvent(`3`))
		pass(72 * time.Hour)
		st, err := w.d.Destinations(context.Background(), "acme", []string{"p"})
		if err != nil || len(st) != 1 || !st[0].Paused || st[0].Blocked.Reason != event.BlockedPaused || st[0].Pending != 3 || len(w.sender.requests()) != 0 {
			w.t.Fatalf("paused: %+v, %v, %d requests", st, err, len(w.sender.requests()))
		}
		if report, err := w.d.Test(context.Background(), "acme", "p", "SMS", "DELIVERY"); err != nil || report.Attempt.Outcome != "ok" {
			w.t.Errorf("a test event: %+v, %v", report, err)
		}
		w.switches(false, strict)
		pass(time.Second)
		got := ""
		for _, r := range w.sender.requests()[1:] {
			got += r.body
		}
		if got != "123" {
			w.t.Errorf("after the pause arrived %q", got)
		}
	})
}

// The pause of a webhook that is down does not count as time for which it was tried.
func TestDispatcher_pauseOutlastsThePolicy(t *testing.T) {
	bubble(t, func(w *world) {
		short := func(p *model.Profile) { p.Retry = &model.Retry{Policy: model.RetryCustom, Schedule: []int64{60, 60}} }
		w.sender.script(func(ctx context.Context, _ int, _ *webhook.Request) webhook.Result { return hangs(ctx, time.Second) })
		w.profile("p", short)
		w.accept("p", many(100, flatEvent(`{}`))...)
		w.start()
		pass(30 * time.Second)
		w.switches(true, short)
		pass(72 * time.Hour)
		w.sender.script(always(webhook.ClassOK, 200))
		w.switches(false, short)
		pass(10 * time.Minute)
		if n := w.store.Stats(); n.Pending != 0 || n.DeadLetters != 0 {
			w.t.Errorf("%d are pending and %d dead", n.Pending, n.DeadLetters)
		}
	})
}

func TestDispatcher_maxAgeGoesOnInAPause(t *testing.T) {
	bubble(t, func(w *world) {
		hour := func(p *model.Profile) { p.Retry = &model.Retry{MaxAgeSeconds: 3600} }
		w.switches(true, hour)
		w.start()
		w.accept("p", flatEvent(`1`))
		pass(2 * time.Hour)
		w.accept("p", flatEvent(`2`))
		w.switches(false, hour)
		pass(time.Second)
		if log := w.sender.requests(); len(log) != 1 || log[0].body != "2" || w.store.Stats().DeadLetters != 1 {
			w.t.Errorf("requests %+v, %d dead letters", log, w.store.Stats().DeadLetters)
		}
	})
}

func TestPull_paused(t *testing.T) {
	bubble(t, func(w *world) {
		p := w.startPulling()
		leap := func(d time.Duration) { // a running dispatcher would check the lane every few seconds
			w.stop()
			pass(d - time.Minute)
			w.start()
			p = w.poller()
			pass(time.Minute)
		}
		w.switches(true, pulls)
		ids := w.accept("p", flatEvent(`1`))
		leap(2 * model.DefaultPullAge)
		p.confirms(p.polls(event.Poll{}), 0)
		w.switches(false, pulls)
		leap(model.DefaultPullAge - time.Minute)
		p.polls(event.Poll{}, ids...)
		pass(2 * time.Minute)
		w.wantPending(0)
	})
}

func TestDispatcher_goneFromFormerURL(t *testing.T) {
	bubble(t, func(w *world) {
		once := &model.Retry{Policy: model.RetryStandard, MaxAttempts: 1}
		w.profile("p", func(p *model.Profile) { p.Retry = once })
		w.opts.OnWebhookGone = func(_, _ string, _ uint64, url string) { w.t.Errorf("%s is reported", url) }
		w.sender.script(func(_ context.Context, _ int, r *webhook.Request) webhook.Result {
			if r.Destination.URL == "https://new.example.org" {
				return webhook.Result{Class: webhook.ClassOK, StatusCode: 200}
			}
			time.Sleep(5 * time.Second)
			return webhook.Result{Class: webhook.ClassGone, StatusCode: 410}
		})
		w.start()
		w.accept("p", flatEvent(`1`))
		synctest.Wait()
		w.profile("p", func(p *model.Profile) { p.URL, p.Retry = "https://new.example.org", once })
		pass(6 * time.Second)
		if n, log := w.store.Stats(), w.sender.requests(); n.Pending != 0 || n.DeadLetters != 0 || len(log) != 2 {
			w.t.Errorf("%d are pending and %d dead after %+v", n.Pending, n.DeadLetters, log)
		}
	})
}
