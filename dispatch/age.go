package dispatch

import (
	"time"

	"example.com/belfry/dispatch/outbox"
	"example.com/belfry/fsm/model"
)

// since is when the series of attempts of a delivery began.
func since(d *outbox.Delivery) time.Time {
	if d.SeriesAt.After(d.AcceptedAt) {
		return d.SeriesAt
	}
	return d.AcceptedAt
}

// withEffectiveAge returns a stand-in for o that has only the times from which expired and overdue measure its
// age. resumed is when its profile was last resumed. It takes the outbox's lock.
//
// INV dispatch-woken-is-sent: the age of a pending delivery restarts when a job makes it due.
func (d *Dispatcher) withEffectiveAge(o *outbox.Delivery, resumed time.Time) *outbox.Delivery {
	return &outbox.Delivery{AcceptedAt: since(o), SeriesAt: d.opts.Groups.Woken(o, resumed), NextAt: o.NextAt}
}

// tooOld reports whether a queued delivery becomes a dead letter without another attempt.
func (l *lane) tooOld(d *outbox.Delivery, now time.Time) bool {
	return expired(l.settings.profile.Retry, d, now) || l.downTooLong(d, now)
}

// expired reports whether a delivery exceeds the age that its profile allows.
func expired(r *model.Retry, d *outbox.Delivery, now time.Time) bool {
	return r != nil && r.MaxAgeSeconds > 0 && now.After(since(d).Add(time.Duration(r.MaxAgeSeconds)*time.Second))
}

// overdue reports whether a delivery has waited for a destination that is down
// for longer than its policy would have kept trying.
func overdue(r *model.Retry, d *outbox.Delivery, now time.Time) bool {
	due := since(d)
	if d.NextAt.After(due) {
		due = d.NextAt
	}
	policy := model.Retry{}
	if r != nil {
		policy = *r
	}
	return now.Sub(due) > patience(policy)
}
