package publish

import (
	"cmp"
	"context"
	"slices"

	"example.com/belfry/dispatch/event"
	"example.com/belfry/fsm/model"
)

// maxJudgements is how often a request is proposed to a single event group. A second time
// is enough unless others use the same ids for the first time meanwhile. Each further
// group allows one more, for a fence that the request may meet.
const maxJudgements = 5

// judge has the event groups decide a request, and fills in its receipts.
//
// INV publish-request-atomic: all events of one account in a request are accepted or none,
// except for those of PublishInParts whose id belongs to another event. With one event group that holds
// for the whole request.
//
// INV publish-partial-is-unknown: once a part of a request may be stored, its only error is
// CodeUnknownOutcome.
func (p *Publisher) judge(ctx context.Context, q *matched) (err error) {
	rest := q.propose
	for n := 0; err == nil && rest != nil && len(rest.events) > 0; n++ {
		if n == maxJudgements+len(p.opts.Groups.Stores())-1 {
			err = &model.Error{Code: model.CodeLimit, Message: "concurrent requests use the same event ids; send them one at a time", RetryAfter: 1}
			break
		}
		rest, err = p.round(ctx, q, rest)
	}
	if err == nil {
		err = p.makeUp(ctx, q)
	}
	if err != nil && q.stored && model.CodeOf(err) != model.CodeUnknownOutcome {
		return partlyAccepted(err)
	}
	return err
}

func partlyAccepted(cause error) error {
	return model.Errorf(model.CodeUnknownOutcome, "some of the events may have been accepted; you can safely resend events that have your own eventId").WithCause(cause)
}

// round proposes events to the groups of their accounts, all at once, and returns those
// that have to be proposed again; nil: none.
func (p *Publisher) round(ctx context.Context, q *matched, whole *proposal) (rest *proposal, err error) {
	parts := []*proposal{whole}
	if p.opts.Groups.Store(0).Fenced() > 0 {
		if parts, err = p.route(ctx, q, whole); err != nil {
			return nil, err
		}
	}
	if q.propose.atomic && len(parts) > 1 {
		err = p.foreseeConflicts(ctx, q, whole)
	}
	if err := cmp.Or(err, q.conflict()); err != nil {
		return nil, err
	}
	if err := p.enqueue(parts); err != nil {
		return nil, err
	}
	for _, s := range parts {
		a := p.await(ctx, s)
		switch {
		case a.err != nil:
			q.stored = q.stored || model.CodeOf(a.err) == model.CodeUnknownOutcome
		case a.results[0].Moved, a.results[0].Conflict, a.results[0].Refused: // a group refuses all or none
			q.stored = q.stored || a.repeated && a.results[0].Moved
			if rest == nil {
				rest = whole.empty()
			}
			a.err = p.reconsider(ctx, q, s, a.results, rest)
		default:
			q.stored = q.stored || a.repeated
			q.complete(s, a.results)
		}
		if err == nil {
			err = a.err
		}
	}
	return rest, cmp.Or(err, q.conflict())
}

// route splits events by the event groups of their accounts. It answers those itself whose
// ids are known in a group that their account has left.
//
// INV publish-ids-across-groups: an event with an id given by the client is proposed to a group
// only if none of the account's earlier groups remembers that id.
func (p *Publisher) route(ctx context.Context, q *matched, whole *proposal) ([]*proposal, error) {
	const answered = -1
	now := p.opts.Now()
	homes := map[string]int{} // read once, or a fence could split the events of an account
	groups := make([]int, len(whole.events))
	for j := range whole.events {
		e := &whole.events[j].Event
		home, ok := homes[e.Account]
		if !ok {
			home = p.opts.Groups.Home(e.Account)
			homes[e.Account] = home
		}
		groups[j] = home
		if home == 0 || !e.GivenID {
			continue
		}
		if digest, deliveries, known := p.opts.Groups.RememberedBefore(home, e.Account, e.ID, now); known {
			same, err := p.sameEvent(ctx, e, digest)
			if err != nil {
				return nil, err
			}
			q.receipts[whole.at[j]] = event.Receipt{EventID: e.ID, Status: event.Duplicate, Deliveries: deliveries, Conflict: !same}
			groups[j] = answered
		}
	}
	if g := slices.Min(groups); g != answered && g == slices.Max(groups) {
		whole.eventGroup = g
		return []*proposal{whole}, nil
	}
	parts := make([]*proposal, model.MaxEventGroups)
	for j, g := range groups {
		if g == answered {
			continue
		}
		if parts[g] == nil {
			parts[g] = whole.empty()
			parts[g].eventGroup = g
		}
		parts[g].take(whole, j)
	}
	return slices.DeleteFunc(parts, func(s *proposal) bool { return s == nil }), nil
}
