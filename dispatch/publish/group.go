package publish

import (
	"context"
	"slices"
	"sync"
	"time"

	"example.com/belfry/dispatch/outbox"
	"example.com/belfry/fsm/job"
	"example.com/belfry/fsm/model"
)

// maxProposals is how often a group is proposed while its outcome is unknown:
// again after a change of leader, and once more if another change follows.
const maxProposals = 3

// await waits for the answer of the event group to a proposal that was enqueued,
// or the end of ctx.
func (p *Publisher) await(ctx context.Context, s *proposal) answer {
	select {
	case a := <-s.done:
		return a
	case <-ctx.Done():
	}
	if p.withdraw(s) {
		return answer{err: unavailable("the request ended before its events were submitted").WithCause(ctx.Err())}
	}
	// The events have been proposed together with those of other callers, so
	// the proposal continues without this caller.
	select {
	case a := <-s.done:
		return a
	default:
		return answer{err: model.Errorf(model.CodeUnknownOutcome,
			"the request ended before its outcome was known; you can safely resend events that have your own eventId").WithCause(ctx.Err())}
	}
}

// enqueue adds the parts of a request to the queues of their event groups: all or none.
func (p *Publisher) enqueue(parts []*proposal) error {
	var size load
	var hs []holder
	for _, s := range parts {
		s.done = make(chan answer, 1)
		size.add(s)
		if hs == nil {
			hs = s.holders()
		} else {
			hs = append(hs, s.holders()...)
		}
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.stopped {
		return errStopping
	}
	if err := p.roomy(size, hs); err != nil {
		return err
	}
	p.keep(size, hs)
	express := p.overtakes(size, hs)
	for _, s := range parts {
		l := &p.lines[s.eventGroup].main
		if express {
			l = &p.lines[s.eventGroup].express
		}
		s.line = l
		l.queue = append(l.queue, s)
		l.waiting.add(s)
		if len(l.queue) == 1 || len(l.queue) == l.expected || p.full(l) {
			job.Offer(l.more, struct{}{})
		}
	}
	return nil
}

var errStopping = unavailable("this node is stopping")

// withdraw removes s from the queue, unless it has been proposed.
//
// INV publish-unavailable-not-proposed: after CodeUnavailable nothing was
// proposed.
func (p *Publisher) withdraw(s *proposal) bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	l := s.line
	i := slices.Index(l.queue, s)
	if i < 0 {
		return false
	}
	l.queue = slices.Delete(l.queue, i, i+1)
	l.waiting.sub(s)
	p.release(s)
	return true
}

// groupsIn returns how many groups a load fills.
func (p *Publisher) groupsIn(size load) int {
	return max(size.events/p.opts.MaxGroupEvents, size.bytes/MaxGroupBytes)
}

// full reports whether the queue fills a group.
func (p *Publisher) full(l *line) bool { return p.groupsIn(l.waiting) > 0 }

// weight returns how many of MaxGroups a group takes. A large request takes several, because the express line
// waits in the log for all that is in flight. Two always fit, so that one is written while the other is applied.
func (p *Publisher) weight(group []*proposal) int {
	var first load // only a request that is alone exceeds a group
	first.add(group[0])
	return max(1, min(p.groupsIn(first), p.opts.MaxGroups/2))
}

// Run groups requests and proposes them until ctx ends. Then it waits for the
// groups in flight, refuses the rest with CodeUnavailable, and returns nil.
//
// This is a group commit: with nothing in flight a request leaves at once.
// Otherwise it waits until the next group is full, the previous one has
// returned, or groupDelay has passed. So a fast disk sees small groups, and a
// slow one is kept busy with several.
func (p *Publisher) Run(ctx context.Context) error {
	var lines sync.WaitGroup
	for i := range p.lines {
		lines.Go(func() { p.serve(ctx, &p.lines[i].express) })
		lines.Go(func() { p.serve(ctx, &p.lines[i].main) })
	}
	lines.Wait()
	return nil
}

// serve is Run for one line.
func (p *Publisher) serve(ctx context.Context, l *line) {
	// Groups in flight outlive ctx: other nodes may have them already.
	proposeCtx := context.WithoutCancel(ctx)
	landed := make(chan int, p.opts.MaxGroups)
	var flights sync.WaitGroup
	timer := time.NewTimer(time.Hour)
	defer timer.Stop()
	for onWay := 0; ctx.Err() == nil; {
		group, wait := p.next(l, onWay)
		if group != nil {
			weight := p.weight(group)
			onWay += weight
			flights.Go(func() {
				late := p.propose(proposeCtx, group)
				landed <- weight
				if late != nil {
					awaitLate(ctx, late)
				}
			})
			continue
		}
		if wait >= 0 {
			timer.Reset(wait)
		} else {
			timer.Stop()
		}
		select {
		case <-ctx.Done():
		case <-l.more:
		case weight := <-landed:
			onWay -= weight
		case <-timer.C:
		}
	}
	p.refuse(l)
	flights.Wait()
}

// next takes the next group from the queue, or returns how long to wait before
// trying again; negative: until notified.
func (p *Publisher) next(l *line, onWay int) (group []*proposal, wait time.Duration) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if len(l.queue) == 0 || onWay >= p.opts.MaxGroups {
		return nil, -1
	}
	if onWay > 0 && !p.full(l) {
		if wait := groupDelay - time.Since(l.queue[0].since); wait > 0 {
			return nil, wait
		}
	}
	if wait := time.Until(l.until); wait > 0 && len(l.queue) < l.expected && !p.full(l) {
		return nil, wait
	}
	var size load
	n := 0
	for ; n < len(l.queue); n++ {
		s := l.queue[n]
		size.add(s)
		// INV publish-group-one-config: all targets of a group were matched at
		// its config index, which tells later whether a target is still the
		// same object.
		if s.configIndex != l.queue[0].configIndex {
			break
		}
		// A request is never split, so a large one forms a group of its own.
		if n > 0 && (size.events > p.opts.MaxGroupEvents || size.bytes > MaxGroupBytes) {
			break
		}
		l.waiting.sub(s)
	}
	group = slices.Clone(l.queue[:n])
	l.queue = slices.Delete(l.queue, 0, n)
	return group, 0
}

// refuse refuses everything in the queue.
func (p *Publisher) refuse(l *line) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.stopped = true
	for _, s := range l.queue {
		s.done <- answer{err: errStopping}
		p.release(s)
	}
	l.queue, l.waiting = nil, load{}
}

// propose has the event group decide a group of requests, and answers their
// callers. It returns what follows the command if that may still be applied.
func (p *Publisher) propose(ctx context.Context, group []*proposal) (late *outbox.Following) {
	ctx, cancel := context.WithTimeout(ctx, proposeTimeout)
	defer cancel()
	began := time.Now()
	c := &outbox.Accept{At: p.opts.Now(), NodeID: p.opts.NodeID, ConfigIndex: group[0].configIndex}
	var size load
	for _, s := range group {
		size.add(s)
	}
	c.Events = p.groupEvents.Get(size.events)
	defer func() { p.groupEvents.Put(c.Events) }()
	for n, s := range group {
		for i := range s.events {
			s.events[i].Request = n
			// Use the same clock reading as At: the window is their difference.
			s.events[i].ForgetAt = c.At.Add(p.opts.IdempotencyWindow)
		}
		if s.overflow > 0 {
			c.OverflowError = p.admission.overflowError()
		}
		c.Events = append(c.Events, s.events...)
	}
	p.metrics.group.Observe(float64(len(c.Events)))
	eventGroup := group[0].eventGroup
	if p.opts.Groups.Levels.Of(eventGroup) < model.LevelSix {
		c.UndecidedAsOverflow()
	}
	f := p.opts.Groups.Follow(func(t outbox.Transitions) { p.recordAccept(eventGroup, t) })
	f.Share(c)
	defer f.Share(nil)
	resp, repeated, err := p.decide(ctx, p.opts.Groups.Proposer(eventGroup), c, f.Encode)
	if model.CodeOf(err) == model.CodeUnknownOutcome {
		late = f
	} else {
		f.Stop()
	}
	var results []outbox.Result
	if err == nil {
		if results, err = outbox.DecodeResults(resp); err == nil && len(results) != len(c.Events) {
			results = nil
			err = model.Errorf(model.CodeUnknownOutcome, "the outcome is not known: the commit result does not match the events")
		}
	}
	err = p.outcome(err)

	p.mu.Lock()
	l := group[0].line
	l.expected, l.until = len(l.queue)+len(group), time.Now().Add(min(groupDelay, time.Since(began)))
	for _, s := range group {
		p.release(s)
	}
	p.mu.Unlock()
	for _, s := range group {
		a := answer{err: err, repeated: repeated}
		if err == nil {
			a.results, results = results[:len(s.events)], results[len(s.events):]
		}
		s.done <- a
	}
	return late
}

// decide proposes a group and returns the event group's answer. If the outcome
// is unknown, for example because the leader went silent, it proposes again,
// but only if all events have ids given by the client: those are not accepted
// twice, while others would be if they were delivered meanwhile. An unknown
// outcome with an index means that the group was committed and only the answer
// is missing.
func (p *Publisher) decide(ctx context.Context, to outbox.Proposer, c *outbox.Accept, encode func(outbox.Command) []byte) (resp []byte, repeated bool, err error) {
	//mutant:ack-before-commit
	index, resp, err := to.Propose(ctx, encode(c))
	//mutant:unknown-not-repeated
	for n := 1; n < maxProposals && model.CodeOf(err) == model.CodeUnknownOutcome && index == 0 && repeatable(c) && ctx.Err() == nil; n++ {
		unknown := err
		repeated = true
		if index, resp, err = to.Propose(ctx, encode(c)); model.CodeOf(err) == model.CodeUnavailable {
			return nil, true, unknown // INV publish-unavailable-not-proposed: an earlier proposal may have been applied
		}
	}
	return resp, repeated, err
}

// repeatable reports whether applying c twice is harmless.
func repeatable(c *outbox.Accept) bool {
	return !slices.ContainsFunc(c.Events, func(e outbox.AcceptedEvent) bool { return !e.Event.GivenID })
}

// outcome converts the error of a proposal for the callers. Unless it is known
// to have failed, the outcome is unknown.
func (p *Publisher) outcome(err error) error {
	switch model.CodeOf(err) { //nolint:exhaustive // everything else is not known to have failed
	case "", model.CodeUnavailable, model.CodeUnknownOutcome:
		return err
	default:
		p.log.Error("the commit result of a group of events does not match its events", "error", err)
		return model.Errorf(model.CodeUnknownOutcome, "the outcome is not known").WithCause(err)
	}
}
