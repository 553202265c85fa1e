package dispatch

import (
	"context"
	"maps"
	"time"

	"example.com/belfry/dispatch/event"
	"example.com/belfry/dispatch/expr"
	"example.com/belfry/dispatch/index"
	"example.com/belfry/dispatch/outbox"
	"example.com/belfry/dispatch/webhook"
	"example.com/belfry/fsm/model"
	"example.com/belfry/fsm/model/scheme"
)

// maxPageTime ends a page that is slow to fill: its transform is costly, or it has to pass
// over many deliveries. Such a page can be empty and still have a new cursor.
const maxPageTime = time.Second

// paging is a page that is being filled.
//
// INV dispatch-cursor-covers-returned: a cursor moves only over deliveries that are in its
// page, obsolete for good, or no longer pending.
type paging struct {
	*Puller
	poll    event.Poll
	began   time.Time
	account string
	of      *model.Profile
	index   uint64 // of the config; the profile is at least as new

	events []event.Polled
	size   int // of their payloads
	cursor outbox.Cursor
}

// page reads what is pending now.
func (p *Puller) page(ctx context.Context, account, profileID string, q event.Poll) (_ event.PollPage, err error) {
	pg := paging{Puller: p, poll: q, began: time.Now(), account: account, index: p.d.opts.Subscriptions.ConfigIndex(), events: []event.Polled{}}
	if pg.of, err = p.profile(account, profileID); err != nil {
		return event.PollPage{}, err
	}
	p.o.OnPoll(pg.of)
	if pg.of.Disabled {
		return event.PollPage{}, model.Errorf(model.CodeConflict, "the profile %q is disabled: enable it to poll its pending events", profileID)
	}
	if p.d.accountDisabled(account) {
		return event.PollPage{}, errAccountDisabled(account, "poll its pending events")
	}
	if pg.cursor, err = parseCursor(pg.of, "after", q.After); err != nil {
		return event.PollPage{}, err
	}
	for more := !pg.of.Paused; more; { // to its receiver a paused profile is one without events
		if more, err = pg.read(ctx); err != nil {
			return event.PollPage{}, err
		}
	}
	return event.PollPage{Events: pg.events, Cursor: formatCursor(pg.of, &pg.cursor)}, nil
}

func (pg *paging) full() bool {
	return len(pg.events) >= pg.poll.Limit || pg.size >= event.MaxPollBytes || time.Since(pg.began) >= maxPageTime
}

// read adds the next deliveries, and reports whether there may be more. Those for which the
// transform fails, or which no subscription wants, are dead letters when it returns: a cursor
// cannot leave them out, and they must not hold up the others.
func (pg *paging) read(ctx context.Context) (more bool, _ error) {
	qs, err := pg.d.opts.Groups.Peek(profileLane(pg.account, pg.of.ID), &pg.cursor, pg.poll.Limit-len(pg.events), event.MaxPollBytes-pg.size)
	if len(qs) == 0 {
		return false, err
	}
	dest, err := pg.d.opts.Resolver.Resolve(pg.account, pg.of.ID)
	if err != nil {
		return false, err
	}
	work := pg.d.opts.Processors.Begin(ctx, pg.account, expr.ForPoll)
	defer work.End() //nolint:errcheck // in case of a panic
	failed, unwanted := map[string]string{}, map[string]string{}
	for i := range qs {
		o := &qs[i].Delivery
		if more = o.ConfigIndex <= pg.index; !more { // it may be for a later profile or subscription
			break
		}
		hidden, unsure := pg.d.opts.Groups.Hidden(&o.Event, o.AcceptedAt)
		if unsure != nil {
			return false, unsure
		}
		if !hidden && meant(pg.of.CreatedIndex, o) {
			why, err := pg.add(work, o, dest)
			if more = work.Err() == nil; !more { // it stays for the next poll
				break
			}
			if err != nil {
				failed[o.ID] = err.Error()
			} else if why != "" {
				unwanted[o.ID] = why
			}
		}
		pg.cursor[o.Group] = qs[i].Position
		if more = !pg.full(); !more {
			break
		}
	}
	refused := work.End()
	if len(pg.events) == 0 {
		err = refused
	}
	if len(failed)+len(unwanted) > 0 {
		_, err = pg.conclude(ctx, conclusion{Account: pg.account, ProfileID: pg.of.ID, Failed: failed, Unwanted: unwanted})
	}
	return more, err
}

// add appends a delivery, or returns why it is unwanted. The error is that of the transform or the form.
func (pg *paging) add(work *expr.Work, o *outbox.Delivery, dest *webhook.Destination) (unwanted string, err error) {
	if pg.d.lapsed(o) {
		if why := pg.d.unwanted(o, &index.Filters{Work: work}); why != "" || work.Err() != nil {
			return why, nil //nolint:nilerr // the caller looks at work itself
		}
	}
	in := work.Input(&o.Event)
	if o.Event.Payload, err = dest.Transform.Run(in); err != nil {
		return "", err
	}
	e := event.Polled{DeliveryID: o.ID, SubscriptionIDs: o.Target.SubscriptionIDs, AcceptedAt: o.AcceptedAt, Event: o.Event}
	if pg.poll.Signed {
		if e.Request, err = signedRequest(o, dest.Transform.RevisionID(markedID(o.ID, &o.Event, dest), in.Revision()), dest, pg.d.opts.Now()); err != nil {
			return "", err
		}
		pg.size += len(e.Request.Body)
	}
	pg.events, pg.size = append(pg.events, e), pg.size+len(e.Payload)
	return "", nil
}

// signedRequest is the request that would carry a delivery alone. It has neither the headers
// nor the credentials of the profile: who may poll need not be allowed to see them.
func signedRequest(o *outbox.Delivery, webhookID string, dest *webhook.Destination, now time.Time) (*event.SignedRequest, error) {
	q := request{deliveries: []outbox.Delivery{*o}, webhookID: webhookID}
	if err := q.unwrap(dest); err != nil {
		return nil, err
	}
	body, contentType := q.render(dest.ContentType)
	headers := prefixed(q.headers(map[string]string{}), dest)
	headers["Content-Type"] = contentType
	maps.Copy(headers, dest.Signing.MessageHeaders(scheme.Message{ID: q.webhookID, Event: o.Event.Name, Body: body}, now))
	return &event.SignedRequest{Headers: headers, Body: string(body)}, nil
}
