package dispatch

import (
	"context"
	"math/rand/v2"
	"time"

	"example.com/belfry/dispatch/outbox"
	"example.com/belfry/fsm/job"
	"example.com/belfry/fsm/model"
)

// Run claims the partitions that the table assigns to this node and delivers
// what is pending in them, until ctx ends. Then it starts nothing new, waits up
// to DrainTimeout for requests in flight, settles their outcomes, and returns
// nil. What could not be settled in time is sent again by the next owner.
func (d *Dispatcher) Run(ctx context.Context) error {
	d.running = ctx
	// Requests and settlements outlive ctx for a while: see drain.
	sendCtx, cancelSend := context.WithCancel(context.WithoutCancel(ctx))
	defer cancelSend()
	settleCtx, cancelSettle := context.WithCancel(context.WithoutCancel(ctx))
	defer cancelSettle()

	s := newScheduler(sendCtx, d, &settlers{d: d, ctx: settleCtx})
	d.hooks.Go(func() { s.health.stopwatch.Run(ctx, func() bool { return s.health.canSend(ctx) }) })
	timer := time.NewTimer(time.Hour)
	defer timer.Stop()
	s.reassign(ctx)
	for ctx.Err() == nil {
		if wait := sooner(s.siftStep(), s.schedule()); wait >= 0 {
			timer.Reset(wait)
		} else {
			timer.Stop()
		}
		s.startReleases(ctx)
		select {
		case <-ctx.Done():
		case <-d.opts.Groups.Work():
			if len(d.opts.Groups.Stores()) > s.groups {
				s.reassign(ctx)
			}
			s.fresh()
		case <-d.opts.Ownership.Changed():
			s.reassign(ctx)
		case c := <-d.claimed:
			s.own(c)
		case a := <-d.results:
			s.finish(a)
		case g := <-d.settled:
			s.answered(g)
		case <-d.wake:
			s.configChanged()
		case f := <-d.asks:
			f(s)
		case <-timer.C:
		}
		// Finishing comes before starting. Otherwise, on busy processors, thousands of
		// responses would hold their slots and stay unrecorded while new requests start.
		for range len(d.results) {
			s.finish(<-d.results)
		}
	}
	s.drain(cancelSend, cancelSettle)
	return nil
}

// sooner is the shorter of two waits, of which a negative one has no end.
func sooner(a, b time.Duration) time.Duration {
	if a < 0 || b < 0 {
		return max(a, b)
	}
	return min(a, b)
}

// drain shuts down in order: requests, then settlements, then ownership.
// Requests that wait for their bundle do not start any more: there may be no
// quorum to answer.
func (s *scheduler) drain(cancelSend, cancelSettle context.CancelFunc) {
	s.claims.Wait()
	for a := range s.bundling {
		s.unbundle(a)
		s.release(a.request.deliveries)
	}
	timeout := time.NewTimer(s.d.opts.DrainTimeout)
	defer timeout.Stop()
	for s.all.Used() > 0 {
		select {
		case a := <-s.d.results:
			s.finish(a)
		case g := <-s.d.settled:
			s.answered(g)
		case <-timeout.C:
			s.d.log.Warn("requests in flight did not end in time, aborting them", "requests", s.all.Used())
			cancelSend()
		}
	}
	s.sends.Stop()
	left := s.settle.finish()
	timeout.Reset(s.d.opts.DrainTimeout)
	for running := true; running; {
		select {
		case g := <-s.d.settled:
			s.answered(g)
		case n := <-left:
			if n > 0 {
				s.d.log.Warn("outcomes could not be settled before shutdown; the deliveries will be sent again", "settlements", n)
			}
			running = false
		case <-timeout.C:
			cancelSettle()
		}
	}
	for p := range s.owned {
		s.lose(p)
	}
	s.d.hooks.Wait()
}

// reassign compares the partition table with the partitions of this node, and
// claims them in every event group.
func (s *scheduler) reassign(ctx context.Context) {
	s.groups = len(s.d.opts.Groups.Stores())
	table := s.d.opts.Ownership.Table()
	for p, slot := range table.Slots {
		have := s.owned[p]
		mine := slot.Owner == s.d.opts.NodeID
		if have != nil && (!mine || have.epoch != slot.Epoch) {
			s.lose(p)
			have = nil
		}
		if !mine {
			continue
		}
		if have == nil {
			have = &ownedPartition{epoch: slot.Epoch, tenure: rand.Uint64(), takenAt: s.health.stopwatch.Elapsed()} //nolint:gosec // it only has to differ
			s.owned[p] = have
		}
		for g := len(have.cancel); g < s.groups; g++ {
			claimCtx, cancel := context.WithCancel(ctx)
			have.cancel = append(have.cancel, cancel)
			s.claims.Go(func() { s.d.claim(claimCtx, g, p, slot.Epoch) })
		}
	}
}

// claim raises the epoch in an event group. When it returns without error,
// this node has applied everything that previous owners settled there.
func (d *Dispatcher) claim(ctx context.Context, group, partition int, epoch uint64) {
	c := claim{group: group, partition: partition, epoch: epoch}
	cmd := outbox.Encode(&outbox.Claim{Partition: partition, Owner: d.opts.NodeID, Epoch: epoch})
	for {
		_, resp, err := d.opts.Groups.Proposer(group).Propose(ctx, cmd)
		if model.CodeOf(err) == model.CodeConflict {
			// The event group has seen a newer table than this node.
			d.log.Info("partition already claimed by its next owner", "partition", partition, "epoch", epoch, "error", err)
			return
		}
		var before uint64
		if err == nil {
			before, err = outbox.DecodeClaimed(resp)
		}
		if err == nil {
			c.inherited = before > 0
			break
		}
		if ctx.Err() != nil {
			return
		}
		d.log.Debug("partition cannot be claimed yet, will retry", "partition", partition, "epoch", epoch, "error", err)
		if !job.Sleep(ctx, claimBackoff) {
			return
		}
	}
	select {
	case d.claimed <- c:
	case <-ctx.Done():
	}
}

// own starts the lanes of a claimed partition.
func (s *scheduler) own(c claim) {
	o := s.owned[c.partition]
	if o == nil || o.epoch != c.epoch || o.halted || o.claimed.Has(c.group) {
		return
	}
	o.claimed = o.claimed.With(c.group)
	store := s.d.opts.Groups.Store(c.group)
	store.Doubt(s.d.opts.Subscriptions.ConfigIndex())
	for _, k := range store.Watch(c.partition) {
		l := s.lane(k)
		s.sift(l, false) // what was deleted before this node took over is not known
		if c.inherited {
			l.previous.unknown = l.previous.unknown.With(c.group)
		}
		s.makeReady(l)
	}
	s.countPartitions()
}

// lose gives up a partition.
func (s *scheduler) lose(p int) {
	s.halt(p)
	for _, cancel := range s.owned[p].cancel {
		cancel()
	}
	delete(s.owned, p)
	s.countPartitions()
}

// fenced handles the refusal of a settlement because another owner has claimed
// the partition with a later epoch. The table will say so soon; until then
// nothing that this node sends could be settled.
//
// INV dispatch-refused-epoch-stops: after a refusal because of its epoch, a
// partition is not served until the table gives it a new one.
func (s *scheduler) fenced(p int, epoch uint64) {
	if o := s.owned[p]; o != nil && o.claimed != 0 && o.epoch == epoch {
		s.d.log.Info("partition already claimed by its next owner", "partition", p, "epoch", epoch)
		s.halt(p)
		s.countPartitions()
	}
}

// halt stops the lanes of a partition. Requests in flight finish; their
// settlements are accepted or refused by epoch.
func (s *scheduler) halt(p int) {
	o := s.owned[p]
	for k, l := range s.lanes {
		if k.Partition != p {
			continue
		}
		for i := range l.queue {
			delete(s.have, l.queue[i].ID)
		}
		s.setQueue(l, nil)
		s.forget(l)
	}
	for g, store := range s.d.opts.Groups.Stores() {
		if o.claimed.Has(g) {
			store.Unwatch(p)
		}
	}
	s.health.failing.RemoveFunc(func(k outbox.LaneKey, _ incident) bool { return k.Partition == p })
	o.claimed, o.halted = 0, true
}

func (s *scheduler) countPartitions() {
	n := 0
	for _, o := range s.owned {
		if o.claimed != 0 {
			n++
		}
	}
	s.d.metrics.partitions.Set(float64(n))
	s.d.metrics.lanes.Set(float64(len(s.lanes)))
}
