package dispatch

import (
	"context"
	"time"

	"github.com/hashicorp/go-hclog"

	"example.com/belfry/dispatch/event"
	"example.com/belfry/dispatch/internal/flow"
	"example.com/belfry/dispatch/outbox"
	"example.com/belfry/dispatch/report"
	"example.com/belfry/dispatch/webhook"
	"example.com/belfry/fsm/job"
	"example.com/belfry/fsm/model"
)

const (
	// A success ends an outage if at least outageFailures attempts failed in a row
	// before it, the first at least outageLength ago.
	outageFailures = 3
	outageLength   = flow.MinOpen
	// recoveryPause is the minimum time between two releases of a lane that nobody asked
	// for. Events that make a receiver fail must not be released again and again.
	recoveryPause = 10 * time.Minute
	// recoverySpare: such a release leaves retries alone that are due so soon anyway.
	recoverySpare = 10 * time.Second
	// maxReleasing is how many lanes are released at a time, and releaseTries how often
	// that is proposed. After that their retries keep their schedule.
	maxReleasing = 16
	releaseTries = 30
	// minReprieve is how much of its schedule a delivery must have left to outlive its
	// last attempt. Less may be due to clocks.
	minReprieve = 30 * time.Second

	releaseFailed = "retries could not be released; they keep their schedule"
)

// recovery is what a lane needs to release its scheduled retries, that is, make them due
// now, once its webhook works again or has another URL.
type recovery struct {
	probe bool      // somebody asked for the next attempt: if it succeeds, release
	urged bool      // a user asked for a retry: requests use new connections until one has finished
	last  time.Time // of a release that nobody asked for

	// postponed counts the retries that were scheduled, and recorded those that the
	// outbox has. A wanted release waits until that is as many as after.
	postponed, recorded, after int
	wanted                     bool
	spare                      time.Duration
}

// urge handles somebody's request to try a lane now.
func (s *scheduler) urge(l *lane, u outbox.Urge) {
	if !l.receiver.pause.gone {
		l.receiver.pause = pause{}
	}
	if b := &l.receiver.breaker; b.Open {
		b.ProbeAt = s.d.opts.Now()
	}
	l.recovery.probe, l.recovery.urged = l.recovery.probe || u == outbox.UrgeProbe, true
	s.makeReady(l)
}

// noteRecovery releases a lane if the attempt shows that its webhook is back.
func (s *scheduler) noteRecovery(a *attempt, now time.Time) {
	l, r := a.lane, &a.lane.recovery
	probe := r.probe
	r.urged = r.urged && !a.request.fresh
	r.probe = probe && a.parted
	if a.result.Class != webhook.ClassOK {
		return
	}
	switch out, _ := s.health.failing.Peek(l.key); {
	case probe:
		s.wantRelease(l, 0)
	case out.failed >= outageFailures && now.Sub(out.Since) >= outageLength && now.Sub(r.last) >= recoveryPause:
		r.last = now
		s.wantRelease(l, recoverySpare)
	}
}

// notePostponed counts the retries of an attempt that is about to be settled. Those that
// failed at a URL which was corrected meanwhile are released.
func (s *scheduler) notePostponed(a *attempt) {
	if a.settlements[0].Status != event.StatusRetrying {
		return
	}
	a.lane.recovery.postponed += len(a.settlements)
	if a.superseded() {
		s.wantRelease(a.lane, 0)
	}
}

// wantRelease releases a lane as soon as the outbox has all retries scheduled so far.
func (s *scheduler) wantRelease(l *lane, spare time.Duration) {
	r := &l.recovery
	if !r.wanted || spare < r.spare {
		r.spare = spare
	}
	r.wanted, r.after = true, r.postponed
	s.noteRecorded(l, 0)
}

// noteRecorded counts retries that the outbox has now.
func (s *scheduler) noteRecorded(l *lane, n int) {
	r := &l.recovery
	if r.recorded += n; r.wanted && r.recorded >= r.after {
		r.wanted = false
		if have, queued := s.toRelease[l.key]; !queued || r.spare < have {
			s.toRelease[l.key] = r.spare
		}
	}
}

// startReleases proposes the releases that are ready, as far as there is room.
func (s *scheduler) startReleases(ctx context.Context) {
	for k, spare := range s.toRelease {
		if s.releasing == maxReleasing {
			return
		}
		delete(s.toRelease, k)
		s.releasing++
		s.d.hooks.Go(func() {
			s.d.releaseLane(ctx, outbox.Hasten{Lane: k, Select: outbox.SelectAll, Spare: spare})
			_ = s.d.ask(ctx, func(s *scheduler) { s.releasing-- }) // fails only when Run ends
		})
	}
}

func (d *Dispatcher) releaseLane(ctx context.Context, c outbox.Hasten) {
	var err error
	for range releaseTries {
		try, cancel := context.WithTimeout(ctx, proposeTimeout)
		_, err = d.opts.Groups.Hasten(try, d.opts.Now, c)
		cancel()
		if err == nil || !job.Sleep(ctx, time.Second) {
			return
		}
	}
	d.report.Tell(hclog.Warn, report.Subject{What: releaseFailed, Account: c.Lane.Account}, 1, "error", err)
}

// reprieve returns when a delivery that has used up its attempts ahead of its schedule
// is tried once more; false: it was not ahead, or maxAttempts or maxAge forbids it.
//
// INV dispatch-early-attempts-cost-no-time: trying early never makes a delivery a dead
// letter before its schedule would have, apart from jitter and minReprieve, unless it reaches maxAttempts.
func reprieve(r model.Retry, f failure) (time.Time, bool) {
	if f.acceptedAt.After(f.at) || r.MaxAttempts > 0 && f.attempt >= r.MaxAttempts {
		return time.Time{}, false
	}
	// Only the waits before this attempt count: on schedule, they have passed.
	var span time.Duration
	for n := range f.attempt - 1 {
		d, ok := wait(r, n)
		if !ok || r.MaxAgeSeconds > 0 && span+d >= time.Duration(r.MaxAgeSeconds)*time.Second {
			break
		}
		span += d
	}
	if time.Duration(float64(span)*(1-jitterShare))-f.at.Sub(f.acceptedAt) < minReprieve {
		return time.Time{}, false
	}
	return withinMaxAge(r, f, f.at.Add(max(f.acceptedAt.Add(span).Sub(f.at), f.retryAfter)))
}
