package dispatch

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"example.com/belfry/dispatch/dispatchtest"
	"example.com/belfry/dispatch/event"
	"example.com/belfry/dispatch/internal/outage"
	"example.com/belfry/dispatch/outbox"
	"example.com/belfry/dispatch/partition"
	"example.com/belfry/dispatch/webhook"
	"example.com/belfry/fsm/model"
)

// watched is a world with a profile p.
type watched struct {
	*world
	groups *dispatchtest.Groups
	began  time.Time
}

func watch(w *world, retry *model.Retry) watched {
	k := watched{w, dispatchtest.NewGroups(w.t, w.group), time.Now()}
	w.opts.Groups, w.partition = k.groups.Set, partition.Of("acme", "p:p")
	w.profile("p", func(p *model.Profile) { p.Retry = retry })
	return k
}

func (k watched) answers(class webhook.Class, status int) { k.sender.script(always(class, status)) }

// owes checks the notices, each with the seconds at which its run began, as the platform's duty would find them.
func (k watched) owes(want string) {
	k.t.Helper()
	var got []string
	for g := range k.groups.Stores() {
		k.groups.Must(g, &outbox.Settle{At: time.Now(), Outages: outbox.OutageChange{Report: true}})
		k.groups.Outages(g, func(l *outbox.OutageLedger) {
			for _, n := range l.Notices(0, 100) {
				what := fmt.Sprintf("failing(%s %d)", n.Outcome, n.StatusCode)
				if n.Recovered {
					what = "recovered"
				}
				got = append(got, fmt.Sprintf("%s %s %.0f", n.ProfileID, what, n.Since.Sub(k.began).Seconds()))
			}
		})
	}
	if text := strings.Join(got, ", "); text != want {
		k.t.Errorf("after %v the notices are %q, want %q", time.Since(k.began), text, want)
	}
}

const (
	owedFailing   = "p failing(temporary 500) 0"
	owedRecovered = owedFailing + ", p recovered 0"
)

// The breaker never opens, and every restart forgets what the dispatcher knew.
func TestOutages_oneEventAnHour(t *testing.T) {
	bubble(t, func(w *world) {
		k := watch(w, nil)
		k.answers(webhook.ClassTemporary, 500)
		w.start()
		w.accept("p", flatEvent(`{}`))
		pass(59 * time.Second)
		k.owes("")
		for epoch := range uint64(3) {
			w.stop()
			w.config.assign("n1", epoch+2)
			w.start()
			pass(2 * time.Second)
			k.owes(owedFailing)
			pass(time.Hour)
			w.accept("p", flatEvent(`{}`))
			pass(time.Second)
		}
		w.stop()
		k.answers(webhook.ClassOK, 200)
		w.start()
		pass(3 * time.Hour)
		w.wantPending(0)
		k.owes(owedRecovered)
	})
}

func TestOutages_blip(t *testing.T) {
	bubble(t, func(w *world) {
		k := watch(w, nil)
		k.answers(webhook.ClassTemporary, 500)
		w.start()
		w.accept("p", many(4, flatEvent(`{}`))...)
		pass(30 * time.Second)
		k.owes("")
		k.answers(webhook.ClassOK, 200)
		pass(time.Hour)
		k.owes("")
		if run, _, ok := k.groups.Outage(outbox.OutageKey{Account: "acme", ProfileID: "p"}); ok {
			t.Errorf("the run goes on: %+v", run)
		}
	})
}

// With one attempt, a dead letter is reported unless a success follows soon, even before it is committed.
func TestOutages_singleAttempt(t *testing.T) {
	bubble(t, func(w *world) {
		k := watch(w, &model.Retry{MaxAttempts: 1})
		w.sender.script(func(_ context.Context, _ int, r *webhook.Request) webhook.Result {
			if strings.Contains(string(r.Body), "bad") {
				return webhook.Result{Class: webhook.ClassTemporary, StatusCode: 500}
			}
			return ok200
		})
		w.start()
		for _, payload := range []string{`"good"`, `"bad"`, `"good"`} {
			w.accept("p", flatEvent(payload))
			pass(time.Millisecond)
		}
		pass(time.Minute)
		k.owes("")
		w.accept("p", flatEvent(`"bad"`))
		pass(5 * time.Second)
		k.owes("p failing(temporary 500) 60")
	})
}

// INV dispatch-notices-end. A 410 has a notice of its own.
func TestOutages_unreported(t *testing.T) {
	bubble(t, func(w *world) {
		k := watch(w, &model.Retry{MaxAttempts: 3})
		k.answers(webhook.ClassTemporary, 500)
		w.start()
		w.accept("p", many(30, event.Event{Channel: event.ChannelOperator, Name: event.NoticeFailing, Payload: []byte(`{}`)})...)
		pass(24 * time.Hour)
		k.answers(webhook.ClassGone, 410)
		w.accept("p", flatEvent(`{}`))
		pass(time.Hour)
		w.wantPending(0)
		k.owes("")
		if run, _, _ := k.groups.Outage(outbox.OutageKey{Account: "acme", ProfileID: "p"}); !run.Since.Equal(k.began.Add(24 * time.Hour)) {
			t.Errorf("failing since %v, want the time of the 410", run.Since)
		}
	})
}

func TestOutages_passedTest(t *testing.T) {
	bubble(t, func(w *world) {
		k := watch(w, &model.Retry{MaxAttempts: 1})
		k.answers(webhook.ClassTemporary, 500)
		w.start()
		w.accept("p", flatEvent(`{}`))
		pass(time.Minute)
		if err := w.d.EndIncident(w.t.Context(), "acme", "p"); err != nil {
			t.Fatal(err)
		}
		pass(time.Second)
		k.owes(owedRecovered)
	})
}

func TestOutages_urlsOfEvents(t *testing.T) {
	bubble(t, func(w *world) {
		k := watch(w, nil)
		k.answers(webhook.ClassTemporary, 500)
		w.start()
		w.accept("https://a.example.org/secret", flatEvent(`{}`))
		w.accept("https://b.example.org/secret", flatEvent(`{}`))
		w.accept("https://B.example.org?other", flatEvent(`{}`))
		pass(time.Hour)
		k.answers(webhook.ClassOK, 200)
		w.accept("https://c.example.org/", flatEvent(`{}`))
		pass(time.Second)
		k.owes(" failing(temporary 500) 0,  failing(temporary 500) 0")
	})
}

// A run stays in the event group where it began.
func TestOutages_acrossGroups(t *testing.T) {
	bubble(t, func(w *world) {
		k := watch(w, &model.Retry{MaxAttempts: 1})
		k.answers(webhook.ClassTemporary, 500)
		w.start()
		w.accept("p", flatEvent(`{}`))
		pass(time.Minute)
		w.grow(k.groups, 4)
		w.accept("p", flatEvent(`{}`))
		pass(time.Minute)
		k.owes(owedFailing)
		k.answers(webhook.ClassOK, 200)
		w.accept("p", flatEvent(`{}`))
		pass(time.Minute)
		k.owes(owedRecovered)
		if k.groups.Home("acme") == 0 {
			t.Error("the account has not moved")
		}
	})
}

func TestOutages_pull(t *testing.T) {
	bubble(t, func(w *world) {
		k := watch(w, nil)
		p := w.startPulling()
		w.profile("p", func(p *model.Profile) { pulls(p); p.Retry = &model.Retry{MaxAgeSeconds: 60} })
		w.accept("p", flatEvent(`{}`))
		pass(59 * time.Second)
		k.owes("")
		pass(time.Minute)
		k.owes("p failing(expired 0) 60")
		p.confirms(p.polls(event.Poll{}, w.accept("p", flatEvent(`{}`))...), 1)
		k.owes("p failing(expired 0) 60, p recovered 60")
	})
}

// Without a quorum, observations that come alone do not fill the queue that outcomes rely on.
func TestOutages_loneSignsLimit(t *testing.T) {
	t.Parallel()
	s := &settlers{}
	s.of[0] = &settler{in: make(chan finding, maxLoneObservations+1)}
	for i := range maxLoneObservations + 1 {
		s.sendObservation(0, outage.Observation{})
		if len(s.of[0].in) != min(i+1, maxLoneObservations) {
			t.Fatalf("%d of %d observations wait", len(s.of[0].in), i+1)
		}
	}
}

func TestOutages_retryAfter(t *testing.T) {
	t.Parallel()
	for wait, want := range map[time.Duration]string{maxBriefPause: "", maxBriefPause + 1: "p failing(throttled 503) 0"} {
		t.Run(wait.String(), func(t *testing.T) {
			bubble(t, func(w *world) {
				k := watch(w, nil)
				w.sender.script(func(context.Context, int, *webhook.Request) webhook.Result {
					return webhook.Result{Class: webhook.ClassThrottled, StatusCode: 503, RetryAfter: wait}
				})
				w.start()
				w.accept("p", flatEvent(`{}`))
				pass(outage.Grace)
				k.owes(want)
			})
		})
	}
}

// INV dispatch-notices-end.
func TestOutages_deliveredNotice(t *testing.T) {
	bubble(t, func(w *world) {
		k := watch(w, &model.Retry{MaxAttempts: 1})
		k.answers(webhook.ClassTemporary, 500)
		w.start()
		w.accept("p", flatEvent(`{}`))
		pass(time.Minute)
		k.answers(webhook.ClassOK, 200)
		notice := event.Event{Channel: event.ChannelOperator, Name: event.NoticeFailing, Payload: []byte(`{}`)}
		w.accept("p", notice)
		pass(time.Minute)
		k.owes(owedFailing)
		if st, err := w.d.Destinations(w.t.Context(), "acme", []string{"p"}); err != nil || len(st) != 1 || st[0].Incident == nil {
			t.Errorf("the incident is over: %+v, %v", st, err)
		}
	})
}

// abandoning has defaults that disable after so many days.
type abandoning struct {
	Resolver
	days int
}

func (r abandoning) Defaults() (model.ProfileDefaults, error) {
	return model.ProfileDefaults{DisableAfterDays: r.days}, nil
}

// INV outage-counts-sending-time. An event fails every hour, and something happens after the tenth.
func TestOutages_abandoned(t *testing.T) {
	t.Parallel()
	for name, tc := range map[string]struct {
		days, events int
		happens      func(w *world, proxyDown *atomic.Bool)
	}{
		"off":     {0, 100, func(*world, *atomic.Bool) {}},
		"nothing": {2, 49, func(*world, *atomic.Bool) {}},
		"the node is down": {1, 26, func(w *world, _ *atomic.Bool) {
			w.stop()
			pass(48 * time.Hour)
			w.start()
		}},
		"the proxy is down": {1, 25, func(_ *world, down *atomic.Bool) {
			down.Store(true)
			pass(48 * time.Hour)
			down.Store(false)
		}},
		"resumed": {1, 35, func(w *world, _ *atomic.Bool) {
			w.profile("p", func(p *model.Profile) { p.Retry, p.ResumedAt = &model.Retry{MaxAttempts: 1}, time.Now() })
		}},
		"another URL": {1, 35, func(w *world, _ *atomic.Bool) {
			w.profile("p", func(p *model.Profile) { p.Retry, p.URL = &model.Retry{MaxAttempts: 1}, "https://new.example.org" })
		}},
	} {
		t.Run(name, func(t *testing.T) {
			bubble(t, func(w *world) {
				watch(w, &model.Retry{MaxAttempts: 1}).answers(webhook.ClassTemporary, 500)
				var proxyDown, abandoned atomic.Bool
				w.opts.Resolver = abandoning{w.opts.Resolver, tc.days}
				w.opts.OnAbandoned = func(string, model.Abandoned) { abandoned.Store(true) }
				w.opts.CheckProxy = func(context.Context) error { return map[bool]error{true: errors.New("down")}[proxyDown.Load()] }
				w.start()
				events := 0
				for ; events < 100 && !abandoned.Load(); events++ {
					if events == 10 {
						tc.happens(w, &proxyDown)
					}
					w.accept("p", flatEvent(`{}`))
					pass(time.Hour)
				}
				if events != tc.events {
					t.Errorf("it has failed %d events, want %d", events, tc.events)
				}
			})
		})
	}
}

func TestOutages_abandonedPull(t *testing.T) {
	bubble(t, func(w *world) {
		watch(w, nil)
		var got atomic.Pointer[model.Abandoned]
		w.opts.Resolver = abandoning{w.opts.Resolver, 1}
		w.opts.OnAbandoned = func(_ string, p model.Abandoned) { got.Store(&p) }
		w.startPulling()
		w.profile("p", func(p *model.Profile) { pulls(p); p.Retry = &model.Retry{MaxAgeSeconds: 90} })
		for hour := range 25 {
			if got.Load() != nil {
				t.Fatalf("it is abandoned after %d hours", hour)
			}
			w.accept("p", flatEvent(`{}`))
			pass(time.Hour)
		}
		if p, err := w.opts.Resolver.Profile("acme", "p"); err != nil || got.Load() == nil || !got.Load().Is(&p) {
			t.Errorf("%+v is abandoned, want %+v: %v", got.Load(), p, err)
		}
	})
}

func TestIncident_outlived(t *testing.T) {
	t.Parallel()
	o := incident{Incident: event.Incident{At: time.Now()}}
	for seconds, stays := range map[int64]time.Duration{0: time.Hour, 60: time.Minute} {
		if a := (&model.Account{PayloadRetention: &seconds}); o.outlived(a, o.At.Add(stays-1)) || !o.outlived(a, o.At.Add(stays)) {
			t.Errorf("with a retention of %d s it does not stay for %v", seconds, stays)
		}
	}
	if o.outlived(&model.Account{}, o.At.Add(time.Hour)) || !o.outlived(&model.Account{PayloadsGoneBy: o.At}, o.At) {
		t.Error("without a retention, it goes only if it had outlived an earlier one")
	}
}

func TestOutages_lateRetry(t *testing.T) {
	t.Parallel()
	for wait, want := range map[time.Duration]outage.Kind{maxBriefRetry: outage.First, maxBriefRetry + 1: outage.Final} {
		a := &attempt{request: request{deliveries: make([]outbox.Delivery, 1)}, result: webhook.Result{Class: webhook.ClassTemporary, Started: time.Now()}}
		a.settlements = []outbox.Settlement{{Status: event.StatusRetrying, NextAt: a.result.Started.Add(wait)}}
		if got := observationOf(a).Kind; got != want {
			t.Errorf("a retry after %v gives the kind %d, want %d", wait, got, want)
		}
	}
}
