package dispatch

import (
	"crypto/sha256"
	"time"

	"example.com/belfry/dispatch/internal/breaker"
	"example.com/belfry/dispatch/internal/window"
)

// receiver is what this node has learned about a webhook. It is reset when the
// profile gets another URL.
type receiver struct {
	window   window.Window
	breaker  breaker.Breaker
	pause    pause
	refusals refusals
}

// pause is a time during which a receiver wants no requests.
type pause struct {
	until        time.Time
	gone         bool // it answered 410; any change of the config ends the pause
	unauthorized bool // it refuses every access token
	// setup is that of the webhook which does.
	setup [sha256.Size]byte
}

// extend replaces p by a longer pause.
func (p *pause) extend(by pause) {
	if by.until.After(p.until) {
		*p = by
	}
}

// paused reports until when nothing of l may start: its receiver asked for
// that, or is down.
func (l *lane) paused(now time.Time) (until time.Time, paused bool) {
	until = l.receiver.pause.until
	if b := &l.receiver.breaker; b.Blocked(now) && b.ProbeAt.After(until) {
		until = b.ProbeAt
	}
	return until, now.Before(until)
}
