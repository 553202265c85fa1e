package dispatch

import (
	"net/http"

	"example.com/belfry/dispatch/outbox"
	"example.com/belfry/dispatch/webhook"
)

// finish handles the end of an attempt.
func (s *scheduler) finish(a *attempt) {
	l := a.lane
	s.unreserve(a)
	if a.trial {
		s.tried(a)
	}
	switch {
	case a.unsent && a.parted:
		s.part(a)
	case a.unsent:
		if a.pause.proxy {
			l.waitForProxy(a, s.d.opts.Now())
		}
		if a.erased {
			s.returnQueue(l) // it may have more, each of which would use up a token of the rate limit
		}
		if l.host != nil && !a.pause.until.IsZero() {
			l.pauseHost("", &a.pause, s.d.opts.Now())
		}
		l.receiver.pause.extend(a.pause)
		s.count(-len(a.request.deliveries))
		s.release(a.request.deliveries)
		if len(a.ends) > 0 { // see endUnwanted
			s.propose(a.ends[0].Of.Group, finding{outcomeSet: a.outcomeSet})
		}
	default:
		delete(l.written, a.request.webhookID)
		if a.superseded() && s.live(l) {
			l.settings.index = 0 // one of the two is outdated: read it again
			s.readConfig(l, s.d.opts.Now())
		}
		//mutant:late-answer-holds-url
		if !a.superseded() && l.settings.state != profileDeleted {
			s.learn(a)
			if a.result.Class != "" && !a.parted && !a.isNotice() {
				s.health.observe(l, a.request.group(), &a.outcomeSet, observationOf(a))
			}
			l.receiver.pause.extend(a.pause)
			if a.pause.unauthorized {
				l.settings.index = 0 // what it refused may have been corrected meanwhile
			}
			l.receiver.refusals.learn(a, s.d.opts.Now())
		}
		if a.parted {
			s.part(a)
		} else {
			s.notePostponed(a)
			ordered := l.settings.order != outbox.OrderNone
			s.propose(a.request.group(), finding{outcomeSet: a.outcomeSet, bundle: s.bundleAhead(a), patient: !ordered, chained: ordered, took: a.result.Duration})
		}
	}
	s.d.activity.Finish(l.key.Partition)
	s.makeReady(l)
	s.leave(l.account)
	// INV dispatch-reused-when-released: only a delivered attempt that the sender has released is used again.
	// Its deliveries and outcomes, which the settler and the history still need, are not a part of it.
	if a.result.Released && a.result.Class == webhook.ClassOK {
		*a = attempt{buffer: a.buffer.emptied()}
		s.attempts.Put(a)
	}
}

// superseded reports whether a request went to a URL that the lane no longer
// uses, or for an earlier profile with the same id.
func (a *attempt) superseded() bool {
	now := &a.lane.settings
	return a.url != "" && (a.url != now.url || a.created != now.created)
}

// learn adjusts window and breaker to an outcome.
func (s *scheduler) learn(a *attempt) {
	l, res, now := a.lane, a.result, s.d.opts.Now()
	if !s.live(l) {
		return
	}
	r, bound := &l.receiver, l.settings.profile.WindowSize
	opened, closed := false, false
	if res.StatusCode != 0 {
		r.silence.End(now, res.Duration)
	}
	switch {
	case notSent(res), l.host != nil && !l.learnOfHost(a, now):
	case overloaded(res):
		r.window.Cut(bound, res.Started, now)
		if opened = res.Class == webhook.ClassTemporary && !r.refusals.splitting(a) && r.breaker.Failure(now, res.Started, unanswered(res)); opened {
			s.breakers(1)
		}
	default:
		l.answered = now
		r.window.Grow(bound)
		if closed = r.breaker.Success(now); closed {
			s.breakers(-1)
		}
	}
	if res.Class == "" { // dropped before it was sent
		return
	}
	s.noteRecovery(a, now)
	s.health.answered(a, opened, closed)
}

// overloaded reports whether a result means that the destination is down or
// overloaded: no answer, 408, 429 or 5xx. Everything else concerns the request.
func overloaded(res webhook.Result) bool {
	switch res.Class { //nolint:exhaustive // the other classes are no answers, or good ones
	case webhook.ClassThrottled:
		return true
	case webhook.ClassTemporary:
		return unanswered(res) || res.StatusCode >= http.StatusInternalServerError ||
			res.StatusCode == http.StatusRequestTimeout || res.StatusCode == http.StatusTooManyRequests
	default:
		return false
	}
}

// unanswered reports whether the receiver said nothing at all.
func unanswered(res webhook.Result) bool {
	return res.Class == webhook.ClassTemporary && res.StatusCode == 0
}

// notSent reports whether nothing was sent, so nothing was learned about the
// receiver.
func notSent(res webhook.Result) bool {
	return res.Class == "" || res.Class == webhook.ClassAuth || res.Class == webhook.ClassBlocked || res.ErrorClass == webhook.ErrorTransform
}
