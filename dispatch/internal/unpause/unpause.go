// Package unpause ends the pauses of the lanes into which a replay job puts deliveries. Whoever starts a job expects its
// webhooks to work again, and should not wait for a Retry-After or an open circuit breaker from before.
//
// INV unpause-once: a leader wakes each lane once for a job, because a later pause answers the job itself.
package unpause

import (
	"context"
	"time"

	"example.com/belfry/dispatch/outbox"
)

// timeout bounds a call of Wake.
const timeout = 5 * time.Second

// Lanes are the lanes of one job. The zero value has none.
type Lanes struct {
	known map[outbox.LaneKey]bool
	due   []outbox.Hasten
}

// Note notes a delivery that the job is about to make pending.
func (l *Lanes) Note(lane outbox.LaneKey, deliveryID string) {
	if !l.known[lane] {
		l.Woken(lane)
		l.due = append(l.due, outbox.Hasten{Lane: lane, IDs: []string{deliveryID}, Urge: outbox.UrgeWake})
	}
}

// Woken notes a lane that the job has woken in another way.
func (l *Lanes) Woken(lane outbox.LaneKey) {
	if l.known == nil {
		l.known = map[outbox.LaneKey]bool{}
	}
	l.known[lane] = true
}

// Wake wakes the lanes that were noted since the last call. Where that fails, the deliveries are pending all the
// same, and go when the pause is over.
func (l *Lanes) Wake(ctx context.Context, groups *outbox.Set, now func() time.Time) {
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	for _, c := range l.due {
		_, _ = groups.Hasten(ctx, now, c)
	}
	l.due = nil
}
