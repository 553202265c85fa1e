package dispatch

import (
	"time"

	"github.com/hashicorp/go-hclog"
	"golang.org/x/time/rate"

	"example.com/belfry/dispatch/event"
	"example.com/belfry/dispatch/internal/flow"
	"example.com/belfry/dispatch/outbox"
	"example.com/belfry/dispatch/report"
	"example.com/belfry/fsm/model"
)

// settings are a lane's settings from the config.
type settings struct {
	index   uint64 // config index at which it was read; 0: read it again
	profile laneProfile
	state   profileState
	order   outbox.Order
	url     string // of the profile; receiver state belongs to this URL
	created uint64 // config index at which the profile was created, which identifies it
	rate    int    // of the lane's limiter
}

// laneProfile is what a lane needs of its profile. Headers, expressions and certificates are the
// sender's, and may be large.
type laneProfile struct {
	MaxBucketSize, WindowSize, RateLimit int

	Retry            *model.Retry
	CreatedIndex     uint64
	ResumedAt        time.Time
	Disabled, Paused bool
	pulls, alone     bool
}

// laneProfileOf takes a profile with its defaults.
func laneProfileOf(p *model.Profile) laneProfile {
	return laneProfile{
		MaxBucketSize: p.MaxBucketSize, WindowSize: p.WindowSize, RateLimit: p.RateLimit, Retry: p.Retry, CreatedIndex: p.CreatedIndex,
		ResumedAt: p.ResumedAt, Disabled: p.Disabled, Paused: p.Paused, pulls: p.Pulls(), alone: p.SendsAlone(),
	}
}

// Pulls is that of model.Profile.
func (p *laneProfile) Pulls() bool { return p.pulls }

// PullEnd is that of model.Profile.
func (p *laneProfile) PullEnd(since time.Time) time.Time {
	return model.Profile{Retry: p.Retry, ResumedAt: p.ResumedAt}.PullEnd(since)
}

type profileState uint8

const (
	profileActive profileState = iota
	profileDisabled
	profilePaused
	profilePlainHTTP
	profileDeleted
	accountDisabled // whatever its profile is, unless deleted
)

// triedLong reports whether the profile has been delivered to for as long as its policy keeps trying.
// The time for which it was paused, or it or its account disabled, says nothing about its webhook.
func (s *settings) triedLong(now time.Time) bool {
	return !s.profile.Disabled && !s.profile.Paused && overdue(s.profile.Retry, &outbox.Delivery{AcceptedAt: s.profile.ResumedAt}, now)
}

// orders maps the ordering of profiles to that of the outbox.
var orders = map[model.Ordering]outbox.Order{
	model.OrderingNone: outbox.OrderNone, model.OrderingKey: outbox.OrderKey, model.OrderingStrict: outbox.OrderStrict,
}

// readConfig reads the settings of l if the config has changed. If the profile
// has another URL, or another profile has this id by now, it resets everything
// learned about the receiver.
//
// INV dispatch-pause-per-url: a Retry-After or an open breaker holds back only
// requests to the URL where it was learned.
func (s *scheduler) readConfig(l *lane, now time.Time) {
	created, index, state := l.settings.created, l.settings.index, l.settings.state
	if !s.d.readSettings(l) {
		if l.settings.state == profileDeleted && state != profileDeleted {
			s.forgetWebhook(l)
		}
		if l.receiver.pause.unauthorized && l.settings.index != index && s.d.setUpAnew(l) {
			l.receiver.pause = pause{}
			l.receiver.breaker.Retarget(now)
		}
		return
	}
	//mutant:retry-after-outlives-url
	l.receiver.pause, l.receiver.window, l.receiver.silence = pause{}, flow.Window{}, flow.Silence{}
	l.receiver.refusals, l.answered = refusals{}, time.Time{}
	if l.settings.created == created {
		s.wantRelease(l, 0)
		//mutant:breaker-outlives-its-url
		l.receiver.breaker.Retarget(now)
		return
	}
	if l.receiver.breaker.Open {
		s.breakers(-1)
	}
	l.receiver.breaker = flow.Breaker{}
	s.health.failing.Remove(l.key)
}

// setUpAnew reports whether the profile or the credentials have changed since the
// receiver refused them.
func (d *Dispatcher) setUpAnew(l *lane) bool {
	dest, err := d.opts.Resolver.Resolve(l.key.Account, outbox.ProfileOf(l.key.Destination))
	return err == nil && dest.Setup() != l.receiver.pause.setup
}

// settingsOf reads the current settings of a destination.
func (d *Dispatcher) settingsOf(k outbox.LaneKey) *settings {
	l := &lane{key: k}
	d.readSettings(l)
	return &l.settings
}

// readSettings reads the settings only. It reports whether the URL or the
// profile itself was replaced.
func (d *Dispatcher) readSettings(l *lane) (moved bool) {
	have := &l.settings
	profileID := outbox.ProfileOf(l.key.Destination)
	// Read this before the profile, which is then at least as new.
	index := d.opts.Subscriptions.ConfigIndex()
	if have.index == index && index != 0 {
		return false
	}
	var p model.Profile // a webhook.url given with an event has the defaults, while the account exists
	account, err := d.opts.Resolver.ReadAccount(l.key.Account)
	if err == nil && profileID != "" {
		p, err = d.opts.Resolver.Profile(l.key.Account, profileID)
	} else if err == nil {
		p.Defaults, err = d.opts.Resolver.Defaults()
	}
	if err != nil {
		p = model.Profile{}
	}
	p = p.Effective()
	have.profile = laneProfileOf(&p)
	if profileID == "" {
		have.profile.WindowSize = d.opts.MaxInFlight
	}
	switch {
	case model.CodeOf(err) == model.CodeNotFound:
		have.state = profileDeleted
	case err != nil:
		d.report.Tell(hclog.Error, report.Subject{What: profileUnread, Account: l.key.Account, Of: profileID}, 1, "profile", profileID, "error", err)
		have.state = profileDisabled
		index = 0
	default:
		have.state = profileActive
		switch {
		case account.Disabled:
			have.state = accountDisabled
		case p.Disabled:
			have.state = profileDisabled
		case p.Paused:
			have.state = profilePaused
		case d.opts.PlainHTTP(l.key.Account, profileID):
			have.state = profilePlainHTTP
		}
		if at := enabledAt(&account); at.After(p.ResumedAt) {
			have.profile.ResumedAt = at
		}
		if p.Pulls() {
			p.URL = "" // late answers from it say nothing
		}
		another := have.created != p.CreatedIndex
		if another {
			have.rate, l.limiter = 0, nil
		}
		moved = have.url != "" && (another || have.url != p.URL)
		have.url, have.created = p.URL, p.CreatedIndex
	}
	have.index, have.order = index, orders[p.Ordering]
	if r := have.profile.RateLimit; r != have.rate {
		have.rate, l.limiter = r, nil
		if r > 0 {
			// Bursts may be a twentieth of a second's worth.
			l.limiter = rate.NewLimiter(rate.Limit(r), max(1, r/20))
		}
	}
	return moved
}

// configChanged makes every lane with a disabled account, a disabled, paused or plain HTTP profile, a paused receiver or only
// scheduled retries check the config again. The latter two do so at most once per lookPause.
func (s *scheduler) configChanged() {
	s.sifter.changed = true
	now := s.d.opts.Now()
	look := !now.Before(s.lookAt)
	if look {
		s.lookAt, s.lookLater = now.Add(lookPause), false
	}
	for _, l := range s.lanes {
		_, paused := l.paused(now)
		paused = paused || l.settings.profile.Pulls() || l.blocked.reason == event.BlockedRetryLater // the URL or the delivery mode may have changed
		switch {
		case l.settings.state == profileDisabled, l.settings.state == profilePaused, l.settings.state == profilePlainHTTP, l.settings.state == accountDisabled, l.receiver.pause.gone:
			if l.receiver.pause.gone { // 410; a Retry-After remains
				l.receiver.pause = pause{}
			}
			l.settings.index = 0
			s.makeReady(l)
		//mutant:waiting-lanes-not-told
		case paused && look:
			l.settings.index = 0
			s.makeReady(l)
		case paused && !s.lookLater:
			s.lookLater = true
			time.AfterFunc(s.lookAt.Sub(now), s.d.wakeUp)
		}
	}
}
