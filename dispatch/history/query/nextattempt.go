package query

import (
	"cmp"
	"context"
	"maps"
	"slices"

	"example.com/belfry/dispatch/event"
	"example.com/belfry/dispatch/peercall"
)

// postponeRetries moves the next attempts in records from when their retries are due to when their
// destinations let them go. Only the delivering node knows of an open breaker or a Retry-After, so the
// nodes are asked, but only if a retry is scheduled. A paused or disabled delivery has no next attempt.
func (q *inquiry) postponeRetries(ctx context.Context, account string, records ...event.Record) {
	retries := map[string][]*event.Delivery{}
	for _, rec := range records {
		for i := range rec.Deliveries {
			switch d := &rec.Deliveries[i]; {
			case d.WaitReason != "":
				d.NextAttemptAt = nil
			case d.NextAttemptAt != nil:
				to := cmp.Or(d.ProfileID, d.URL)
				retries[to] = append(retries[to], d)
			}
		}
	}
	postpone := func(states []event.DestinationState) {
		for _, st := range states {
			b := st.Blocked
			if b == nil || b.Until == nil || b.Reason == event.BlockedRetryLater { // that is the time of a retry
				continue
			}
			for _, d := range retries[st.ProfileID] {
				if b.Until.After(*d.NextAttemptAt) {
					d.NextAttemptAt = b.Until
				}
			}
		}
	}
	ctx, cancel := context.WithTimeout(ctx, peercall.Timeout)
	defer cancel()
	for ids := range slices.Chunk(slices.Sorted(maps.Keys(retries)), event.MaxDestinations) {
		own, _ := q.s.o.Deliveries.Destinations(ctx, account, ids) // a dispatcher that has stopped holds nothing back
		postpone(own)
		ask(ctx, q, methodDestinations, destinationsQuery{account, ids}, postpone)
	}
}
