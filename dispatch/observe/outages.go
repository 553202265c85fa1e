package observe

import (
	"time"

	"example.com/belfry/dispatch/outbox"
	"example.com/belfry/fsm/model"
)

// FailingSince implements stats.Options.FailingSince from the outbox. It ignores the failures of an earlier
// profile with the same id and failures that do not yet make the webhook count as failing.
func FailingSince(outboxes *outbox.Set, profile func(account, id string) (model.Profile, error), account, id string, now time.Time) time.Time {
	run, _, ok := outboxes.Outage(outbox.OutageKey{Account: account, ProfileID: id})
	if !ok || !run.Failing(now) {
		return time.Time{}
	}
	if p, err := profile(account, id); err != nil || p.CreatedIndex != run.Created {
		return time.Time{}
	}
	return run.Since
}
