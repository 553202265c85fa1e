package query

import (
	"context"
	"slices"
	"time"

	"example.com/belfry/dispatch/event"
	"example.com/belfry/dispatch/peercall"
	"example.com/belfry/fsm/job"
)

const (
	// catchUpTime is how long a query waits for this node's replica, which without a quorum is in vain.
	catchUpTime = peercall.Timeout / 2
	// An outcome is in the history a moment before it is in the outbox. A query waits
	// settleTime for that, and looks every settleLook.
	settleTime = 250 * time.Millisecond
	settleLook = 5 * time.Millisecond
)

// Reasons of deliveries whose last record is missing.
const (
	reasonUnknown    = "it is no longer pending, and its outcome is missing from the history"
	reasonUnrecorded = "its last attempt is missing from the history"
)

// reconciled gathers events: what this node knows, and then what others adds. Where history and
// outbox disagree, one was read too early, so these events are gathered once more.
//
// INV query-pending-from-outbox: a delivery is shown as pending exactly if the outbox has it so.
func (q *inquiry) reconciled(ctx context.Context, account string, ids []string, others func(byID map[string]*event.Record, ids []string)) (map[string]*event.Record, error) {
	byID := make(map[string]*event.Record, len(ids))
	gather := func(ids []string) error {
		for _, id := range ids {
			delete(byID, id)
		}
		return q.read(ctx, func() error {
			for _, id := range ids {
				switch rec, _, err := q.s.lookup(account, id); {
				case err != nil:
					return err
				case byID[id] == nil:
					byID[id] = &rec
				default:
					mergeRecord(byID[id], rec)
				}
			}
			others(byID, ids)
			return nil
		})
	}
	if err := gather(ids); err != nil {
		return byID, err
	}
	var unsure []string
	var ahead []event.Delivery
	for id, rec := range byID {
		for _, d := range rec.Deliveries {
			if d.Held && attemptsOf(&d) > d.HeldAttempts {
				unsure, ahead = append(unsure, id), append(ahead, d)
			} else if !d.Held && !d.Status.Final() {
				unsure = append(unsure, id)
			}
		}
	}
	if len(unsure) > 0 {
		q.awaitOutbox(ctx, account, ahead)
		if err := gather(union(unsure, nil)); err != nil {
			return nil, err
		}
	}
	for _, rec := range byID {
		if err := q.s.hide(rec); err != nil {
			return nil, err
		}
		for i := range rec.Deliveries {
			conclude(&rec.Deliveries[i])
		}
	}
	return byID, nil
}

// awaitOutbox waits a little for this node's replicas to have what is committed, and the last
// attempts of some deliveries.
func (q *inquiry) awaitOutbox(ctx context.Context, account string, ahead []event.Delivery) {
	o := &q.s.o
	settling, cancel := context.WithTimeout(ctx, settleTime)
	defer cancel()
	q.catchUp(ctx, account)
	for _, d := range ahead {
		for waiting := true; waiting; {
			held, ok, _ := o.Outbox.Delivery(account, d.DeliveryID) // the lookup that follows reports an error
			waiting = ok && held.Attempt == d.HeldAttempts && job.Sleep(settling, settleLook)
		}
	}
}

// conclude says of a delivery that has ended what the history lacks.
func conclude(d *event.Delivery) {
	switch {
	case d.Held:
	case !d.Status.Final():
		d.Status, d.OutcomeUnknown, d.Reason, d.WaitReason, d.NextAttemptAt = event.StatusDropped, true, reasonUnknown, "", nil
	case unrecorded(d):
		d.Reason = reasonUnrecorded
	}
}

// unrecorded reports whether a delivery succeeded in an attempt that the history lacks.
func unrecorded(d *event.Delivery) bool {
	return d.Status == event.StatusDelivered && !slices.ContainsFunc(d.Attempts, func(a event.Attempt) bool { return a.Outcome == "ok" })
}
