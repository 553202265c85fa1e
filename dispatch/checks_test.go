package dispatch

import (
	"context"
	"testing"
	"testing/synctest"
	"time"

	"example.com/belfry/dispatch/event"
	"example.com/belfry/dispatch/internal/flow"
	"example.com/belfry/dispatch/webhook"
	"example.com/belfry/fsm/model"
)

// What keeps requests from a destination is told with its reason and its time.
func TestDispatcher_blocked(t *testing.T) {
	t.Parallel()
	retryAfter := func(context.Context, int, *webhook.Request) webhook.Result {
		return webhook.Result{Class: webhook.ClassThrottled, StatusCode: 429, RetryAfter: time.Hour}
	}
	unauthorized := func(context.Context, int, *webhook.Request) webhook.Result {
		return webhook.Result{Class: webhook.ClassTemporary, StatusCode: 401, Pause: 30 * time.Second}
	}
	slow := func(ctx context.Context, _ int, _ *webhook.Request) webhook.Result { return hangs(ctx, time.Hour) }
	tests := map[string]struct {
		profile func(p *model.Profile)
		answer  func(context.Context, int, *webhook.Request) webhook.Result
		events  int
		after   time.Duration
		ahead   bool // the events were matched with a config that this node lacks
		want    event.BlockReason
		until   time.Duration // from the start; 0: none
	}{
		"nothing pending": {want: ""},
		"delivered":       {events: 3, want: ""},
		"disabled":        {profile: func(p *model.Profile) { p.Disabled = true }, events: 1, want: event.BlockedDisabled},
		"gone":            {answer: always(webhook.ClassGone, 410), events: 3, want: event.BlockedGone, until: holdRecheck},
		"Retry-After":     {answer: retryAfter, events: 1, want: event.BlockedRetryAfter, until: time.Hour},
		"unauthorized":    {answer: unauthorized, events: 1, want: event.BlockedUnauthorized, until: time.Minute},
		"circuit open":    {answer: always(webhook.ClassTemporary, 0), events: 40, after: time.Second, want: event.BlockedCircuitOpen, until: flow.MinOpen},
		"probe under way": {answer: breaksThenHangs(), events: 40, after: flow.MinOpen + time.Second, want: event.BlockedCircuitOpen},
		"window full":     {answer: slow, events: 9, want: event.BlockedWindowFull},
		"retry scheduled": {answer: always(webhook.ClassTemporary, 500), events: 1, want: event.BlockedRetryLater, until: time.Minute},
		"config behind":   {events: 1, ahead: true, want: event.BlockedConfigOld},
		"rate limit":      {profile: func(p *model.Profile) { p.RateLimit = 1 }, events: 9, want: event.BlockedRateLimit, until: time.Second},
	}
	for name, tc := range tests {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			synctest.Test(t, func(t *testing.T) {
				w := newWorld(t)
				w.profile("p", tc.profile)
				w.sender.script(tc.answer)
				if tc.ahead {
					w.config.edit(func() {})
				}
				w.acceptInPlace(tc.events)
				if tc.ahead {
					w.config.mu.Lock()
					w.config.index--
					w.config.mu.Unlock()
				}
				began := time.Now()
				w.start()
				defer w.stop()
				synctest.Wait()
				pass(tc.after)
				var b event.Blocked
				if st := w.state(); st != nil && st.Blocked != nil {
					b = *st.Blocked
				}
				if b.Reason != tc.want {
					t.Fatalf("blocked: got %+v, want %q", b, tc.want)
				}
				until := time.Duration(0)
				if b.Until != nil {
					until = b.Until.Sub(began)
				}
				if until != tc.until {
					t.Errorf("until: got %v after the start, want %v", until, tc.until)
				}
				if tc.want != "" && !b.Since.Equal(began) {
					t.Errorf("since: got %v after the start, want it then", b.Since.Sub(began))
				}
			})
		})
	}
}

// breaksThenHangs gives no answer until the circuit opens, and lets its first
// probe hang.
func breaksThenHangs() func(context.Context, int, *webhook.Request) webhook.Result {
	began := time.Time{}
	return func(ctx context.Context, _ int, _ *webhook.Request) webhook.Result {
		if began.IsZero() {
			began = time.Now()
		}
		if time.Since(began) >= flow.MinOpen {
			return hangs(ctx, time.Hour)
		}
		return webhook.Result{Class: webhook.ClassTemporary}
	}
}
