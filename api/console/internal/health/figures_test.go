package health

import (
	"testing"
	"time"

	"example.com/belfry/api/console/internal/fakeapi"
	"example.com/belfry/dispatch/event"
)

func TestRateTone(t *testing.T) {
	t.Parallel()
	if RateTone(nil) != "" {
		t.Error("no attempts have a tone")
	}
}

func TestStateOf(t *testing.T) {
	t.Parallel()
	at := fakeapi.Now.Add(time.Minute)
	for name, tc := range map[string]struct {
		d           event.DestinationState
		words, tone string
		until       bool
		why         string
	}{
		"well":      {event.DestinationState{Breaker: event.BreakerClosed}, "healthy", "ok", false, ""},
		"failing":   {event.DestinationState{Failed: 1}, "last attempt failed", "warn", false, "1 attempt failed in a row."},
		"half-open": {event.DestinationState{Breaker: event.BreakerHalfOpen, BreakerUntil: &at, Failed: 7, Unanswered: 5}, "circuit open", "bad", false, "7 attempts failed in a row, the last 5 without a response."},
		"open":      {event.DestinationState{Breaker: event.BreakerOpen, BreakerUntil: &at, Failed: 20}, "circuit open", "bad", true, "20 attempts failed in a row."},
		"held":      {event.DestinationState{Breaker: event.BreakerOpen, BreakerUntil: &fakeapi.Now, HeldUntil: &at, Failed: 3}, "throttled", "warn", true, "The endpoint requested a delay (Retry-After)."},
		"throttled": {event.DestinationState{Throttled: true}, "rate limited", "info", false, "The rate limit was reached."},
		"disabled":  {event.DestinationState{Disabled: true, HeldUntil: &at}, "disabled", "warn", false, ""},
		"retrying":  {event.DestinationState{Failed: 1, Blocked: &event.Blocked{Reason: event.BlockedRetryLater, Since: fakeapi.Now, Until: &at}}, "retry scheduled", "warn", true, "1 attempt failed in a row."},
		"busy":      {event.DestinationState{Throttled: true, Blocked: &event.Blocked{Reason: event.BlockedWindowFull}}, "busy", "info", false, "The concurrent request limit was reached."},
		"gone":      {event.DestinationState{Gone: true, Disabled: true, HeldUntil: &at, Failed: 2}, "gone", "bad", false, "The endpoint returned 410."},
	} {
		s := stateOf(tc.d)
		if s.Words != tc.words || s.Tone != tc.tone || (s.Until != nil) != tc.until || s.Why != tc.why {
			t.Errorf("%s: %+v", name, s)
		}
	}
}

// Every reason that the API names has words.
func TestStateOf_everyReason(t *testing.T) {
	t.Parallel()
	for _, r := range []event.BlockReason{
		event.BlockedAccountDisabled, event.BlockedDisabled, event.BlockedPaused, event.BlockedPlainHTTP, event.BlockedAwaitingPoll,
		event.BlockedGone, event.BlockedRetryAfter, event.BlockedUnauthorized, event.BlockedProxy, event.BlockedCircuitOpen,
		event.BlockedWindowFull, event.BlockedNoSlot, event.BlockedRetryLater, event.BlockedOtherGroup, event.BlockedConfigOld,
		event.BlockedFirstTries, event.BlockedRateLimit, event.BlockedStorage,
	} {
		if w := blockWords[r]; w.words == "" || w.tone == "" {
			t.Errorf("%s has no words", r)
		}
	}
}
