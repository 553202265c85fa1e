package dispatch

import (
	"context"
	"fmt"
	"hash/fnv"
	"time"

	"example.com/belfry/dispatch/event"
	"example.com/belfry/dispatch/internal/outage"
	"example.com/belfry/dispatch/outbox"
	"example.com/belfry/dispatch/webhook"
	"example.com/belfry/fsm/model"
)

// A single failure counts as a brief glitch only if the next request follows soon: within maxBriefPause if the
// webhook has asked to pause all requests, and within maxBriefRetry by the retry policy.
const (
	maxBriefPause = time.Minute
	maxBriefRetry = 2 * time.Minute
)

// isNotice reports whether the attempt delivers a notice. Its result does not count for the health of the
// webhook.
//
// INV dispatch-notices-end: a notice leads to no other, whether it is delivered or not, except one
// profile.disabled for a 410.
func (a *attempt) isNotice() bool {
	return a.request.deliveries[0].Event.Channel == event.ChannelOperator
}

// observationOf classifies the result of an attempt for the tracker of failing webhooks. The caller adds the
// Subject.
func observationOf(a *attempt) outage.Observation {
	res, first := &a.result, &a.request.deliveries[0]
	s := outage.Observation{Kind: outage.First, At: res.Started, Failure: outage.Failure{Outcome: string(res.Class), StatusCode: res.StatusCode, ErrorClass: string(res.ErrorClass)}}
	if first.Target.ProfileID == "" {
		s.Delivery = outage.DeliveryRef{EventID: first.Event.ID, DeliveryID: first.ID}
	}
	switch {
	case res.Class == webhook.ClassOK:
		s.Kind, s.At = outage.Success, res.Started.Add(res.Duration)
	case a.pause.gone: // a disabled profile has a notice of its own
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

// observe adds observation s of a lane's webhook to out, the outcomes that are about to be settled in group.
// If the webhook's run of failures is stored in another event group, s is sent there by itself. A success of a
// webhook that is known to be healthy is not recorded.
func (h *health) observe(l *lane, group int, out *outcomeSet, s outage.Observation) {
	groups, profileID := h.d.opts.Groups, outbox.ProfileOf(l.key.Destination) // without a profile, the run is shared by the host's schemes
	if s.Kind == outage.Success && l.knownHealthy && profileID != "" {
		return
	}
	s.Subject = outage.Subject{Key: outage.Key{Account: l.key.Account, ProfileID: profileID}, Created: l.settings.created}
	run, where, recorded := groups.Outage(s.Key)
	if profileID == "" && !recorded { // a run that all hosts share, which release 0.4 has stored, ends first
		s.Host = outage.HostOf(l.key.Destination)
		run, where, recorded = groups.Outage(s.Key)
	}
	if s.Kind != outage.Success {
		s.Reading = h.readStopwatch(l)
		h.disableIfAbandoned(l, run.Lasted(&s))
	}
	unsettled := l.lastFailed
	l.lastFailed = s.Kind != outage.Success
	switch l.knownHealthy = !l.lastFailed && !recorded && !unsettled; {
	case l.knownHealthy:
	case recorded && where != group:
		h.settle.sendObservation(where, s)
	default:
		s.Settlement = 1
		out.observations = append(out.observations, s)
	}
}

// readStopwatch returns for how long this node has been able to send since it took the lane's partition, with
// a hash of the profile's URL and time of resumption.
func (h *health) readStopwatch(l *lane) outage.Reading {
	setup := fnv.New64a()
	_, _ = fmt.Fprint(setup, l.settings.url, " ", l.settings.profile.ResumedAt.UnixMilli()) // a hash takes everything
	r := outage.Reading{Setup: setup.Sum64()}
	if p := h.owned[l.key.Partition]; p != nil {
		r.Tenure, r.Elapsed = p.tenure, h.stopwatch.Elapsed()-p.takenAt
	}
	return r
}

// canSend reports whether this node has its lease and a working proxy. Only such time counts towards disabling
// a failing webhook.
func (h *health) canSend(ctx context.Context) bool {
	return h.d.leased() && h.d.opts.CheckProxy(ctx) == nil
}

// disableIfAbandoned calls OnAbandoned if the lane's profile has been failing for as long as the platform
// allows. lasted is how long it has been failing.
func (h *health) disableIfAbandoned(l *lane, lasted time.Duration) {
	days, profileID := int(lasted/(24*time.Hour)), outbox.ProfileOf(l.key.Destination)
	if days == 0 || profileID == "" || l.settings.state != profileActive {
		return
	}
	defaults, err := h.d.opts.Resolver.Defaults()
	if err != nil || defaults.DisableAfterDays == 0 || days < defaults.DisableAfterDays { // the next failure asks again
		return
	}
	account := l.key.Account
	p := model.Abandoned{ID: profileID, CreatedIndex: l.settings.created, URL: l.settings.url, ResumedAt: l.settings.profile.ResumedAt, Days: days}
	h.d.hooks.Go(func() { h.d.opts.OnAbandoned(account, p) })
}
