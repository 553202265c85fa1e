package query

import (
	"cmp"
	"context"
	"time"

	"example.com/belfry/dispatch/event"
	"example.com/belfry/fsm/model"
)

const (
	// paceLook is the shortest time between two looks at an endpoint's queue, and paceSlow the wait from which a job
	// takes smaller steps.
	paceLook = 10 * time.Millisecond
	paceSlow = 500 * time.Millisecond
)

// pace keeps a recovery or a catch-up just ahead of its endpoint.
//
// INV query-behind-new-events: such a job has at most two steps in the endpoint's queue, so a new event waits for no
// more than these.
type pace struct {
	size int // of a step; it doubles when the endpoint outruns the job
	// stuck is how many queued deliveries have not moved for a whole request timeout, such as those behind a failing
	// event with their ordering key. They no longer hold up the job.
	stuck int
}

// awaitTurn returns how many deliveries the next step may have, once the endpoint has room for them. batches reports
// whether the first is of a type that is sent in batches.
func (r *runner) awaitTurn(ctx context.Context, batches bool) (size int, _ error) {
	most := max(1, r.job.Rate/stepsPerSecond)
	if r.catchUp == nil {
		return most, nil
	}
	p, err := r.s.o.Profile(r.job.Account, r.catchUp.profile.ID)
	if p = p.Effective(); err != nil || p.Paused || p.Pulls() {
		return most, err
	}
	requests, batch := min(p.WindowSize, cmp.Or(p.RateLimit, p.WindowSize)), 1
	if p.Ordering == model.OrderingStrict {
		requests = 1
	}
	if batches && !p.SendsAlone() {
		batch = p.MaxBucketSize
	}
	if r.job.Rate == event.MaxReplayRate {
		most = max(batch, most-most%batch)
	}
	least := requests * batch
	size = max(r.pace.size, least)
	switch queued, waited, err := r.awaitQueue(ctx, &p, size); {
	case err != nil:
		return 0, err
	case waited >= paceSlow:
		size /= 2
	case r.pace.size > 0 && 2*queued < size:
		size *= 2
	}
	r.pace.size = max(least, min(size-size%batch, most))
	return min(r.pace.size, most), nil
}

// awaitQueue waits until the profile has at most size deliveries queued, and counts the job's events meanwhile.
func (r *runner) awaitQueue(ctx context.Context, p *model.Profile, size int) (queued int, waited time.Duration, err error) {
	patience := time.Duration(max(p.ReadTimeoutMs, p.ConnectTimeoutMs)) * time.Millisecond
	began := time.Now()
	for moved, last := began, 0; err == nil; last = queued {
		queued, waited = r.s.o.Outbox.Queued(profileLane(r.job.Account, p.ID), r.s.o.Now()), time.Since(began)
		if queued < last {
			moved = time.Now()
		}
		r.pace.stuck = min(r.pace.stuck, queued)
		if time.Since(moved) >= patience {
			r.pace.stuck = queued
		}
		if queued-r.pace.stuck <= size {
			break
		}
		if waited >= slotWaitNotice {
			r.slot.reportWait(ctx, waitEndpoint)
		}
		err = r.countFor(ctx, min(paceLook+waited/4, walkInterval))
	}
	return queued - r.pace.stuck, waited, err
}
