package query

import (
	"slices"

	"example.com/belfry/dispatch/outbox"
)

// failingWebhooks returns the webhooks of an account that the outbox lists as failing, without deleted profiles
// whose id is in use again.
func (s *Service) failingWebhooks(account string) (all []outbox.OutageSubject) {
	now := s.o.Now()
	for g := range s.o.Outbox.Stores() {
		s.o.Outbox.Outages(g, func(l *outbox.OutageLedger) { all = append(all, l.Failing(account, now)...) })
	}
	return slices.DeleteFunc(all, func(w outbox.OutageSubject) bool {
		if w.ProfileID == "" {
			return false
		}
		p, err := s.o.Profile(w.Account, w.ProfileID)
		return err == nil && p.CreatedIndex != w.Created
	})
}
