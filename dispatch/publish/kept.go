package publish

import (
	"cmp"
	"context"
	"slices"

	"example.com/belfry/dispatch/event"
	"example.com/belfry/dispatch/expr"
	"example.com/belfry/dispatch/index"
	"example.com/belfry/dispatch/outbox"
	"example.com/belfry/fsm/model"
)

// address gives an event the targets that it matched.
//
// INV publish-failed-filter-sends-nothing: the delivery of a failed filter is a dead letter from the start.
func address(a *outbox.AcceptedEvent, table *index.Table, found []index.Target) {
	a.Targets = make([]outbox.Target, 0, len(found))
	for _, t := range found {
		switch {
		case t.Undecided != nil:
			a.Undecided = append(a.Undecided, outbox.Undecided{Target: len(a.Targets), Error: event.FilterFailed + expr.Unquoted(t.Undecided)})
		case table.Keeps(a.Event.Account, t.ProfileID):
			a.Kept = append(a.Kept, len(a.Targets))
		}
		to := outbox.Target{ProfileID: t.ProfileID, SubscriptionIDs: t.SubscriptionIDs, Groups: t.Groups}
		a.Targets = append(a.Targets, newTarget(&a.Event, to))
	}
}

// makeUp delivers repeated events to the profiles for which they were kept, and which take events again.
//
// INV publish-repeat-makes-up: an event that is posted again reaches, once, every profile that it
// missed because belfry had disabled it, and no other a second time.
func (p *Publisher) makeUp(ctx context.Context, q *matched) error {
	var parts []*proposal
	for j := range q.propose.events {
		e, at := &q.propose.events[j], q.propose.at[j]
		if r := q.receipts[at]; r.Status != event.Duplicate || r.Conflict {
			continue
		}
		owed, group := outbox.AcceptedEvent{Event: e.Event}, 0
		for i, t := range e.Targets {
			if !e.Queues(i) {
				continue
			}
			if g, ok := p.opts.Groups.Owes(e.Event.Account, e.Event.ID, t); ok {
				owed.Targets, group = append(owed.Targets, t), g
			}
		}
		if len(owed.Targets) == 0 || !p.resume(&owed) {
			continue
		}
		i := slices.IndexFunc(parts, func(s *proposal) bool { return s.eventGroup == group })
		if i < 0 {
			i, parts = len(parts), append(parts, &proposal{eventGroup: group, configIndex: q.propose.configIndex})
		}
		parts[i].events, parts[i].at = append(parts[i].events, owed), append(parts[i].at, at)
	}
	for _, s := range parts {
		if err := p.proposeMakeUp(ctx, q, s); err != nil {
			return partlyAccepted(err)
		}
	}
	return nil
}

// resume gives the missed deliveries of a reposted event the ids and the time of the dead letters that
// were kept for them, so that the history shows the same deliveries as after a replay. It returns false if
// the event was erased, and nothing is to be delivered.
func (p *Publisher) resume(owed *outbox.AcceptedEvent) bool {
	e, ids := &owed.Event, map[string]string{}      // by profile
	held, _ := p.opts.Groups.Event(e.Account, e.ID) // unreadable is as good as removed
	for i := range held {
		if d := &held[i]; d.Failure.Outcome == outbox.OutcomeDisabled {
			if hidden, _ := p.opts.Groups.Hidden(&d.Event, d.AcceptedAt); hidden { // in doubt, the dispatcher holds it back
				return false
			}
			ids[d.Target.ProfileID], owed.FirstAt = d.ID, d.AcceptedAt
		}
	}
	for i := range owed.Targets {
		t := &owed.Targets[i]
		t.DeliveryID = cmp.Or(ids[t.ProfileID], t.DeliveryID)
	}
	return true
}

func (p *Publisher) proposeMakeUp(ctx context.Context, q *matched, s *proposal) error {
	ctx, cancel := context.WithTimeout(ctx, proposeTimeout)
	defer cancel()
	c := &outbox.Accept{At: p.opts.Now(), NodeID: p.opts.NodeID, ConfigIndex: s.configIndex, Events: s.events, MakeUp: true}
	for i := range c.Events {
		c.Events[i].ForgetAt = c.At.Add(p.opts.IdempotencyWindow)
	}
	resp, _, err := p.decide(ctx, p.opts.Groups.Proposer(s.eventGroup), c, outbox.Encode)
	if err != nil {
		return err
	}
	results, err := outbox.DecodeResults(resp)
	if err != nil || len(results) != len(s.events) {
		return model.Errorf(model.CodeUnknownOutcome, "the commit result does not match the events").WithCause(err)
	}
	for j, r := range results {
		if r.Status == event.Accepted {
			q.receipts[s.at[j]].Status, q.receipts[s.at[j]].Deliveries = r.Status, r.Deliveries
			q.deliveries += r.Deliveries
		}
	}
	return nil
}
