package query

import (
	"slices"

	"example.com/belfry/dispatch/outbox"
	"example.com/belfry/fsm/model"
)

// outboxDecides reports whether the outbox says which webhooks are failing. Older nodes do not tell it enough.
func outboxDecides(set *outbox.Set) bool { return set != nil && set.Levels.Due() >= model.LevelFive }

// failingWebhooks leaves out earlier profiles with the ids of present ones.
func (s *Service) failingWebhooks(account string) (all []outbox.OutageSubject) {
	now := s.o.Now()
	for g := range s.o.Outbox.Stores() {
		s.o.Outbox.Outages(g, func(l *outbox.OutageLedger) { all = append(all, l.Failing(account, now)...) })
	}
	return slices.DeleteFunc(all, func(w outbox.OutageSubject) bool {
		if w.ProfileID == "" || s.o.Profile == nil {
			return false
		}
		p, err := s.o.Profile(w.Account, w.ProfileID)
		return err == nil && p.CreatedIndex != w.Created
	})
}

// lastFailed stands in until outboxDecides. The figures reach back an hour, and retries can be further apart.
func (c *suspect) lastFailed() bool {
	return c.latest.Failing() || c.lane.Retrying && c.latest.Success.IsZero() && c.latest.Passed.IsZero()
}
