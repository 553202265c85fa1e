package query

import (
	"example.com/belfry/dispatch/event"
	"example.com/belfry/dispatch/outbox"
	"example.com/belfry/fsm/model"
)

// namesake reports whether a profile or subscription was created after a delivery that names it. Without a
// config index the clocks decide: the targets of a catch-up were checked before its first attempt.
func namesake(of *model.Meta, rec *event.Record, d *event.Delivery) bool {
	switch {
	case d.ConfigIndex != 0:
		return of.CreatedIndex > d.ConfigIndex
	case len(d.Attempts) > 0 && caughtUp(d.DeliveryID):
		return of.CreatedAt.After(d.Attempts[0].At)
	}
	return of.CreatedAt.After(rec.AcceptedAt)
}

// currentProfile returns the profile that has an id now; zero: none has.
//
// INV query-not-inherited: what is asked by a profile's id leaves out earlier profiles with that id.
func (s *Service) currentProfile(account, id string) (model.Meta, error) {
	if id == "" || s.o.Profile == nil {
		return model.Meta{}, nil
	}
	p, err := s.o.Profile(account, id)
	return p.Meta, unless(err, model.CodeNotFound)
}

// disinherit takes the dead letters of earlier profiles with the same id out of a profile's figures.
func (s *Service) disinherit(account string, p *event.ProfileStats) error {
	if p.DeadLetters == 0 {
		return nil
	}
	current, err := s.currentProfile(account, p.ProfileID)
	if err != nil {
		return err
	}
	n, err := outbox.DeadOfNamesakes(s.o.Outbox, account, p.ProfileID, current.CreatedIndex)
	p.DeadLetters = max(0, p.DeadLetters-n)
	return err
}
