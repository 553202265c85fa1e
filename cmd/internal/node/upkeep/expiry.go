package upkeep

import (
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"time"

	"github.com/hashicorp/go-hclog"

	"example.com/belfry/dispatch/event"
	"example.com/belfry/dispatch/report"
	"example.com/belfry/fsm/job"
	"example.com/belfry/fsm/model"
)

const (
	expiryInterval = time.Hour
	// expiryLookback is how long after its time a warning is still given: less
	// than the default idempotency window, within which it is given once. With a
	// shorter window it is less, see lookbackWithin.
	expiryLookback = 23 * time.Hour
)

// lookbackWithin is how long after its time a warning is given when an event id is
// recognised for window: an hour less, so that it is given once, and as long as it
// takes to check again at least.
func lookbackWithin(window time.Duration) time.Duration {
	return max(expiryInterval, min(expiryLookback, window-expiryInterval))
}

// expiryWarnings are how long before the end of a certificate its account is
// told.
var expiryWarnings = []time.Duration{30 * 24 * time.Hour, 7 * 24 * time.Hour, 24 * time.Hour}

// Certificates finds the certificates in the configuration. It is fsm.Store.
type Certificates interface {
	View(fn func(model.View) error) error
	ListProfiles(account string, f model.ProfileFilter, page, size int) (model.Page[model.Profile], error)
}

// Expiry is the duty of the config leader to warn accounts of client certificates in use,
// and of CA certificates of profiles, that expire soon.
type Expiry struct {
	Config Certificates
	Notify func(report.Notice)
	// IdempotencyWindow is for how long the id of a notice keeps it from being repeated.
	IdempotencyWindow time.Duration
	Now               func() time.Time // the cluster's time
	Logger            hclog.Logger
}

// Name names the duty.
func (x *Expiry) Name() string { return "certificate expiry" }

// Run checks at once and then every hour, until ctx ends.
func (x *Expiry) Run(ctx context.Context, _ uint64) error {
	return job.Every(ctx, expiryInterval, func() error {
		if err := x.check(x.Now()); err != nil {
			x.Logger.Warn("cannot check the accounts' certificates, will retry in an hour", "error", err)
		}
		return nil
	})
}

func (x *Expiry) check(now time.Time) error {
	due, err := x.due(now)
	for _, n := range due {
		x.Notify(n)
	}
	return err
}

// due returns the expiry warnings that are due at now. It iterates over certificates rather than accounts, because
// most accounts have none.
func (x *Expiry) due(now time.Time) ([]report.Notice, error) {
	var due []report.Notice
	type ending struct {
		account, id string
		due         []report.Notice
	}
	var certificates []ending
	err := x.Config.View(func(v model.View) error {
		for c := range v.Certificates("") {
			if a, ok := v.Account(c.Account); ok {
				if due := x.warnings(now, a.EventName(), &c); len(due) > 0 {
					certificates = append(certificates, ending{c.Account, c.ID, due})
				}
			}
		}
		for p := range v.Trusting() {
			if a, ok := v.Account(p.Account); ok {
				due = append(due, x.caWarnings(now, a.EventName(), &p)...)
			}
		}
		return nil
	})
	var used []report.Notice
	for _, c := range certificates {
		users, failed := x.Config.ListProfiles(c.account, model.ProfileFilter{CertificateID: c.id}, 0, 1)
		err = errors.Join(err, failed)
		if users.Total > 0 {
			used = append(used, c.due...)
		}
	}
	return append(used, due...), err
}

// warnings returns the warnings about c that have just become due. account is an EventName.
func (x *Expiry) warnings(now time.Time, account string, c *model.Certificate) (due []report.Notice) {
	for _, days := range x.daysLeft(now, c.ValidUntil) {
		due = append(due, report.Notice{
			Account: account, Name: event.NoticeCertificate,
			ID: fmt.Sprintf("certificate-%d-%d", c.UpdatedIndex, days), // the index is unique
			Fields: map[string]any{
				"certificateId": c.ID, "issuedTo": c.IssuedTo, "serialNumber": c.SerialNumber,
				"validUntil": c.ValidUntil.UTC(), "days": days,
			},
		})
	}
	return due
}

// caWarnings is warnings for the CA certificates of a profile.
func (x *Expiry) caWarnings(now time.Time, account string, p *model.Profile) (due []report.Notice) {
	for _, c := range p.CACertificates {
		for _, days := range x.daysLeft(now, c.ValidUntil) {
			due = append(due, report.Notice{
				Account: account, Name: event.NoticeCertificate,
				// Other changes of the profile are no reason to tell it again.
				ID:     fmt.Sprintf("authority-%d-%x-%d", p.CreatedIndex, sha256.Sum256(c.DER), days),
				Fields: map[string]any{"profileId": p.ID, "issuedTo": c.Subject, "validUntil": c.ValidUntil.UTC(), "days": days},
			})
		}
	}
	return due
}

// daysLeft are those of the warnings whose time has just come.
func (x *Expiry) daysLeft(now, validUntil time.Time) (days []int) {
	lookback := lookbackWithin(x.IdempotencyWindow)
	for _, before := range expiryWarnings {
		if since := now.Sub(validUntil.Add(-before)); since >= 0 && since < lookback {
			days = append(days, int(before/(24*time.Hour)))
		}
	}
	return days
}
