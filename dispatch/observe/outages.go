package observe

import (
	"time"

	"example.com/belfry/dispatch/outbox"
	"example.com/belfry/fsm/model"
)

// FailingSince implements stats.Options.FailingSince from the outbox. It ignores the failures of an earlier
// profile with the same id and failures that do not yet make the webhook count as failing.
func FailingSince(outboxes *outbox.Set, profile func(account, id string) (model.Profile, error), account, id string, now time.Time) (since, keptFrom time.Time) {
	run, group, ok := outboxes.Outage(account, id)
	if !ok || !run.Failing(now) {
		return since, keptFrom
	}
	if p, err := profile(account, id); err != nil || p.CreatedIndex != run.Created {
		return since, keptFrom
	}
	outboxes.Outages(group, func(l *outbox.OutageLedger) { keptFrom = l.Began() })
	return run.Since, keptFrom
}
