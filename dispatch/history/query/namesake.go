package query

import (
	"example.com/belfry/dispatch/event"
	"example.com/belfry/fsm/model"
)

// namesake reports whether a profile or subscription only has the same id as the one that a delivery names,
// because it was created later. Config indexes decide. A record from below feature level 4 has none, so times are
// compared: that of the event's acceptance or, for a catch-up, that of the first attempt, before which its targets
// were checked.
func namesake(of *model.Meta, rec *event.Record, d *event.Delivery) bool {
	switch {
	case d.ConfigIndex != 0:
		return of.CreatedIndex > d.ConfigIndex
	case len(d.Attempts) > 0 && caughtUp(d.DeliveryID):
		return of.CreatedAt.After(d.Attempts[0].At)
	}
	return of.CreatedAt.After(rec.AcceptedAt)
}

// currentProfile returns the metadata of the profile that has an id now, or the zero value if none has.
//
// INV query-not-inherited: a query by a profile's id leaves out earlier profiles with that id.
func (s *Service) currentProfile(account, id string) (model.Meta, error) {
	if id == "" {
		return model.Meta{}, nil
	}
	p, err := s.o.Profile(account, id)
	return p.Meta, unless(err, model.CodeNotFound)
}

// subtractNamesakes subtracts from a profile's statistics the dead letters of deleted profiles with the same id.
func (s *Service) subtractNamesakes(account string, p *event.ProfileStats) error {
	if p.DeadLetters == 0 {
		return nil
	}
	current, err := s.currentProfile(account, p.ProfileID)
	if err != nil {
		return err
	}
	n, err := s.o.Outbox.DeadOfNamesakes(account, p.ProfileID, current.CreatedIndex)
	p.DeadLetters = max(0, p.DeadLetters-n)
	return err
}
