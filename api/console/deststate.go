package console

import (
	"fmt"
	"time"

	"example.com/belfry/dispatch/event"
)

// destinationState is what a node knows of a webhook, in words.
type destinationState struct {
	event.DestinationState
	Words, Tone string
	// Since is when it began and Until when it is tried again; nil: not known, or
	// now.
	Since, Until *time.Time
	// Why is what led to it; empty: nothing to say.
	Why string
}

const waitsForAccount = "Events wait until the account is enabled."

// blockWords are the reasons why nothing is sent, for people.
var blockWords = map[event.BlockReason]struct{ words, tone, why string }{
	event.BlockedAccountDisabled: {"account disabled", "warn", waitsForAccount},

	event.BlockedDisabled:     {"disabled", "warn", ""},
	event.BlockedPaused:       {"paused", "warn", "Events wait until the profile is resumed."},
	event.BlockedAwaitingPoll: {"awaiting poll", "info", "Events wait until the receiver polls and confirms them."},
	event.BlockedGone:         {"gone", "bad", "It answered 410."},
	event.BlockedRetryAfter:   {"asked to wait", "warn", "The receiver asked for a pause (Retry-After)."},
	event.BlockedUnauthorized: {"unauthorized", "bad", "It answers 401 to every access token."},
	event.BlockedCircuitOpen:  {"circuit open", "bad", ""},
	event.BlockedWindowFull:   {"busy", "info", "The limit of concurrent requests is reached."},
	event.BlockedNoSlot:       {"queued", "info", "As many requests of this kind as possible are being sent."},
	event.BlockedRetryLater:   {"retry scheduled", "warn", ""},
	event.BlockedOtherGroup:   {"queued", "info", "To keep their order, these deliveries wait for those in another event group."},
	event.BlockedConfigOld:    {"queued", "info", "Delivery is waiting for the latest configuration."},
	event.BlockedFirstTries:   {"queued", "info", "First requests to webhooks that have not answered yet are limited."},
	event.BlockedRateLimit:    {"rate limited", "info", "Requests are held back by the profile's rate limit."},
	event.BlockedStorage:      {"storage error", "bad", "Pending deliveries cannot be read. The operator's log has the reason."},
}

// stateOf says what matters most of a destination: why nothing is sent to it, or
// else how it answers.
func stateOf(d event.DestinationState) destinationState {
	s := destinationState{DestinationState: d, Words: "healthy", Tone: "ok"}
	if d.Failed > 0 || d.Incident != nil {
		s.Words, s.Tone = "failing", "warn"
	}
	b := d.Blocked
	if b == nil {
		b = blockedBefore(d)
	}
	if w, ok := blockWords[b.Reason]; ok {
		s.Words, s.Tone, s.Why, s.Until = w.words, w.tone, w.why, b.Until
		if !b.Since.IsZero() {
			s.Since = &b.Since
		}
	}
	if s.Why == "" && d.Failed > 0 {
		s.Why = plural(d.Failed, "attempt", "attempts") + " failed in a row"
		if d.Unanswered > 0 {
			s.Why += fmt.Sprintf(", the last %d without an answer", d.Unanswered)
		}
		s.Why += "."
	}
	return s
}

// blockedBefore is the reason as far as the other members tell it: for nodes of
// the first release, which do not name it, and for what will block the next event.
func blockedBefore(d event.DestinationState) *event.Blocked {
	b := &event.Blocked{}
	switch {
	case d.Gone:
		b.Reason = event.BlockedGone
	case d.Disabled:
		b.Reason = event.BlockedDisabled
	case d.Paused:
		b.Reason = event.BlockedPaused
	case d.HeldUntil != nil:
		b.Reason, b.Until = event.BlockedRetryAfter, d.HeldUntil
	case d.Breaker == event.BreakerOpen:
		b.Reason, b.Until = event.BlockedCircuitOpen, d.BreakerUntil
	case d.Breaker == event.BreakerHalfOpen:
		b.Reason = event.BlockedCircuitOpen
	case d.Failed == 0 && d.Throttled:
		b.Reason = event.BlockedRateLimit
	}
	return b
}
