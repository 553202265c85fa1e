package dispatch

import (
	"cmp"
	"time"

	"github.com/hashicorp/go-hclog"

	"example.com/belfry/dispatch/event"
	"example.com/belfry/dispatch/internal/cache"
	"example.com/belfry/dispatch/internal/outage"
	"example.com/belfry/dispatch/outbox"
	"example.com/belfry/dispatch/report"
	"example.com/belfry/dispatch/webhook"
	"example.com/belfry/fsm/model"
)

// Log messages about the health of webhooks.
const (
	webhookFails     = "a webhook is failing"
	webhookDown      = "a webhook is down: its circuit breaker is open, and deliveries stay pending until a probe succeeds"
	webhookBack      = "a webhook has recovered"
	outboxUnreadable = "deliveries could not be read from the outbox, will retry"
	profileUnread    = "the profile could not be read; its deliveries stay pending"
)

// maxFailing is how many failing destinations are remembered. Beyond that the one
// whose last failure is oldest is evicted.
const maxFailing = 10_000

// health keeps the consecutive failed attempts of each destination, to show them, and to log
// when one begins to fail and when it works again. Lanes cannot do that, because an idle
// lane is forgotten. It belongs to the goroutine of the lanes.
type health struct {
	d         *Dispatcher
	failing   cache.LRU[outbox.LaneKey, incident]
	settle    *settlers
	owned     map[int]*ownedPartition // the scheduler's map of partitions
	stopwatch outage.Stopwatch        // measures the time in which this node can send
}

// incident is the consecutive failed attempts that this node has made at one URL.
type incident struct {
	event.Incident
	failed  int
	created uint64 // config index at which the profile was created
	notices bool   // only deliveries of notices have failed
}

// of reports whether the incident belongs to the profile with this URL and creation index.
func (o *incident) of(url string, created uint64) bool {
	return o.failed > 0 && (o.URL == "" || o.URL == url && o.created == created)
}

// with returns the incident after another failed attempt.
func (o *incident) with(a *attempt) incident {
	res := &a.result
	seen := &event.Attempt{
		At: res.Started, Outcome: string(res.Class), StatusCode: res.StatusCode, ErrorClass: string(res.ErrorClass), Error: res.Error, Response: string(res.Body),
	}
	next := incident{event.IncidentOf(a.url, seen), o.failed + 1, a.created, a.isNotice()}
	next.Since = next.At
	if o.of(a.url, a.created) {
		next.Since = o.Since
	}
	return next
}

// answered logs when a destination begins to fail, counts as down, and works
// again.
func (h *health) answered(a *attempt, opened, closed bool) {
	k := a.lane.key
	before, _ := h.failing.Peek(k)
	failed := before.failed
	if failed > 0 && !before.notices {
		if a.isNotice() {
			return
		}
		a.lane.knownHealthy, a.lane.lastFailed = false, true // perhaps it failed in an earlier lane
	}
	if a.result.Class == webhook.ClassOK {
		h.failing.Remove(k)
	} else {
		h.failing.Add(k, before.with(a))
	}
	first := &a.request.deliveries[0]
	account, t, res := first.Event.Account, first.Target, a.result
	tell := func(level hclog.Level, what string, args ...any) {
		h.d.report.Tell(level, report.About(what, account, t), 1, report.Named(t, args...)...)
	}
	switch ok := res.Class == webhook.ClassOK; {
	case opened:
		tell(hclog.Warn, webhookDown, "outcome", res.Class, "status", res.StatusCode, "error", event.Unquoted(res.Error))
	case closed, ok && failed > 0:
		tell(hclog.Info, webhookBack, "failed_attempts", failed)
	case !ok && failed == 0:
		tell(hclog.Warn, webhookFails, "outcome", res.Class, "status", res.StatusCode, "error", event.Unquoted(res.Error))
	}
}

// redact removes the response and the quoted parts of the error, which may repeat a payload.
func (o *incident) redact() { o.Response, o.Error = "", event.Unquoted(o.Error) }

// outlived reports whether the response of the last attempt is older than the account's payload retention
// allows. With the retention "until delivered" a response stays for an hour, as in the history.
func (o *incident) outlived(a *model.Account, now time.Time) bool {
	keep := a.PayloadRetention
	return !o.At.After(a.PayloadsGoneBy) || keep != nil && now.Sub(o.At) >= cmp.Or(time.Duration(*keep)*time.Second, time.Hour)
}
