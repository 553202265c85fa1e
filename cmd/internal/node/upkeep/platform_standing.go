package upkeep

import (
	"errors"
	"slices"
	"time"

	"example.com/belfry/dispatch/index"
	"example.com/belfry/fsm/model"
)

const (
	// fillingInterval is the time between two searches for the endpoints that fill the room for dead letters.
	fillingInterval = 5 * time.Second
	// fillingPeriod is how often such an endpoint is reported.
	fillingPeriod = 24 * time.Hour
)

// standing caches the notices that need no queue, because they derive from a state that lasts.
type standing struct {
	disabled, certificates, filling []notice
	switches                        *uint64   // index.Table.Switches when disabled was built; nil: it never was
	checked, measured               time.Time // when certificates and filling were built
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
	// Below feature level six, the limit deletes dead letters and rejects nothing.
	if now.Sub(s.measured).Abs() >= fillingInterval && p.opts.Outboxes.Levels.Of(0) >= model.LevelSix {
		s.filling, s.measured = nil, now
		for _, f := range p.opts.Outboxes.DeadFillers(p.opts.DeadLimit) {
			s.filling = append(s.filling, fillingNotice(&f, now))
		}
	}
	return slices.Concat(s.disabled, s.certificates, s.filling), errors.Join(errDisabled, errCertificates)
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
