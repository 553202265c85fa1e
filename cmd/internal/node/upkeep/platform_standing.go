package upkeep

import (
	"errors"
	"slices"
	"time"

	"example.com/belfry/dispatch/index"
)

// standing caches the notices that need no queue, because they derive from a state that lasts.
type standing struct {
	disabled, certificates []notice
	switches               *uint64   // index.Table.Switches when disabled was built; nil: it never was
	checked                time.Time // when certificates was built
}

// refresh brings s up to date, and returns its notices. After an error some are out of date.
func (p *Platform) refresh(s *standing, now time.Time) ([]notice, error) {
	var errDisabled, errCertificates error
	if table := p.opts.Index.Snapshot(); s.switches == nil || *s.switches != table.Switches() {
		var found []notice
		if found, errDisabled = p.disabled(table, now); errDisabled == nil {
			s.disabled, s.switches = found, new(table.Switches())
		}
	}
	if now.Sub(s.checked).Abs() >= expiryInterval {
		var found []notice
		if found, errCertificates = p.opts.Expiry.due(now); errCertificates == nil {
			s.certificates, s.checked = found, now
		}
	}
	return slices.Concat(s.disabled, s.certificates), errors.Join(errDisabled, errCertificates)
}

// disabled returns the notices about the profiles that belfry has disabled. It covers only recent ones, for
// which a repeated notice is still deduplicated by its event id.
func (p *Platform) disabled(table *index.Table, now time.Time) (notices []notice, _ error) {
	for _, gone := range table.GoneSince(now.Add(-lookbackWithin(p.opts.Expiry.IdempotencyWindow))) {
		a, err := p.opts.Account(gone.Account)
		if err != nil {
			return nil, err
		}
		profile, err := p.opts.Accounts.Profile(a.EventName(), gone.ProfileID)
		if err != nil {
			return nil, err
		}
		if profile.DisabledReason != "" { // else it was enabled this moment
			notices = append(notices, disabledNotice(a.EventName(), gone, profile.DisabledReason))
		}
	}
	return notices, nil
}
