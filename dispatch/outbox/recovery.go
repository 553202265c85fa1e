package outbox

import (
	"time"

	"example.com/belfry/dispatch/event"
	"example.com/belfry/fsm/model"
)

// doubleClick is for how long a running recovery stands for the same one that is asked for again. It is
// part of the replicated rules.
const doubleClick = 2 * time.Second

// Recovering is what a step of a recovery has besides its copies. The job counts the deliveries
// that the step makes pending, so never one that another job has sent.
type Recovering struct {
	Dead   []string // dead letters, which are replayed before the copies
	Failed []string // those of the copies whose events had failed
	// Elsewhere is what other commands have done for the step.
	Elsewhere event.Recovery
}

func (c *Recovering) isZero() bool { return len(c.Dead)+len(c.Failed)+c.Elsewhere.Total() == 0 }

// ErrRecoveryLevel is the refusal of a recovery below feature level 4.
func ErrRecoveryLevel() *model.Error {
	return model.Errorf(model.CodeConflict, "events cannot be recovered until the upgrade of this service is complete: try again later, or resend them")
}

func sameRecovery(a, b *event.ReplayJob) bool {
	f, g := &a.Filter, &b.Filter
	return f.Recover && g.Recover && f.ProfileID == g.ProfileID && f.From.Equal(g.From) && f.To.Equal(g.To) && a.Rate == b.Rate && a.ConfigIndex == b.ConfigIndex
}
