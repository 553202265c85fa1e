package dispatch

import (
	"context"
	"slices"
	"testing"
	"time"

	"example.com/belfry/dispatch/webhook"
	"example.com/belfry/fsm/model"
)

// INV dispatch-no-death-by-stale-token: there is one more attempt, and only one.
func TestDispatcher_staleToken(t *testing.T) {
	t.Parallel()
	for name, tt := range map[string]struct {
		retry model.Retry
		due   time.Duration
		want  []int // requests after half a minute, and after an hour
	}{
		"a schedule":    {model.Retry{Policy: model.RetryCustom, Schedule: []int64{1}}, time.Minute, []int{2, 3}},
		"one attempt":   {model.Retry{Policy: model.RetryStandard, MaxAttempts: 1}, time.Minute, []int{1, 2}},
		"too old":       {model.Retry{Policy: model.RetryStandard, MaxAttempts: 1, MaxAgeSeconds: 59}, time.Minute, []int{1, 1}},
		"a fresh token": {model.Retry{Policy: model.RetryCustom, Schedule: []int64{1}}, 0, []int{2, 2}},
	} {
		t.Run(name, func(t *testing.T) {
			bubble(t, func(w *world) {
				w.sender.script(func(context.Context, int, *webhook.Request) webhook.Result {
					return webhook.Result{Class: webhook.ClassTemporary, StatusCode: 403, NewTokenIn: tt.due}
				})
				w.profile("p", func(p *model.Profile) { p.Retry = &tt.retry })
				w.accept("p", flatEvent(`{}`))
				w.start()
				var got []int
				for _, d := range []time.Duration{30 * time.Second, time.Hour} {
					pass(d)
					got = append(got, len(w.sender.requests()))
				}
				if !slices.Equal(got, tt.want) {
					t.Errorf("%v requests, want %v", got, tt.want)
				}
			})
		})
	}
}
