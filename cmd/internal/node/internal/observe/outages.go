package observe

import (
	"time"

	"example.com/belfry/dispatch/outbox"
	"example.com/belfry/fsm/model"
)

// FailingSince is stats.Options.FailingSince, from the outbox. It leaves out the run of an earlier profile
// with the same id and, once the outbox has Decided, one that is not failing.
func FailingSince(outboxes *outbox.Set, profile func(account, id string) (model.Profile, error), account, id string, now time.Time) (since, keptFrom time.Time) {
	run, group, ok := outboxes.Outage(account, id)
	if !ok || Decided(outboxes) && !run.Failing(now) {
		return since, keptFrom
	}
	if p, err := profile(account, id); err != nil || p.CreatedIndex != run.Created {
		return since, keptFrom
	}
	outboxes.Outages(group, func(l *outbox.OutageLedger) { keptFrom = l.Began() })
	return run.Since, keptFrom
}

// Decided is stats.Options.Decided.
func Decided(outboxes *outbox.Set) bool { return outboxes.Levels.Due() >= model.LevelFive }
