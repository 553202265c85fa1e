package health

import (
	"strings"
	"testing"
	"time"

	"example.com/belfry/api/client"
	"example.com/belfry/api/console/internal/fakeapi"
	"example.com/belfry/dispatch/event"
	"example.com/belfry/fsm/model"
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
	for _, r := range event.BlockReasons() {
		if w := blockWords[r]; w.words == "" || w.tone == "" {
			t.Errorf("%s has no words", r)
		}
	}
}

func TestHealth_state(t *testing.T) {
	t.Parallel()
	off := false
	tests := map[string]struct {
		profile *client.Profile
		stats   event.ProfileStats
		tone    string
	}{
		"quiet":       {nil, event.ProfileStats{}, "info"},
		"held":        {nil, event.ProfileStats{Backlog: 4}, "warn"},
		"down":        {nil, fakeapi.Figures("p", 10, 0), "bad"},
		"shaky":       {nil, fakeapi.Figures("p", 100, 95), "warn"},
		"one in 1000": {nil, fakeapi.Figures("p", 1000, 999), "ok"},
		"well":        {nil, fakeapi.Figures("p", 10, 10), "ok"},
		"disabled":    {&client.Profile{Enabled: &off}, fakeapi.Figures("p", 10, 10), "warn"},
	}
	for name, tt := range tests {
		h := healthView{Profile: tt.profile}
		if words, tone := h.state(tt.stats); tone != tt.tone || words == "" {
			t.Errorf("%s: %q in the tone %q, want %q", name, words, tone, tt.tone)
		}
	}
}

func TestQuoteOf_limit(t *testing.T) {
	t.Parallel()
	if full := strings.Repeat("ä", maxQuote); quoteOf(full) != full || quoteOf(full+"x") != full+"…" {
		t.Errorf("got %q", quoteOf(full+"x"))
	}
}

func TestHaltOf_notKeptYet(t *testing.T) {
	t.Parallel()
	off := false
	p := client.Profile{Enabled: &off, DisabledReason: model.ReasonGone}
	if _, effect := HaltOf(p); !strings.Contains(effect, "410 Gone. New events are skipped") {
		t.Errorf("beside nodes that keep no events: %q", effect)
	}
}

func TestCharts_firstMinute(t *testing.T) {
	t.Parallel()
	s := fakeapi.Series(0)
	s.Points[60] = fakeapi.Series(600).Points[60]
	for _, c := range chartsOf(s, true) {
		if last := c.Rows[len(c.Rows)-1]; !last.At.Equal(fakeapi.Now) || last.Values[0] == "" {
			t.Errorf("%s ends with %v", c.Title, last)
		}
	}
	if flow := chartsOf(fakeapi.Series(600), true)[0]; len(flow.Rows) != 60 {
		t.Errorf("a busy hour has %d rates: the minute that has only begun is among them", len(flow.Rows))
	}
}
