package outbox

import (
	"time"

	"example.com/belfry/dispatch/event"
)

// doubleClick is how long after the start of a recovery an identical request returns the running job, instead
// of starting another. It is part of the replicated rules.
const doubleClick = 2 * time.Second

// Recovering is the part of a Step that only a recovery job has. The job counts just the deliveries that the
// step makes pending, so never one that another job has sent.
type Recovering struct {
	Dead   []string // ids of dead letters, which are replayed before the copies
	Failed []string // ids of the copies whose events had failed
	// Elsewhere counts the deliveries that other commands have made pending for this step.
	Elsewhere event.Recovery
}

func (c *Recovering) isZero() bool { return len(c.Dead)+len(c.Failed)+c.Elsewhere.Total() == 0 }

// sameRecovery reports whether a and b are recovery jobs with the same parameters.
func sameRecovery(a, b *event.ReplayJob) bool {
	f, g := &a.Filter, &b.Filter
	return f.Recover && g.Recover && f.ProfileID == g.ProfileID && f.From.Equal(g.From) && f.To.Equal(g.To) && a.Rate == b.Rate && a.ConfigIndex == b.ConfigIndex
}
