package model

import (
	"cmp"
	"time"
)

// DeliveryMode says how the events of a profile reach their receiver.
type DeliveryMode string

// The delivery modes. The empty value means DeliveryPush.
const (
	DeliveryPush DeliveryMode = "PUSH" // belfry sends them to the webhook
	DeliveryPull DeliveryMode = "PULL" // the receiver polls and confirms them
)

const (
	// DefaultPullAge is how long an event waits for its confirmation if the profile has no
	// retry.maxAge. It outlasts a nightly job that fails over a long weekend.
	DefaultPullAge = 7 * 24 * time.Hour
	// TemporaryIdle is how long a temporary profile outlives its last poll, at least.
	TemporaryIdle = 5 * time.Minute
)

// Pulls reports whether the receiver polls for the events of p.
func (p Profile) Pulls() bool { return p.Delivery == DeliveryPull }

// PullAge is how long an event of p may stay unconfirmed before it becomes a dead letter.
func (p Profile) PullAge() time.Duration {
	return cmp.Or(p.maxAge(), DefaultPullAge)
}

func (p Profile) maxAge() time.Duration {
	if r := cmp.Or(p.Retry, p.Defaults.Retry); r != nil {
		return time.Duration(r.MaxAgeSeconds) * time.Second
	}
	return 0
}

// PullEnd is when an event of p that has waited since then becomes a dead letter. The default age
// is for a receiver that does not poll, so it begins again when a pause ends; a maxAge does not.
func (p Profile) PullEnd(since time.Time) time.Time {
	if p.maxAge() == 0 && p.ResumedAt.After(since) {
		since = p.ResumedAt
	}
	return since.Add(p.PullAge())
}

// delivery checks the mode and what depends on it. A pull profile may keep a URL, so that
// it can be switched back.
func (v *Violations) delivery(p path, pr Profile, maxURL int) {
	if !pr.Pulls() || pr.URL != "" {
		v.check(p.of("webhook.notifyUrl"), CheckURL(pr.URL, maxURL))
	}
	switch pr.Delivery {
	case DeliveryPull:
	case "", DeliveryPush:
		if pr.Temporary {
			v.Add(p.of("temporary"), "requires delivery PULL, because polls keep a temporary profile alive")
		}
	default:
		v.Add(p.of("delivery"), "must be PUSH or PULL")
	}
}
