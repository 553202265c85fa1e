package node

import (
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"time"

	"github.com/hashicorp/go-hclog"

	"example.com/belfry/dispatch/event"
	"example.com/belfry/dispatch/report"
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
// takes to look again at least.
func lookbackWithin(window time.Duration) time.Duration {
	return max(expiryInterval, min(expiryLookback, window-expiryInterval))
}

// expiryWarnings are how long before the end of a certificate its account is
// told.
var expiryWarnings = []time.Duration{30 * 24 * time.Hour, 7 * 24 * time.Hour, 24 * time.Hour}

// viewer shows the config. It is fsm.Store.
type viewer interface {
	WideView(fn func(model.WideView) error) error
	ListProfiles(account string, f model.ProfileFilter, page, size int) (model.Page[model.Profile], error)
}

// expiry is the duty of the config leader that tells accounts of client
// certificates in use, and of authorities of profiles, that end soon.
type expiry struct {
	config   viewer
	tell     func(report.Notice)
	lookback time.Duration // 0: expiryLookback
	log      hclog.Logger
}

// Name names the duty.
func (x *expiry) Name() string { return "certificate expiry" }

// Run looks at once and then every hour, until ctx ends.
func (x *expiry) Run(ctx context.Context, _ uint64) error {
	tick := time.NewTicker(expiryInterval)
	defer tick.Stop()
	for {
		if err := x.look(time.Now()); err != nil {
			x.log.Warn("cannot check the accounts' certificates, will retry in an hour", "error", err)
		}
		select {
		case <-tick.C:
		case <-ctx.Done():
			return nil
		}
	}
}

// look reads the certificates and not the accounts, most of which have none.
func (x *expiry) look(now time.Time) error {
	var due []report.Notice
	type ending struct {
		account, id string
		due         []report.Notice
	}
	var certificates []ending
	err := x.config.WideView(func(v model.WideView) error {
		for c := range v.Certificates("") {
			if a, ok := v.Account(c.Account); ok {
				if due := x.judge(now, a.EventName(), &c); len(due) > 0 {
					certificates = append(certificates, ending{c.Account, c.ID, due})
				}
			}
		}
		for p := range v.Trusting() {
			if a, ok := v.Account(p.Account); ok {
				due = append(due, x.judgeAuthorities(now, a.EventName(), &p)...)
			}
		}
		return nil
	})
	var used []report.Notice
	for _, c := range certificates {
		users, failed := x.config.ListProfiles(c.account, model.ProfileFilter{CertificateID: c.id}, 0, 1)
		if err = errors.Join(err, failed); users.Total > 0 {
			used = append(used, c.due...)
		}
	}
	for _, n := range append(used, due...) {
		x.tell(n)
	}
	return err
}

// judge is what to tell the account of c, by its EventName: something if the time
// for one of the warnings has just come.
func (x *expiry) judge(now time.Time, account string, c *model.Certificate) (due []report.Notice) {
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

// judgeAuthorities is judge for the authorities that a profile trusts.
func (x *expiry) judgeAuthorities(now time.Time, account string, p *model.Profile) (due []report.Notice) {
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
func (x *expiry) daysLeft(now, validUntil time.Time) (days []int) {
	lookback := x.lookback
	if lookback == 0 {
		lookback = expiryLookback
	}
	for _, before := range expiryWarnings {
		if since := now.Sub(validUntil.Add(-before)); since >= 0 && since < lookback {
			days = append(days, int(before/(24*time.Hour)))
		}
	}
	return days
}
