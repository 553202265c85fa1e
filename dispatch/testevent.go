package dispatch

import (
	"context"

	"github.com/google/uuid"

	"example.com/belfry/dispatch/event"
	"example.com/belfry/dispatch/event/sample"
	"example.com/belfry/dispatch/expr"
	"example.com/belfry/dispatch/outbox"
	"example.com/belfry/fsm/model"
)

// headerTest marks a request with a sample event.
const headerTest = "Belfry-Test"

// Test sends a sample event of the channel to a profile: once and at once, from
// this node, regardless of the profile's window, rate limit and breaker, and
// without a record in the history. CodeNotFound: there is no such profile.
func (d *Dispatcher) Test(ctx context.Context, account, profileID, channel, name string) (event.TestReport, error) {
	dest, err := d.opts.Resolver.Resolve(account, profileID)
	if err != nil && model.CodeOf(err) == model.CodeNotFound {
		return event.TestReport{}, model.Errorf(model.CodeNotFound, "there is no profile %q", profileID)
	}
	if d.accountDisabled(account) {
		return event.TestReport{}, errAccountDisabled(account, "send a test event")
	}
	if dest != nil && dest.Pulled {
		return event.TestReport{}, model.Errorf(model.CodeConflict, "the profile %q uses polling, so there is no webhook to test: post an event and poll it", profileID)
	}
	id := "test-" + uuid.Must(uuid.NewV7()).String() // fails only without randomness, which never happens
	now := d.opts.Now().UTC()
	catalogue := d.opts.Catalogue()
	o := outbox.Delivery{
		ID: id, AcceptedAt: now, Target: outbox.Target{DeliveryID: id, ProfileID: profileID},
		Event: event.Event{
			Account: account, ID: id, Channel: channel, Name: name, OccurredAt: now, ReceivedAt: now,
			Payload: sample.Of(catalogue, channel, name), Counted: true,
		},
	}
	if channel == event.ChannelOperator {
		if payload := d.opts.NoticeSample(account, profileID, name); payload != nil {
			o.Event.Payload = payload
		}
	}
	o.Event.Declare(catalogue)
	q := &request{deliveries: []outbox.Delivery{o}, webhookID: id, buffer: new(requestBuffer)}
	report := event.TestReport{Payload: o.Event.Payload}
	if dest != nil {
		report.URL = dest.URL
	}
	if reshapes(dest) {
		if err := q.shape(d.opts.Processors.Begin(ctx, account, expr.ForPeople), dest); err != nil {
			return event.TestReport{}, err
		}
		id = q.out.id
		if q.out.failure == nil { // else the attempt says why
			report.Payload = q.out.request.deliveries[0].Event.Payload
		}
	}
	res := d.try(ctx, dest, err, q, map[string]string{headerTest: "true"})
	report.Attempt, report.Body = d.view(res, 1, id), string(q.rendered)
	return report, nil
}
