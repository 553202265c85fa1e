package upkeep

import (
	"context"
	"errors"
	"time"

	"github.com/hashicorp/go-hclog"

	"example.com/belfry/dispatch/event"
	"example.com/belfry/dispatch/outbox"
	"example.com/belfry/fsm/job"
	"example.com/belfry/fsm/model"
)

const (
	// probeInterval is the time between two probes of a webhook, and since its last failure.
	probeInterval = time.Hour
	// probeCandidates is how many of a profile's youngest dead letters a probe chooses from.
	probeCandidates = 20
)

// DeadLetters lists and resends dead letters. query.Service implements it.
type DeadLetters interface {
	DeadLetters(ctx context.Context, account string, f event.DeadFilter, before time.Time, limit int) (event.DeadPage, error)
	Replay(ctx context.Context, account, deliveryID string) error
}

// AbandonedProbe is the duty of the config leader to test the failing webhooks of accounts that are refused for their
// dead letters. Only a further failure disables an abandoned webhook, and such an account has no new events that could
// fail. So one of the webhook's dead letters is sent again.
type AbandonedProbe struct {
	Outboxes  *outbox.Set
	Letters   DeadLetters
	Accounts  Accounts
	Defaults  func() (model.ProfileDefaults, error)
	DeadLimit outbox.Load
	Now       func() time.Time // the cluster's time
	Logger    hclog.Logger
}

// Run probes every hour until ctx ends.
func (p AbandonedProbe) Run(ctx context.Context) {
	for job.Sleep(ctx, probeInterval) {
		if err := p.probeAll(ctx); err != nil && ctx.Err() == nil {
			p.Logger.Warn("cannot test whether a webhook is abandoned, will retry in an hour", "error", err)
		}
	}
}

func (p AbandonedProbe) probeAll(ctx context.Context) error {
	defaults, err := p.Defaults()
	if err != nil || defaults.DisableAfterDays == 0 {
		return err
	}
	for account := range p.Outboxes.DeadByAccount() {
		if room := p.Outboxes.DeadRoom(account, p.DeadLimit); !room.Own.Reaches(room.Share) {
			continue
		}
		for to := range p.Outboxes.DeadByDestination(account) {
			if id := outbox.ProfileOf(to); id != "" && p.overdue(account, id, defaults.DisableAfterDays) {
				err = errors.Join(err, p.probe(ctx, account, id))
			}
		}
	}
	return err
}

// overdue reports whether an enabled webhook began to fail so many days ago, and has had no request lately.
func (p AbandonedProbe) overdue(account, profileID string, days int) bool {
	now := p.Now()
	run, _, failing := p.Outboxes.Outage(outbox.OutageKey{Account: account, ProfileID: profileID})
	if !failing || now.Before(run.Since.AddDate(0, 0, days)) || now.Sub(run.Last) < probeInterval {
		return false
	}
	a, errAccount := p.Accounts.ReadAccount(account)
	profile, errProfile := p.Accounts.Profile(account, profileID)
	return errAccount == nil && errProfile == nil && !a.Disabled && !profile.Halted() && !profile.Pulls()
}

// probe resends the youngest dead letter that the profile still wants.
func (p AbandonedProbe) probe(ctx context.Context, account, profileID string) error {
	ctx, cancel := context.WithTimeout(ctx, job.Timeout)
	defer cancel()
	page, err := p.Letters.DeadLetters(ctx, account, event.DeadFilter{ProfileID: profileID}, time.Time{}, probeCandidates)
	for i := range page.DeadLetters {
		if d := &page.DeadLetters[i]; d.Unwanted == "" {
			return p.Letters.Replay(ctx, account, d.DeliveryID)
		}
	}
	return err
}
