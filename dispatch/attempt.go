package dispatch

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"math/rand/v2"
	"net/http"
	"runtime"
	"strings"
	"sync/atomic"
	"time"

	"github.com/hashicorp/go-hclog"

	"example.com/belfry/dispatch/event"
	"example.com/belfry/dispatch/history"
	"example.com/belfry/dispatch/internal/flow"
	"example.com/belfry/dispatch/outbox"
	"example.com/belfry/dispatch/report"
	"example.com/belfry/dispatch/webhook"
	"example.com/belfry/fsm/model"
)

// unsentPause is how long a destination waits after this node had no file
// descriptor left to connect to it.
const unsentPause = time.Second

func randomJitter() float64 {
	return 2*rand.Float64() - 1 //nolint:gosec // spreads retries; no need for secure randomness
}

// attempt is one request, from start to outcome.
type attempt struct {
	lane     *lane
	epoch    uint64
	request  request
	own      string // its URL, if its events have brought that along
	retry    model.Retry
	resumed  time.Time // when the lane's profile was last resumed
	cost     flow.Cost
	trial    bool          // counts as a trial of the account
	rests    bool          // if it is a batch and refused, it waits for its next attempt
	works    bool          // the receiver has accepted a request lately
	down     bool          // or has failed too many in a row
	reviewed uint64        // that of the lane when the request was made
	checked  uint64        // the config index of the lane's settings when the request was made
	buffer   requestBuffer // holds the request while it is sent

	// The outcome.
	unsent  bool // nothing was sent, and it does not count as an attempt
	written bool // of one that is unsent because of the egress proxy: the receiver may have it
	erased  bool // of one that is unsent: a member was erased after it was taken
	parted  bool // a batch was refused: it is sent again in parts, and this does not count as an attempt
	result  webhook.Result
	outcomeSet
	url     string // the profile's URL; empty: there was no profile
	created uint64 // config index at which that profile was created
	pause   pause  // nothing else of the lane starts before it ends
}

// leased reports whether attempts may start.
func (d *Dispatcher) leased() bool {
	ok, until := d.opts.Lease.Lease()
	//mutant:lease-ignored
	return ok && (until.IsZero() || time.Now().Before(until))
}

// owns reports whether the partition of an attempt is still this node's. The scheduler learns
// of a new table later than the drain does, which gives the lease back when it sees it.
func (d *Dispatcher) owns(a *attempt) bool {
	slot := d.opts.Ownership.Slot(a.request.deliveries[0].Partition)
	return slot.Owner == d.opts.NodeID && slot.Epoch == a.epoch
}

// reconfigured reports whether the config may have changed since the scheduler checked it for attempt a.
func (d *Dispatcher) reconfigured(a *attempt) bool {
	return a.checked == 0 || a.checked != d.opts.Subscriptions.ConfigIndex()
}

// perform makes the attempt and determines its outcome.
func (d *Dispatcher) perform(ctx context.Context, a *attempt) {
	// INV dispatch-erased-never-sent: no attempt starts with a delivery whose erasure this node knows of.
	first, erasures := &a.request.deliveries[0], d.opts.Groups.Erasures()
	if a.erased = d.opts.Groups.Erased(a.request.deliveries); a.erased {
		a.unsent = true
		if _, err := d.opts.Groups.Hidden(&first.Event, first.AcceptedAt); err != nil {
			a.pause = pause{until: d.opts.Now().Add(unsentPause)}
		}
		return
	}
	if !d.endUnwanted(a) {
		a.unsent = true
		return
	}
	dest, err := d.destination(first)
	if model.CodeOf(err) == model.CodeNotFound {
		a.outcomeSet = d.retracted(a.request.deliveries, a.epoch, orphanProfile)
		return
	}
	if dest != nil && first.Target.ProfileID != "" {
		switch left := a.request.meantFor(dest); {
		case left == 0:
			a.outcomeSet = d.retracted(a.request.deliveries, a.epoch, orphanRecreated)
			return
		case left < len(a.request.deliveries), dest.Pulled: // each is checked again
			a.unsent = true
			return
		}
	}
	dest, prepared := d.prepare(a, dest)
	// INV dispatch-lease-required: no attempt starts without a lease. It is
	// checked again here, and once more in the call that writes the request.
	index := d.opts.Subscriptions.ConfigIndex() // before the account, which is then at least as new
	if !prepared || ctx.Err() != nil || !d.leased() || d.reconfigured(a) && d.accountDisabled(first.Event.Account) || !d.owns(a) {
		a.unsent = true
		return
	}
	var asked, refused atomic.Bool
	a.request.permit = func() bool {
		// This runs on a connection's goroutine, whose stack would have to grow for reading an account or
		// the partition table: on thousands of connections, and again after each garbage collection.
		ok := d.leased() && (d.opts.Subscriptions.ConfigIndex() == index || !d.accountDisabled(first.Event.Account))
		//mutant:revoked-while-connecting
		ok = ok && d.owns(a) && !d.opts.Groups.Erased(a.request.deliveries)
		asked.Store(true)
		refused.Store(!ok)
		return ok
	}
	if dest != nil && first.Target.ProfileID != "" {
		a.url, a.created = dest.URL, dest.CreatedIndex
	}
	a.request.buffer = &a.buffer
	res := d.try(ctx, dest, err, &a.request, nil)
	if refused.Load() {
		a.unsent = true // the lease expired, the partition was revoked, the account was disabled or an event erased, before there was a connection
		return
	}
	if ctx.Err() != nil && res.StatusCode == 0 && res.Class != webhook.ClassOK {
		a.unsent = true // aborted by the shutdown, not by the receiver
		return
	}
	if res.Unsent {
		a.unsent, a.written = true, asked.Load()
		a.pause = pause{until: d.opts.Now().Add(max(unsentPause, res.Pause)), proxy: res.ErrorClass == webhook.ErrorProxy}
		return
	}
	if res.ErrorClass == webhook.ErrorTransform && len(a.request.deliveries) > 1 {
		a.unsent, a.parted = true, true // until the event that it fails for is alone
		return
	}
	d.metrics.attempts.WithLabelValues(string(res.Class)).Inc()
	d.metrics.seconds.Observe(res.Duration.Seconds())
	if d.erasedSince(erasures, a.request.deliveries) {
		res.Body, res.Error = nil, event.Unquoted(res.Error)
	}
	a.result = res
	d.judge(a, res)
	if a.pause.unauthorized {
		a.pause.setup = dest.Setup()
	}
	d.record(a, dest, res)
	if a.pause.gone {
		d.hooks.Go(func() { d.opts.OnWebhookGone(first.Event.Account, first.Target.ProfileID, a.created, a.url) })
	}
}

// destination resolves the destination from the current config.
func (d *Dispatcher) destination(o *outbox.Delivery) (*webhook.Destination, error) {
	if o.Target.ProfileID != "" {
		return d.opts.Resolver.Resolve(o.Event.Account, o.Target.ProfileID)
	}
	defaults, err := d.opts.Resolver.Defaults()
	if err != nil {
		return nil, err
	}
	return &webhook.Destination{
		Account: o.Event.Account, Version: 1, URL: o.Target.URL, ContentType: cmp.Or(o.Target.ContentType, model.DefaultContentType),
		ConnectTimeout: model.DefaultConnectTimeoutMs * time.Millisecond,
		ReadTimeout:    model.DefaultReadTimeoutMs * time.Millisecond,
		UserAgent:      defaults.UserAgent, HeaderPrefix: defaults.HeaderPrefix, FormStyle: defaults.FormStyle(), OldForms: true,
		Signing: d.opts.Resolver.Signing(o.Event.Account),
	}, nil
}

// try sends request q, whose buffer must be set. If cause is not nil, it says why there is no destination, and
// nothing is sent. A panic in the sender costs one attempt, not the node.
func (d *Dispatcher) try(ctx context.Context, dest *webhook.Destination, cause error, q *request, more map[string]string) (res webhook.Result) {
	started := d.opts.Now()
	if cause != nil {
		return webhook.Result{Class: webhook.ClassAuth, Error: "the endpoint cannot be used as configured: " + cause.Error(), Started: started}
	}
	defer func() {
		if p := recover(); p != nil {
			// A panic may contain what the receiver sent.
			text := fmt.Sprintf("%T", p)
			if e, ok := p.(runtime.Error); ok {
				text = e.Error()
			}
			first := &q.deliveries[0]
			d.report.Tell(hclog.Error, report.About("an attempt panicked", first.Event.Account, first.Target), 1, report.Named(first.Target, "panic", text)...)
			res = webhook.Result{Class: webhook.ClassTemporary, Error: "internal error", Started: started, Duration: d.opts.Now().Sub(started)}
		}
	}()
	if q.out.failure != nil {
		return shapeFailure(q.out.failure, started)
	}
	sent := cmp.Or(q.out.request, q)
	if q.buffer.headers == nil {
		q.buffer.headers = map[string]string{}
	}
	headers, r := q.headers(q.buffer.headers), &q.buffer.call
	maps.Copy(headers, more)
	body, contentType := sent.render(dest.ContentType)
	q.rendered = body
	if contentType != dest.ContentType {
		other := *dest // the resolved one is shared
		other.ContentType = contentType
		dest = &other
	}
	*r = webhook.Request{Destination: dest, WebhookID: sent.webhookID, Event: q.deliveries[0].Event.Name, Headers: prefixed(headers, dest), Computed: q.out.computed, Body: body, Permit: q.permit}
	r.LookUp = q.deliveries[0].Attempt > 0 || more[headerTest] != "" // a probe follows a failure, which the sender knows of
	r.Fresh = q.fresh || more[headerTest] != ""
	if d.opts.Tracer != nil {
		var end func(webhook.Result)
		r.Trace, end = d.opts.Tracer.Attempt(r, q.deliveries)
		defer func() { end(res) }()
	}
	res = d.opts.Sender.Send(ctx, r)
	res.Started = started // by the same clock as everything else here
	return res
}

// judge derives the state of the deliveries from the result. All members of a
// request get the same one, so that they stay together. A refused batch has no
// outcome yet: it is split.
func (d *Dispatcher) judge(a *attempt, res webhook.Result) {
	now := d.opts.Now()
	first := &a.request.deliveries[0]
	status, nextAt, throttled := event.StatusDelivered, time.Time{}, outbox.Throttling{}
	switch res.Class {
	case webhook.ClassOK:
	case webhook.ClassGone:
		if d.leftBehind(a) { // that is why the URL was changed
			status, nextAt = event.StatusRetrying, now
			break
		}
		status = event.StatusDead
		if first.Target.ProfileID != "" { // an event's own URL says nothing of its host's others
			a.pause = pause{until: now.Add(holdRecheck), gone: true} // until the profile is disabled
		}
	case webhook.ClassThrottled, webhook.ClassTemporary, webhook.ClassAuth, webhook.ClassBlocked:
		if res.Class == webhook.ClassThrottled && res.RetryAfter > 0 {
			a.pause.until = now.Add(res.RetryAfter)
		}
		if res.Pause > 0 {
			a.pause = pause{until: now.Add(res.Pause), unauthorized: true}
		}
		f := failure{
			attempt: first.Attempt - first.Base + 1, at: now, retryAfter: res.RetryAfter, jitter: d.opts.Jitter(), throttled: first.Throttled,
			rateLimited: res.StatusCode == http.StatusTooManyRequests && res.RetryAfter > 0,
		}
		// The youngest member decides about maxAge, so that none is given up
		// too early.
		for i := range a.request.deliveries {
			if at := since(&a.request.deliveries[i]); at.After(f.acceptedAt) {
				f.acceptedAt = at
			}
		}
		if a.retry.MaxAgeSeconds > 0 {
			f.wokenAt = d.opts.Groups.Woken(first, a.resumed)
		}
		at, t, again := plan(a.retry, f)
		if !again && res.NewTokenIn > 0 {
			at, again = withNewToken(a.retry, f, res.NewTokenIn)
			t = f.throttled
		}
		switch a.parted = a.partsInstead(res, again); {
		case a.parted:
			status = event.StatusPending
		case again:
			status, nextAt, throttled = event.StatusRetrying, at, t
		default:
			status = event.StatusDead
		}
	}
	if status == event.StatusDead && d.replaced(a) { // it is dropped next, and gets no place among the dead letters of the new profile
		status, nextAt = event.StatusRetrying, now
	}
	a.settlements = settlements(a.request.deliveries, a.epoch, outbox.Settlement{
		Status: status, NextAt: nextAt, Throttled: throttled, WebhookID: recordedID(&a.request, status),
		Failure: failureOf(status, res),
	}, 1)
	if status == event.StatusRetrying { // the settlements of a batch that is split only describe the attempt in the history
		d.metrics.deliveries.WithLabelValues(string(status)).Add(float64(len(a.settlements)))
	}
}

// failureOf is the failure recorded in a dead letter.
func failureOf(status event.Status, res webhook.Result) event.Failure {
	if status != event.StatusDead {
		return event.Failure{}
	}
	return event.Failure{Outcome: string(res.Class), StatusCode: res.StatusCode, Error: res.Error}
}

func settlements(ds []outbox.Delivery, epoch uint64, s outbox.Settlement, attempts int) []outbox.Settlement {
	out := make([]outbox.Settlement, len(ds))
	for i := range ds {
		out[i] = s
		out[i].DeliveryID, out[i].Partition, out[i].Epoch = ds[i].ID, ds[i].Partition, epoch
		out[i].Attempt = ds[i].Attempt + attempts
	}
	return out
}

// view is the public form of an attempt.
func (d *Dispatcher) view(res webhook.Result, number int, webhookID string) event.Attempt {
	return event.Attempt{
		Attempt: number, At: res.Started, DurationMs: res.Duration.Milliseconds(), StatusCode: res.StatusCode,
		Outcome: string(res.Class), ErrorClass: string(res.ErrorClass), Error: res.Error,
		Response: strings.ToValidUTF8(string(res.Body), "\uFFFD"), Timing: res.Timing, NodeID: d.opts.NodeID, WebhookID: webhookID,
		RequestHeaders: res.RequestHeaders, ResponseHeaders: res.ResponseHeaders, HeadersCut: res.HeadersCut,
	}
}

// record adds the attempt to the history, the statistics and the debug log. If the attempt finishes its
// deliveries, their history records go into a.ends instead, and are written once the outbox has applied the
// outcome.
func (d *Dispatcher) record(a *attempt, dest *webhook.Destination, res webhook.Result) {
	url, webhookID := "", cmp.Or(a.request.out.id, a.request.webhookID)
	if dest != nil {
		url = dest.URL
	}
	first, status := &a.request.deliveries[0], a.settlements[0].Status
	replaced := d.replaced(a)
	sent, sentWith := sentOf(&a.request)
	if status.Final() {
		a.ends = make([]report.End, len(a.settlements))
	}
	for i := range a.request.deliveries {
		o, s := &a.request.deliveries[i], &a.settlements[i]
		seen := d.view(res, s.Attempt, webhookID)
		e := history.Entry{URL: url, Status: status, NextAt: s.NextAt, Attempt: &seen, Sent: sent, More: i+1 < len(a.request.deliveries)}
		sent = sentWith
		if status.Final() {
			a.ends[i] = report.End{Of: o, Entry: e, Why: res.Error, Replaced: replaced}
		} else {
			d.recorder.RecordEntry(o, e)
		}
	}
	if !replaced {
		d.opts.Figures.Attempt(first.Event.Account, first.Target.ProfileID, string(res.Class), res.Duration)
		if !status.Final() {
			d.opts.Figures.Deliveries(first.Event.Account, first.Target.ProfileID, status, len(a.settlements))
		}
	}
	if d.log.IsDebug() {
		d.log.Debug("attempt", "account", model.AccountOf(first.Event.Account), "profile", first.Target.ProfileID,
			"channel", first.Event.Channel, "event", first.Event.Name, "webhookId", webhookID,
			"deliveries", len(a.request.deliveries), "attempt", first.Attempt+1, "outcome", res.Class,
			"status", res.StatusCode, "duration", res.Duration, "then", a.settlements[0].Status,
			"nextAt", a.settlements[0].NextAt, "error", event.Unquoted(res.Error))
	}
}
