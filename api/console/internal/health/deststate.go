package health

import (
	"fmt"
	"time"

	"example.com/belfry/api/console/internal/format"
	"example.com/belfry/dispatch/event"
)

// destinationState is a node's state of a webhook, prepared for display.
type destinationState struct {
	event.DestinationState
	Words, Tone string
	// Since is when the state began, or nil if that is unknown. Until is the time of the next attempt,
	// or nil if that is unknown or now.
	Since, Until *time.Time
	// Why explains the state. It may be empty.
	Why string
}

const waitsForAccount = "Deliveries stay pending until the account is enabled."

const waitsForHTTPS = "This service requires HTTPS, so deliveries stay pending."

// blockWords has the label, tone and explanation of each reason that blocks a destination.
var blockWords = map[event.BlockReason]struct{ words, tone, why string }{
	event.BlockedAccountDisabled: {"account disabled", "warn", waitsForAccount},

	event.BlockedDisabled:     {"disabled", "warn", ""},
	event.BlockedPaused:       {"paused", "warn", "Deliveries stay pending until it is resumed."},
	event.BlockedPlainHTTP:    {"plain HTTP", "bad", waitsForHTTPS},
	event.BlockedAwaitingPoll: {"awaiting poll", "info", "Events stay pending until the receiver polls and confirms them."},
	event.BlockedGone:         {"gone", "bad", "The endpoint returned 410."},
	event.BlockedRetryAfter:   {"throttled", "warn", "The endpoint requested a delay (Retry-After)."},
	event.BlockedUnauthorized: {"unauthorized", "bad", "The endpoint returns 401 for every access token."},
	event.BlockedProxy:        {"delayed", "warn", "The outgoing proxy of this service is unavailable. Deliveries stay pending and resume automatically."},
	event.BlockedCircuitOpen:  {"circuit open", "bad", ""},
	event.BlockedWindowFull:   {"busy", "info", "The concurrent request limit was reached."},
	event.BlockedNoSlot:       {"queued", "info", "The service is at its concurrency limit for this type of request."},
	event.BlockedRetryLater:   {"retry scheduled", "warn", ""},
	event.BlockedOtherGroup:   {"queued", "info", "To preserve ordering, deliveries in another event group are sent first."},
	event.BlockedConfigOld:    {"queued", "info", "Deliveries resume when the latest configuration is loaded."},
	event.BlockedFirstTries:   {"queued", "info", "Requests to endpoints that have not responded yet are limited."},
	event.BlockedRateLimit:    {"rate limited", "info", "The rate limit was reached."},
	event.BlockedStorage:      {"storage error", "bad", "Pending deliveries cannot be read. Ask the operator to check the logs."},
}

// stateOf describes a destination by the reason that blocks it or, if there is none, by whether its
// attempts succeed.
func stateOf(d event.DestinationState) destinationState {
	s := destinationState{DestinationState: d, Words: "healthy", Tone: "ok"}
	if d.Failed > 0 || d.Incident != nil {
		s.Words, s.Tone = "last attempt failed", "warn"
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
		s.Why = format.Plural(d.Failed, "attempt", "attempts") + " failed in a row"
		if d.Unanswered > 0 {
			s.Why += fmt.Sprintf(", the last %d without a response", d.Unanswered)
		}
		s.Why += "."
	}
	return s
}

// blockedBefore derives the blocking reason from the other fields of d. It is for conditions that will
// block the next event.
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
