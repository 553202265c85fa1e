package upkeep

import (
	"crypto/sha256"
	"errors"
	"fmt"
	"time"

	"example.com/belfry/dispatch/event"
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

// Expiry finds the client certificates in use, and the CA certificates of profiles, that expire soon.
type Expiry struct {
	Config Certificates
	// IdempotencyWindow is for how long the id of a notice keeps it from being repeated.
	IdempotencyWindow time.Duration
}

// due returns the expiry warnings that are due at now. It iterates over certificates rather than accounts, because
// most accounts have none.
func (x *Expiry) due(now time.Time) ([]notice, error) {
	var due []notice
	type ending struct {
		account, id string
		due         []notice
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
	var used []notice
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
func (x *Expiry) warnings(now time.Time, account string, c *model.Certificate) (due []notice) {
	for _, days := range x.daysLeft(now, c.ValidUntil) {
		due = append(due, warning(account, fmt.Sprintf("certificate-%d-%d", c.UpdatedIndex, days), map[string]any{
			"certificateId": c.ID, "issuedTo": c.IssuedTo, "serialNumber": c.SerialNumber, "validUntil": c.ValidUntil.UTC(), "days": days,
		}))
	}
	return due
}

// caWarnings is warnings for the CA certificates of a profile.
func (x *Expiry) caWarnings(now time.Time, account string, p *model.Profile) (due []notice) {
	for _, c := range p.CACertificates {
		for _, days := range x.daysLeft(now, c.ValidUntil) {
			// Other changes of the profile are no reason to tell it again.
			due = append(due, warning(account, fmt.Sprintf("authority-%d-%x-%d", p.CreatedIndex, sha256.Sum256(c.DER), days), map[string]any{
				"profileId": p.ID, "issuedTo": c.Subject, "validUntil": c.ValidUntil.UTC(), "days": days,
			}))
		}
	}
	return due
}

func warning(account, id string, fields map[string]any) notice {
	id += fmt.Sprint(" ", fields["certificateId"], " ", fields["profileId"]) // one change may create several
	return notice{fact: fact{Account: account, Name: event.NoticeCertificate, ID: id}, shared: fields, own: fields}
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
