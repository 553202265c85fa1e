package dispatch

import (
	"context"
	"fmt"
	"hash/fnv"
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

// One failure is a blip only if the next request follows soon: within maxBriefPause if the webhook
// holds back all requests, and within maxBriefRetry by the retry policy.
const (
	maxBriefPause = time.Minute
	maxBriefRetry = 2 * time.Minute
)

// health keeps the consecutive failed attempts of each destination, to show them, and to log
// when one begins to fail and when it works again. Lanes cannot do that, because an idle
// lane is forgotten. It belongs to the goroutine of the lanes.
type health struct {
	d       *Dispatcher
	failing cache.LRU[outbox.LaneKey, incident]
	settle  *settlers
	owned   map[int]*ownedPartition // the scheduler's
	watch   outage.Stopwatch
}

// incident is a run of failed attempts at one URL, as far as this node has made them.
type incident struct {
	event.Incident
	failed  int
	created uint64 // config index at which the profile was created
	notices bool   // nothing else has failed
}

// of reports whether the incident is that of a profile as it is now.
func (o *incident) of(url string, created uint64) bool {
	return o.failed > 0 && (o.URL == "" || o.URL == url && o.created == created)
}

// with returns the incident after another failed attempt.
func (o *incident) with(a *attempt) incident {
	res := &a.result
	seen := &event.Attempt{
		At: res.Started, Outcome: string(res.Class), StatusCode: res.StatusCode, ErrorClass: string(res.ErrorClass), Error: res.Error, Response: string(res.Body),
	}
	next := incident{event.IncidentOf(a.url, seen), o.failed + 1, a.created, a.notice()}
	if next.Since = next.At; o.of(a.url, a.created) {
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
		if a.notice() {
			return
		}
		a.lane.sound, a.lane.unsound = false, true // perhaps it failed in an earlier lane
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

// notice reports whether an attempt is that of a notice, which shows nothing of its webhook.
//
// INV dispatch-notices-end: a notice leads to no other, whether it is delivered or not.
func (a *attempt) notice() bool {
	return a.request.deliveries[0].Event.Channel == event.ChannelOperator
}

// signOf is what an attempt shows of its webhook.
func signOf(a *attempt) outage.Sign {
	res, first := &a.result, &a.request.deliveries[0]
	s := outage.Sign{Kind: outage.First, At: res.Started, Failure: outage.Failure{Outcome: string(res.Class), StatusCode: res.StatusCode, ErrorClass: string(res.ErrorClass)}}
	if first.Target.ProfileID == "" {
		s.Witness = outage.Witness{EventID: first.Event.ID, DeliveryID: first.ID}
	}
	switch {
	case res.Class == webhook.ClassOK:
		s.Kind, s.At = outage.Success, res.Started.Add(res.Duration)
	case a.pause.gone && first.Target.ProfileID != "": // it has a notice of its own
		s.Kind = outage.Quiet
	case a.settlements[0].Status == event.StatusDead, !a.pause.until.IsZero() && max(res.RetryAfter, res.Pause) > maxBriefPause:
		s.Kind = outage.Final
	case first.Attempt > first.Base:
		s.Kind = outage.Retry
	case a.settlements[0].NextAt.Sub(res.Started.Add(res.Duration)) > maxBriefRetry:
		s.Kind = outage.Final
	}
	return s
}

// show has the outbox record a sign of a lane's webhook, with the outcomes that are about to be settled in a
// group. If the run of failures began in another group, the sign goes there alone.
func (h *health) show(l *lane, group int, out *outcomes, s outage.Sign) {
	groups, profileID := h.d.opts.Groups, profileOf(l.key) // without one, the run is shared with other lanes
	if s.Kind == outage.Success && l.sound && profileID != "" {
		return
	}
	level := groups.Store(group).Level()
	if level < model.LevelFour {
		return
	}
	s.Subject = outage.Subject{Key: outage.Key{Account: l.key.Account, ProfileID: profileID}, Created: l.settings.created}
	run, where, recorded := outbox.OutageOf(groups, s.Key)
	switch {
	case level < model.LevelFive: // older nodes must store the same
		if s.Witness = (outage.Witness{}); s.Kind == outage.Success {
			s.Failure = outage.Failure{}
		}
	case profileID == "" && !recorded: // a run that all hosts share, from level four, ends first
		s.Host = outage.HostOf(l.key.Destination)
		run, where, recorded = outbox.OutageOf(groups, s.Key)
	}
	if level >= model.LevelFive && s.Kind != outage.Success {
		s.Reading = h.reading(l)
		h.abandon(l, run.Lasted(&s))
	}
	unsettled := l.unsound
	l.unsound = s.Kind != outage.Success
	switch l.sound = !l.unsound && !recorded && !unsettled; {
	case l.sound:
	case recorded && where != group:
		h.settle.sendSign(where, s)
	default:
		s.Settlement = 1
		out.signs = append(out.signs, s)
	}
}

// reading reads the stopwatch for a lane.
func (h *health) reading(l *lane) outage.Reading {
	setup := fnv.New64a()
	_, _ = fmt.Fprint(setup, l.settings.url, " ", l.settings.profile.ResumedAt.UnixMilli()) // a hash takes everything
	r := outage.Reading{Setup: setup.Sum64()}
	if p := h.owned[l.key.Partition]; p != nil {
		r.Tenure, r.Elapsed = p.tenure, h.watch.Elapsed()-p.takenAt
	}
	return r
}

// canSend reports whether the time counts against failing webhooks.
func (h *health) canSend(ctx context.Context) bool {
	return h.d.leased() && (h.d.opts.CheckProxy == nil || h.d.opts.CheckProxy(ctx) == nil)
}

// abandon has a profile disabled if it has been failing for as long as the platform allows.
func (h *health) abandon(l *lane, lasted time.Duration) {
	days, profileID := int(lasted/(24*time.Hour)), profileOf(l.key)
	if days == 0 || profileID == "" || l.settings.state != profileActive || h.d.opts.OnAbandoned == nil {
		return
	}
	defaults, err := h.d.defaults()
	if err != nil || defaults.DisableAfterDays == 0 || days < defaults.DisableAfterDays { // the next failure asks again
		return
	}
	account := l.key.Account
	p := model.Abandoned{ID: profileID, CreatedIndex: l.settings.created, URL: l.settings.url, ResumedAt: l.settings.profile.ResumedAt, Days: days}
	h.d.hooks.Go(func() { h.d.opts.OnAbandoned(account, p) })
}
