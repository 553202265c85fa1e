package publish

import (
	"context"
	"strconv"

	"example.com/belfry/dispatch/event"
	"example.com/belfry/dispatch/outbox"
	"example.com/belfry/fsm/model"
)

// conflict returns the refusal of a request that is accepted whole or not at all, if some of its
// receipts say Conflict.
func (q *matched) conflict() error {
	var fields []model.FieldError
	for i := range q.receipts {
		if q.propose.atomic && q.receipts[i].Conflict {
			fields = append(fields, model.FieldError{Field: "/" + strconv.Itoa(i) + "/eventId", Message: "belongs to another event"})
		}
	}
	if fields == nil {
		return nil
	}
	return &model.Error{Code: model.CodeConflict, Message: "an event has the id of another", Fields: fields}
}

// foreseeConflicts marks the events whose ids this node knows as those of other events. It is for a
// request to several groups, of which one would accept its part while another refuses.
func (p *Publisher) foreseeConflicts(ctx context.Context, q *matched, whole *proposal) error {
	now := p.opts.Now()
	for j := range whole.events {
		e := &whole.events[j].Event
		if !e.GivenID {
			continue
		}
		if digest, _, known := p.opts.Groups.RememberedBefore(model.MaxEventGroups, e.Account, e.ID, now); known {
			same, err := p.sameEvent(ctx, e, digest)
			if err != nil {
				return err
			}
			q.receipts[whole.at[j]].Conflict = !same
		}
	}
	return nil
}

// reconsider looks at the conflicts of a proposal that was refused, and adds what
// is to be proposed again to next.
//
// A group refuses a request whole if an id is known with another digest, and
// names the events. But digests may differ where events do not: release 0.1
// made them of the payload as it was spelled, and an outbox may still have those.
// So this node, whose outbox has the digest by now, looks whether it
// may be one of the same event and proposes the request again: with that digest,
// and without the events that are in conflict, unless those fail the request.
func (p *Publisher) reconsider(ctx context.Context, q *matched, s *proposal, results []outbox.Result, next *proposal) error {
	for j, r := range results {
		a := &s.events[j]
		if r.Conflict {
			digest, deliveries, known := p.opts.Groups.Store(s.eventGroup).Remembered(a.Event.Account, a.Event.ID)
			if known { // else it was forgotten meanwhile
				same, err := p.sameEvent(ctx, &a.Event, digest)
				if err != nil {
					return err
				}
				if !same {
					q.receipts[s.at[j]] = event.Receipt{EventID: a.Event.ID, Status: event.Duplicate, Deliveries: deliveries, Conflict: true}
					continue
				}
				a.Digest = [32]byte{}
				copy(a.Digest[:], digest[:])
			}
		}
		next.take(s, j)
	}
	return nil
}

// settleRepeats completes the receipts of the events that repeat the id of an earlier event in the same
// request. Each was compared with that earlier event. If the earlier event is itself in conflict, the
// repeat is compared with the stored event that has the id.
func (p *Publisher) settleRepeats(ctx context.Context, q *matched, es []*event.Event) error {
	for i, first := range q.repeats {
		q.receipts[i].Deliveries = q.receipts[first].Deliveries
		if !q.receipts[first].Conflict {
			continue
		}
		q.receipts[i].Conflict = true
		if digest, _, known := p.opts.Groups.RememberedBefore(model.MaxEventGroups, es[i].Account, es[i].ID, p.opts.Now()); known {
			same, err := p.sameEvent(ctx, es[i], digest)
			if err != nil {
				return err
			}
			q.receipts[i].Conflict = !same
		}
	}
	return nil
}

// Repeats reports whether this node remembers e, with its id and content, as accepted. Publish
// then answers it as a duplicate, unless the id expires in between.
func (p *Publisher) Repeats(e *event.Event) bool {
	digest, _, known := p.opts.Groups.RememberedBefore(model.MaxEventGroups, e.Account, e.ID, p.opts.Now())
	identity := event.Identity(e)
	return known && digest == [16]byte(identity[:16])
}

// sameEvent reports whether a remembered digest is one of e. The digest of an
// event as it was spelled may come from another spelling, or another time: then
// only that event itself can tell, while it is known.
func (p *Publisher) sameEvent(ctx context.Context, e *event.Event, digest [16]byte) (bool, error) {
	identity, spelled := event.Identity(e), event.Digest(e)
	switch digest {
	case [16]byte(identity[:16]), [16]byte(spelled[:16]):
		return true, nil
	}
	if event.IsIdentity(digest) {
		return false, nil
	}
	return p.sameAsFirst(ctx, e, digest)
}
