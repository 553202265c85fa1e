package upkeep

import (
	"context"
	"slices"
	"strings"
	"time"

	"example.com/belfry/dispatch/event"
	"example.com/belfry/dispatch/index"
	"example.com/belfry/dispatch/outbox"
	"example.com/belfry/dispatch/report"
	"example.com/belfry/dispatch/webhook"
	"example.com/belfry/fsm/job"
	"example.com/belfry/fsm/model"
)

// publishToOwners publishes an event group's queued notices to the accounts that own the webhooks, and removes
// them from the queue.
func (p *Platform) publishToOwners(ctx context.Context, group int, now time.Time) error {
	var due bool
	p.opts.Outboxes.Outages(group, func(l *outbox.OutageLedger) { due = l.Accounts.Due(now) })
	if due {
		if err := p.propose(ctx, group, outbox.OutageChange{ToAccounts: true, Report: true}); err != nil {
			return err
		}
	}
	var owed []outbox.OutageNotice
	p.opts.Outboxes.Outages(group, func(l *outbox.OutageLedger) { owed = l.Accounts.Notices(0, outbox.MaxOutageStep) })
	for some := range slices.Chunk(owed, platformBatch) {
		if err := p.publishOwn(ctx, group, some); err != nil {
			return err
		}
		if err := p.propose(ctx, group, outbox.OutageChange{ToAccounts: true, Told: some[len(some)-1].Number}); err != nil {
			return err
		}
	}
	return nil
}

// publishOwn publishes notices to their accounts. It leaves out those that a deletion has made obsolete.
func (p *Platform) publishOwn(ctx context.Context, group int, owed []outbox.OutageNotice) error {
	lookUp, cancel := context.WithTimeout(ctx, job.Timeout)
	defer cancel()
	var notices []report.Notice
	var es []*event.Event
	for i := range owed {
		o := &owed[i]
		waiting := p.waitingNotice(group, accountsQueue, o)
		if _, _, err := p.about(&waiting); model.CodeOf(err) == model.CodeNotFound {
			continue
		}
		n := p.ownNotice(lookUp, o)
		e, err := eventOf(n, p.opts.Now())
		if err != nil {
			return err
		}
		notices, es = append(notices, n), append(es, e)
	}
	if len(es) == 0 {
		return nil
	}
	err := p.accept(ctx, es)
	if code := model.CodeOf(err); code != model.CodeLimit && code != model.CodeTooLarge && code != model.CodeConflict {
		return err
	}
	for _, n := range notices { // one account must not hold up the others
		p.opts.Notify(n)
	}
	return nil
}

// ownNotice builds a notice for the account that owns the webhook. A URL that was given with an event is read from
// the history, so it is empty after an erasure or the payload retention. The notice names that event, so that it
// is erased with it.
func (p *Platform) ownNotice(ctx context.Context, o *outbox.OutageNotice) report.Notice {
	same := outageNotice(o)
	n := same.Notice
	n.ID = n.Name + "-" + strings.TrimPrefix(same.id(), index.PlatformPrefix)
	n.Fields = map[string]any{"at": o.At.UTC(), "outcome": o.Outcome, "statusCode": o.StatusCode, "error": reasonOf(o)}
	if o.Recovered {
		n.Fields["outcome"], n.Fields["error"] = webhook.ClassOK, ""
	}
	if o.ProfileID != "" {
		n.Fields["profileId"] = o.ProfileID
		return n
	}
	n.Fields["url"] = ""
	rec, err := p.history(ctx, o.Account, o.Delivery.EventID)
	for _, d := range rec.Deliveries {
		if err == nil && !rec.Erased && d.DeliveryID == o.Delivery.DeliveryID {
			n.Fields["url"], n.Fields["deliveryId"] = model.MaskURL(d.URL), d.DeliveryID
			n.Fields["eventId"], n.Fields["acceptedAt"] = rec.ID, rec.AcceptedAt
		}
	}
	return n
}
