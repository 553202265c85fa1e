package dispatch

import (
	"context"
	"strings"
	"time"

	"example.com/belfry/dispatch/event"
	"example.com/belfry/dispatch/internal/outage"
	"example.com/belfry/dispatch/outbox"
	"example.com/belfry/dispatch/partition"
)

// ask runs f on the goroutine that owns the lanes, and returns when it is done.
// Without Run it returns the cause of ctx. f must not block.
func (d *Dispatcher) ask(ctx context.Context, f func(*scheduler)) error {
	done := make(chan struct{})
	select {
	case d.asks <- func(s *scheduler) { f(s); close(done) }:
		<-done
		return nil
	case <-ctx.Done():
		return context.Cause(ctx)
	}
}

// Busy returns how many deliveries are in flight or unsettled. The error is the
// cause of ctx: Run is not running, or very busy.
func (d *Dispatcher) Busy(ctx context.Context) (n int, err error) {
	err = d.ask(ctx, func(s *scheduler) { n = s.unsettled })
	return n, err
}

// Holding reports the partitions in which this node has requests in flight or uncommitted outcomes. It also
// works while Run is not running. The requests of a partition stop counting once the latest has run for
// patience.
func (d *Dispatcher) Holding(patience time.Duration) partition.Holding {
	// The table is read first, so a request that is not counted yet will see this table or a later one.
	h := partition.Holding{Version: d.opts.Ownership.Table().Version}
	h.Sending, h.Settling = d.activity.Open(patience)
	return h
}

// Pressure says which limits of a Dispatcher deliveries wait for. Those of single destinations
// and the share of retries are not among them.
type Pressure struct {
	Slots      bool // MaxInFlight, or its share for large requests
	Deliveries bool // MaxUnsettled
	Bytes      bool // MaxInFlightBytes
	Commits    bool // MaxSettling
	Unsettled  int  // as Busy returns it
}

// Pressure returns the current state. The error is that of Busy.
func (d *Dispatcher) Pressure(ctx context.Context) (p Pressure, err error) {
	err = d.ask(ctx, func(s *scheduler) {
		p = Pressure{
			Slots:      s.all.Exhausted() || s.large.Exhausted(),
			Deliveries: s.held.Exhausted() || s.all.Waiting() && s.unsettled >= d.opts.MaxUnsettled,
			Bytes:      s.bytes.Exhausted(),
			Commits:    s.all.Waiting() && s.settling >= MaxSettling,
			Unsettled:  s.unsettled,
		}
	})
	return p, err
}

// Destinations returns the state of the webhooks of profiles, as far as this
// node delivers to them; others are missing. A URL in place of an ID, which no ID can be,
// names the host of a URL that events have brought along. The error is that of Busy.
func (d *Dispatcher) Destinations(ctx context.Context, account string, profileIDs []string) (out []event.DestinationState, err error) {
	err = d.ask(ctx, func(s *scheduler) {
		now := d.opts.Now()
		for _, id := range profileIDs {
			t := outbox.Target{ProfileID: id}
			if strings.Contains(id, "://") {
				t = outbox.Target{URL: id}
			}
			k := outbox.LaneKey{Account: account, Destination: t.Destination()}
			k.Partition = partition.Of(k.Account, k.Destination)
			if st, ok := s.describe(k, t.URL, now); ok {
				st.ProfileID, st.NodeID = id, d.opts.NodeID
				out = append(out, st)
			}
		}
	})
	return out, err
}

// EndIncident forgets that a profile's webhook was failing. If this node owns the profile's partition, it also
// ends the run of failures in the outbox. It returns the same errors as Busy.
func (d *Dispatcher) EndIncident(ctx context.Context, account, profileID string) error {
	k := profileLane(account, profileID)
	return d.ask(ctx, func(s *scheduler) {
		s.health.failing.Remove(k)
		if run, group, ok := d.opts.Groups.Outage(outbox.OutageKey{Account: account, ProfileID: profileID}); ok && s.owned[k.Partition] != nil {
			s.settle.sendObservation(group, outage.Observation{Subject: run.Subject, Kind: outage.Success, At: d.opts.Now()})
		}
	})
}

// describe returns the state of a destination that has a lane or is failing. url is the one that is asked for
// if the destination is a host.
func (s *scheduler) describe(k outbox.LaneKey, url string, now time.Time) (st event.DestinationState, ok bool) {
	l := s.lanes[k]
	out, _ := s.health.failing.Peek(k)
	if l == nil && out.failed == 0 {
		return st, false
	}
	current := &lane{key: k} // an idle lane is forgotten, and a waiting one may have old settings
	s.d.readSettings(current)
	if current.settings.state == profileDeleted {
		return st, false
	}
	if ok = out.of(current.settings.url, current.settings.created); ok && l == nil {
		l = current
	}
	if l == nil {
		return st, false
	}
	st = l.state(now)
	if ok {
		if a, err := s.d.opts.Resolver.ReadAccount(k.Account); err != nil || url != "" || out.outlived(&a, now) {
			out.redact() // a host's response may be that of another URL
		}
		st.Incident = &out.Incident
	}
	_, pending := s.d.opts.Groups.PendingIn(k.Account, []outbox.LaneKey{k})
	st.Pending = pending[0]
	if _, paused := l.paused(now); !paused || l.host == nil || l.pausedFor(url, now) {
		st.Blocked = s.viewOfBlock(l)
	}
	return st, true
}

// state describes the lane's destination.
func (l *lane) state(now time.Time) event.DestinationState {
	b, p := &l.receiver.breaker, &l.receiver.pause
	st := event.DestinationState{
		Partition: l.key.Partition, Breaker: event.BreakerClosed, Failed: b.Failures, Unanswered: b.Unanswered,
		Gone: p.gone, Disabled: l.settings.state == profileDisabled || l.settings.profile.Disabled, Paused: l.settings.profile.Paused, Window: l.room(), WindowSize: l.settings.profile.WindowSize,
		InFlight: l.inFlight, Queued: len(l.queue), RateLimit: l.settings.profile.RateLimit, Throttled: l.tokenWait(now) > 0,
	}
	if b.Open {
		st.Breaker = event.BreakerHalfOpen
		if b.Blocked(now) {
			st.Breaker = event.BreakerOpen
		}
		st.BreakerUntil = new(b.ProbeAt.UTC())
	}
	if now.Before(p.until) && !p.proxy {
		st.HeldUntil = new(p.until.UTC())
	}
	return st
}

// viewOfBlock returns why a lane is blocked, or nil if it is not. Its Until is when the next request
// starts, which is not always when the lane is checked again.
func (s *scheduler) viewOfBlock(l *lane) *event.Blocked {
	b := l.blocked
	if b.reason == "" {
		return nil
	}
	v := &event.Blocked{Reason: b.reason, Since: b.since.UTC()}
	if b.until.IsZero() {
		return v
	}
	switch b.reason { //nolint:exhaustive // the others end at no known time, and are only checked again
	case event.BlockedRetryLater, event.BlockedFirstTries, event.BlockedRateLimit:
		v.Until = new(b.until.UTC())
	case event.BlockedCircuitOpen, event.BlockedRetryAfter, event.BlockedGone, event.BlockedUnauthorized, event.BlockedProxy:
		// The receiver is checked before the outbox is read, so the lane does not know what is due.
		if due, ok := s.d.opts.Groups.NextDue(l.key); ok && due.After(b.until) {
			v.Until = &due
		} else if ok {
			v.Until = new(b.until.UTC())
		}
	}
	return v
}
