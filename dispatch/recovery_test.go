package dispatch

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"path/filepath"
	"slices"
	"testing"
	"time"

	"github.com/google/uuid"
	"github.com/hashicorp/go-hclog"

	"example.com/belfry/dispatch/dispatchtest"
	"example.com/belfry/dispatch/event"
	"example.com/belfry/dispatch/history"
	"example.com/belfry/dispatch/history/query"
	"example.com/belfry/dispatch/index"
	"example.com/belfry/dispatch/outbox"
	"example.com/belfry/dispatch/partition"
	"example.com/belfry/dispatch/stats"
	"example.com/belfry/dispatch/webhook"
	"example.com/belfry/fsm/model"
)

// desk is a world with a profile p that retries once, after an hour, and with the service
// through which people resend.
type desk struct {
	*world
	*query.Service
	groups *dispatchtest.Groups
	absent []string // nodes
	full   error    // why there is no room
}

func (*desk) Call(context.Context, string, string, []byte) ([]byte, error) {
	return nil, errors.New("connection refused")
}

func atDesk(t *testing.T, f func(k *desk)) {
	t.Helper()
	bubble(t, func(w *world) {
		k := &desk{world: w, groups: dispatchtest.NewGroups(w.t, w.group)}
		w.opts.Groups = k.groups.Set
		k.change(func(*model.Profile) {})
		w.start()
		unmatched, err := history.OpenUnmatched(history.Options{Path: filepath.Join(w.t.TempDir(), "unmatched.db")})
		if err != nil {
			w.t.Fatal(err)
		}
		w.t.Cleanup(func() { _ = unmatched.Close() })
		k.Service = query.New(query.Options{
			NodeID: "n1", Caller: k, Peers: func() []string { return k.absent }, Deliveries: w.d, Attempts: w.log, Outbox: k.groups.Set,
			Index: index.New(), Profile: w.config.Profile, EndIncident: w.d.EndIncident, Room: func(string) error { return k.full },
			Subscription: func(string, string, string) (model.Subscription, error) { return model.Subscription{}, nil },
			Unmatched:    unmatched, Stats: stats.New(stats.Options{}), Account: w.config.ReadAccount,
			HadNamesake: func(string) bool { return true }, HasErasures: func(string) bool { return true },
			Whole: func(away []string) bool { return len(away) == 0 }, Down: func() []string { return nil },
			Recall:    func(context.Context, []string) time.Time { return time.Time{} },
			Recovered: func(context.Context) error { return nil }, CatchUp: func(context.Context, int) error { return nil },
		})
		f(k)
	})
}

func (k *desk) change(edit func(*model.Profile)) {
	k.profile("p", func(p *model.Profile) {
		p.Retry = &model.Retry{Policy: model.RetryCustom, Schedule: []int64{3600}}
		edit(p)
	})
}

// post accepts n events in one instant, and lets a second pass.
func (k *desk) post(n int) (ids []string) {
	c := &outbox.Accept{At: time.Now()}
	for range n {
		k.next++
		e := flatEvent(fmt.Sprint(k.next))
		e.Account, e.ID, e.OrderingKey = "acme", fmt.Sprintf("e%04d", k.next), "k"
		ids = append(ids, uuid.NewString())
		c.Events = append(c.Events, outbox.AcceptedEvent{Event: e, Targets: []outbox.Target{{DeliveryID: ids[len(ids)-1], Partition: partition.Of("acme", "p:p"), ProfileID: "p"}}})
	}
	k.groups.Must(k.groups.Home("acme"), c)
	pass(time.Second)
	return ids
}

func (k *desk) fail() { k.sender.script(always(webhook.ClassTemporary, 503)) }

func (k *desk) must(_ any, err error) {
	k.t.Helper()
	if err != nil {
		k.t.Fatal(err)
	}
}

// wantSent checks the webhook-ids of the requests from the n-th on.
func (k *desk) wantSent(from int, want []string) {
	k.t.Helper()
	var got []string
	for _, r := range k.sender.requests()[from:] {
		got = append(got, r.id)
	}
	if !slices.Equal(got, want) {
		k.t.Errorf("got %d requests, want %d in their order:\n%.200s\n%.200s", len(got), len(want), fmt.Sprint(got), fmt.Sprint(want))
	}
}

// lead runs the jobs for a while, as a leader that then loses its office.
func (k *desk) lead(d time.Duration) event.ReplayJob {
	ctx, cancel := context.WithTimeout(k.t.Context(), d)
	defer cancel()
	k.RunReplays(ctx, k.groups.Home("acme"), hclog.NewNullLogger())
	job, err := k.ReplayJob(ctx, "acme", "j")
	k.must(nil, err)
	return job
}

func (k *desk) startJob(f event.DeadFilter) {
	k.must(k.StartReplay(k.t.Context(), event.ReplayJob{Account: "acme", ID: "j", Rate: 50, Filter: f}))
}

func TestRecovery_releases(t *testing.T) { //nolint:tparallel // atDesk does
	t.Parallel()
	for name, act := range map[string]func(k *desk, last string){
		"try now": func(k *desk, _ string) { k.must(k.Retry(k.t.Context(), "acme", "p")) },
		"resend":  func(k *desk, last string) { k.must(k.Resend(k.t.Context(), "acme", last, "")) },
		"test":    func(k *desk, _ string) { k.must(k.TestProfile(k.t.Context(), "acme", "p", "SMS", "DELIVERY")) },
		"new URL": func(k *desk, _ string) { k.change(func(p *model.Profile) { p.URL += "/right" }) },
	} {
		for _, order := range []model.Ordering{model.OrderingNone, model.OrderingKey, model.OrderingStrict} {
			t.Run(name+"/"+string(order), func(t *testing.T) {
				atDesk(t, func(k *desk) {
					k.change(func(p *model.Profile) { p.Ordering = order })
					k.fail()
					began, ids := time.Now(), k.post(60) // without an order they open the breaker
					pass(10 * time.Minute)
					st, _ := k.d.Destinations(k.t.Context(), "acme", []string{"p"})
					if in := st[0].Incident; in == nil || !in.Since.Equal(began) || in.StatusCode != http.StatusServiceUnavailable || st[0].Pending != 60 {
						k.t.Errorf("state: %+v, %+v", st, in)
					}
					k.sender.script(nil)
					act(k, ids[59])
					pass(2 * time.Second)
					k.wantPending(0)
					if order != model.OrderingNone && name != "new URL" {
						k.wantSent(len(k.sender.requests())-60, ids)
					}
					if st, _ = k.d.Destinations(k.t.Context(), "acme", []string{"p"}); len(st) > 0 && st[0].Incident != nil {
						k.t.Errorf("the incident is not over: %+v", st[0].Incident)
					}
				})
			})
		}
	}
}

func TestRecovery_afterAnOutage(t *testing.T) {
	atDesk(t, func(k *desk) {
		outage := func(failures, wantPending int) {
			k.t.Helper()
			k.fail()
			k.post(failures)
			pass(outageLength)
			k.sender.script(nil)
			k.post(1)
			k.wantPending(wantPending)
		}
		outage(outageFailures-1, 2)
		outage(outageFailures, 0)

		// Events that fail by themselves are not released with every success of others.
		k.fail()
		k.post(outageFailures)
		k.sender.script(func(_ context.Context, _ int, r *webhook.Request) webhook.Result {
			if r.Headers["Belfry-Attempt"] == "1" {
				return webhook.Result{Class: webhook.ClassOK}
			}
			return webhook.Result{Class: webhook.ClassTemporary, StatusCode: 500}
		})
		before := len(k.sender.requests())
		for range 5 {
			pass(recoveryPause / 5)
			k.post(1)
		}
		if got := len(k.sender.requests()) - before; got != 5+outageFailures {
			k.t.Errorf("got %d requests, want one release", got)
		}
	})
}

func TestIncident_outlastsItsDeliveriesUntilATestPasses(t *testing.T) {
	atDesk(t, func(k *desk) {
		k.fail()
		k.post(1)
		pass(2 * time.Hour)
		for _, want := range []int{1, 0} {
			k.must(k.TestProfile(k.t.Context(), "acme", "p", "SMS", "DELIVERY"))
			if st, _ := k.d.Destinations(k.t.Context(), "acme", []string{"p"}); len(st) != want || want == 1 && st[0].Incident == nil {
				k.t.Errorf("got %+v, want %d incidents", st, want)
			}
			k.sender.script(nil)
		}
	})
}

func TestRecovery_lateFailureAtTheOldURL(t *testing.T) {
	atDesk(t, func(k *desk) {
		k.sender.script(func(context.Context, int, *webhook.Request) webhook.Result {
			time.Sleep(10 * time.Second)
			return webhook.Result{Class: webhook.ClassTemporary}
		})
		k.post(1)
		k.sender.script(nil)
		k.change(func(p *model.Profile) { p.URL += "/right" })
		pass(11 * time.Second)
		k.wantPending(0)
	})
}

// INV dispatch-early-attempts-cost-no-time.
func TestRecovery_earlyAttemptsCostNoTime(t *testing.T) {
	atDesk(t, func(k *desk) {
		k.fail()
		id := k.post(1)[0]
		for range 3 {
			k.must(k.Retry(k.t.Context(), "acme", "p"))
			pass(time.Second)
		}
		pass(59 * time.Minute)
		k.wantPending(1)
		pass(time.Minute)
		k.wantSent(0, slices.Repeat([]string{id}, 5))
		k.must(k.DeadLetter(k.t.Context(), "acme", id))
	})
}

func TestRecovery_keepsToMaxAttempts(t *testing.T) { //nolint:tparallel // atDesk does
	t.Parallel()
	for _, most := range []int{2, 3} { // as many as the schedule has, and one more
		t.Run(fmt.Sprint(most), func(t *testing.T) {
			atDesk(t, func(k *desk) {
				k.change(func(p *model.Profile) { p.Retry.MaxAttempts = most })
				k.fail()
				id := k.post(1)[0]
				for range 3 {
					k.must(k.Retry(k.t.Context(), "acme", "p"))
					pass(time.Second)
				}
				k.must(k.DeadLetter(k.t.Context(), "acme", id))
				pass(2 * time.Hour)
				k.wantSent(0, slices.Repeat([]string{id}, most))
			})
		})
	}
}

func TestReprieve_keepsToMaxAge(t *testing.T) {
	t.Parallel()
	r, now := model.Retry{Policy: model.RetryCustom, Schedule: []int64{300}, MaxAgeSeconds: 600}, time.Now()
	for asked, want := range map[time.Duration]bool{600 * time.Second: true, 601 * time.Second: false} {
		if _, got := reprieve(r, failure{attempt: 2, at: now, acceptedAt: now, retryAfter: asked}); got != want {
			t.Errorf("with a Retry-After of %v: got %v, want %v", asked, got, want)
		}
	}
}

// INV query-resend-same-profile.
func TestResend_refusals(t *testing.T) {
	atDesk(t, func(k *desk) {
		delivered := k.post(1)[0]
		k.fail()
		waiting := k.post(1)[0]
		refused := func(account, id, eventID string, want model.Code) {
			k.t.Helper()
			if _, err := k.Resend(k.t.Context(), account, id, eventID); model.CodeOf(err) != want {
				k.t.Errorf("got %v, want %s", err, want)
			}
		}
		refused("other", delivered, "e0001", model.CodeNotFound)
		refused("other", waiting, "", model.CodeNotFound)
		k.full = model.Errorf(model.CodeLimit, "full")
		refused("acme", delivered, "e0001", model.CodeLimit)
		k.change(func(p *model.Profile) { p.CreatedAt = time.Now() })
		refused("acme", delivered, "e0001", model.CodeConflict)
		k.change(func(p *model.Profile) { p.Disabled = true })
		refused("acme", waiting, "", model.CodeConflict)
		k.absent = []string{"n2"}
		refused("acme", "elsewhere", "e9", model.CodeUnavailable)
		k.wantSent(2, nil)
	})
}

func TestReplayJob_delivered(t *testing.T) {
	atDesk(t, func(k *desk) {
		k.change(func(p *model.Profile) { p.Ordering = model.OrderingStrict })
		k.post(3)
		from, ids := time.Now(), slices.Concat(k.post(250), k.post(200))
		k.startJob(event.DeadFilter{Status: event.StatusDelivered, From: from})
		if job := k.lead(1950 * time.Millisecond); job.Replayed != 100 || job.Total != 450 {
			k.t.Errorf("after two seconds at 50 a second: %+v", job)
		}
		k.full = errors.New("full")
		if job := k.lead(time.Minute); job.Replayed != 100 {
			k.t.Errorf("without buffer: %+v", job)
		}
		k.full, k.absent = nil, []string{"n2"}
		if job := k.lead(9 * time.Second); job.Replayed != 100 || job.Incomplete {
			k.t.Errorf("it did not wait for a node: %+v", job)
		}
		if job := k.lead(time.Minute); job.Replayed != 450 || job.State != event.ReplayDone || !job.Incomplete {
			k.t.Errorf("at the end: %+v", job)
		}
		k.wantSent(453, ids)
	})
}

// The account has moved on to another event group since.
func TestReplayJob_statuses(t *testing.T) { //nolint:tparallel // atDesk does
	t.Parallel()
	for status, want := range map[event.Status][]int{
		event.StatusAny: {0, 1, 2}, event.StatusUndelivered: {1, 2}, event.StatusRetrying: {2}, event.StatusDelivered: {0}, event.StatusPending: nil,
	} {
		t.Run(string(status), func(t *testing.T) {
			atDesk(t, func(k *desk) {
				k.fail()
				dead := k.post(1)
				pass(2 * time.Hour)
				k.sender.script(nil)
				delivered := k.post(1)
				k.fail()
				ids := slices.Concat(delivered, dead, k.post(1))
				k.sender.script(nil)
				for n := 2; k.groups.Home("acme") == 0; n++ {
					k.groups.Grow(n)
				}
				before := len(k.sender.requests())
				k.startJob(event.DeadFilter{Status: status, ProfileID: "p"})
				job, sent := k.lead(time.Minute), k.sender.requests()[before:]
				var got []int
				for _, r := range sent {
					got = append(got, slices.Index(ids, r.id))
				}
				slices.Sort(got)
				if !slices.Equal(got, want) || job.Replayed != len(want) || job.State != event.ReplayDone {
					k.t.Errorf("sent %v, want %v: %+v", got, want, job)
				}
			})
		})
	}
}

// While the event group refuses releases, one lane too many waits for its turn.
func TestRecovery_maxReleasing(t *testing.T) {
	atDesk(t, func(k *desk) {
		k.fail()
		for i := range maxReleasing + 1 {
			k.profile(fmt.Sprint("p", i), nil)
			k.accept(fmt.Sprint("p", i), flatEvent("1"))
		}
		pass(time.Second)
		k.sender.script(nil)
		releasing := map[outbox.LaneKey]bool{}
		k.group.Set(func(c outbox.Command) (bool, error) {
			if h, ok := c.(*outbox.Hasten); ok {
				releasing[h.Lane] = true
				return false, model.Errorf(model.CodeUnavailable, "no leader")
			}
			return false, nil
		})
		for i := range maxReleasing + 1 {
			k.profile(fmt.Sprint("p", i), func(p *model.Profile) { p.URL += "/right" })
		}
		pass(5 * time.Second)
		k.wantPending(maxReleasing + 1)
		k.group.Set(nil)
		if len(releasing) != maxReleasing {
			k.t.Errorf("%d lanes were released at a time, want %d", len(releasing), maxReleasing)
		}
		pass(2 * time.Second)
		k.wantPending(0)
	})
}
