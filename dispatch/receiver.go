package dispatch

import (
	"crypto/sha256"
	"time"

	"example.com/belfry/dispatch/internal/flow"
	"example.com/belfry/dispatch/outbox"
)

// receiver is what this node has learned about a webhook. It is reset when the
// profile gets another URL.
type receiver struct {
	window   flow.Window
	silence  flow.Silence
	breaker  flow.Breaker
	pause    pause
	refusals refusals
	// untried is when the webhook last could not be tried: the egress proxy was unavailable, or the profile used
	// plain HTTP.
	untried time.Time
}

// pause is a time during which a receiver wants no requests.
type pause struct {
	until        time.Time
	gone         bool // it answered 410; any change of the config ends the pause
	unauthorized bool // it refuses every access token
	// setup is that of the webhook which does.
	setup [sha256.Size]byte
	proxy bool // not the receiver, but the egress proxy is unavailable
}

// extend replaces p by a longer pause.
func (p *pause) extend(by pause) {
	if by.until.After(p.until) {
		*p = by
	}
}

// waitForProxy notes a request that the egress proxy has failed. If it was written, the
// receiver may have it, so a delivery that went under its own id does so again
// (dispatch-webhook-id-stable).
func (l *lane) waitForProxy(a *attempt, now time.Time) {
	l.receiver.untried = now
	if d := &a.request.deliveries[0]; a.written && d.WebhookID == "" && a.request.webhookID == d.ID {
		if l.written == nil {
			l.written = map[string]bool{}
		}
		l.written[d.ID] = true
	}
}

// downTooLong reports whether a delivery has waited for an open breaker for longer than its
// policy would have kept trying. Nothing was tried while the egress proxy was unavailable,
// or the profile used plain HTTP.
func (l *lane) downTooLong(d *outbox.Delivery, now time.Time) bool {
	retry := l.settings.profile.Retry
	return l.receiver.breaker.Open && overdue(retry, d, now) && l.settings.triedLong(now) &&
		overdue(retry, &outbox.Delivery{AcceptedAt: l.receiver.untried}, now)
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
