package query

import (
	"slices"

	"example.com/belfry/dispatch/outbox"
	"example.com/belfry/fsm/model"
)

// outboxDecides reports whether the outbox is the authority on which webhooks are failing. That needs feature
// level 5, because older nodes do not report enough of their attempts to it.
func outboxDecides(set *outbox.Set) bool { return set != nil && set.Levels.Due() >= model.LevelFive }

// failingWebhooks returns the webhooks of an account that the outbox lists as failing, without deleted profiles
// whose id is in use again.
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

// lastFailed reports whether the webhook's last attempt failed, for clusters in which outboxDecides is false. It
// also looks at the lane, because the statistics reach back an hour and retries can be further apart.
func (c *suspect) lastFailed() bool {
	return c.latest.Failing() || c.lane.Retrying && c.latest.Success.IsZero() && c.latest.Passed.IsZero()
}
