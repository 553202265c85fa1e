package dispatch

import (
	"context"
	"slices"
	"testing"
	"time"

	"example.com/belfry/dispatch/outbox"
	"example.com/belfry/dispatch/webhook"
	"example.com/belfry/fsm/model"
)

// INV dispatch-throttling-spares-schedule. Another dispatcher takes over after 5 seconds.
func TestThrottling(t *testing.T) {
	t.Parallel()
	told := func(status int, seconds int) webhook.Result {
		return webhook.Result{Class: webhook.ClassThrottled, StatusCode: status, RetryAfter: time.Duration(seconds) * time.Second}
	}
	type answers = []webhook.Result // the last one is repeated
	fails := webhook.Result{Class: webhook.ClassTemporary, StatusCode: 500}
	for name, tc := range map[string]struct {
		retry   model.Retry // its schedule is 10 s, 20 s
		answers answers
		want    []int // seconds
	}{
		"when told":               {model.Retry{}, answers{told(429, 2), told(429, 2), told(429, 2), ok200}, []int{0, 2, 4, 6}},
		"the schedule is left":    {model.Retry{}, answers{told(429, 2), told(429, 2), told(429, 2), fails}, []int{0, 2, 4, 6, 16, 36}},
		"within the total time":   {model.Retry{}, answers{told(429, 7)}, []int{0, 7, 14, 21, 28}},
		"of which some was used":  {model.Retry{}, answers{fails, told(429, 7)}, []int{0, 10, 17, 24}},
		"within maxAttempts":      {model.Retry{MaxAttempts: 3}, answers{told(429, 2)}, []int{0, 2, 4}},
		"which failures count to": {model.Retry{MaxAttempts: 3}, answers{told(429, 2), fails}, []int{0, 2, 12}},
		"within maxAge":           {model.Retry{MaxAgeSeconds: 9}, answers{told(429, 4)}, []int{0, 4, 8}},
		"a long wait":             {model.Retry{}, answers{told(429, 100)}, []int{0, 100, 200}},
		"503":                     {model.Retry{}, answers{told(503, 2)}, []int{0, 10, 30}},
	} {
		t.Run(name, func(t *testing.T) {
			bubble(t, func(w *world) {
				w.sender.script(func(_ context.Context, n int, _ *webhook.Request) webhook.Result {
					return tc.answers[min(n, len(tc.answers)-1)]
				})
				tc.retry.Policy, tc.retry.Schedule = model.RetryCustom, []int64{10, 20}
				w.profile("p", func(p *model.Profile) { p.Retry = &tc.retry })
				w.accept("p", flatEvent(`{}`))
				began := time.Now()
				w.start()
				pass(5 * time.Second)
				w.stop()
				w.start()
				pass(time.Hour)
				w.wantPending(0)
				var got []int
				for _, r := range w.sender.requests() {
					got = append(got, int(r.at.Sub(began)/time.Second))
				}
				if !slices.Equal(got, tc.want) {
					t.Errorf("attempts after %v s, want %v", got, tc.want)
				}
			})
		})
	}
}

func TestPlan_maxThrottled(t *testing.T) {
	t.Parallel()
	now := time.Unix(1_800_000_000, 0)
	for before, want := range map[int]time.Duration{maxThrottled - 1: time.Second, maxThrottled: time.Minute} {
		at, after, again := plan(model.Retry{}, failure{
			attempt: before + 1, at: now, acceptedAt: now, retryAfter: time.Second, rateLimited: true, throttled: outbox.Throttling{Attempts: before, Start: now},
		})
		if !again || at.Sub(now) != want || after.Attempts != maxThrottled {
			t.Errorf("after %d: a wait of %v, %+v, %t", before, at.Sub(now), after, again)
		}
	}
}
