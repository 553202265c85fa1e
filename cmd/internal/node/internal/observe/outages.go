package observe

import (
	"time"

	"example.com/belfry/dispatch/outbox"
	"example.com/belfry/fsm/model"
)

// FailingSince is stats.Options.FailingSince, from the outbox. It leaves out the run of an earlier profile
// with the same id, and that of a pull profile whose events expire, which is not about requests.
func FailingSince(outboxes *outbox.Set, profile func(account, id string) (model.Profile, error), account, id string) time.Time {
	run, _, ok := outboxes.Outage(account, id)
	if !ok || run.Outcome == outbox.OutcomeExpired {
		return time.Time{}
	}
	if p, err := profile(account, id); err != nil || p.CreatedIndex != run.Created {
		return time.Time{}
	}
	return run.Since.UTC()
}
