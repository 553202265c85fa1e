package query

import (
	"cmp"
	"context"
	"math"
	"slices"
	"strings"
	"time"

	"example.com/belfry/dispatch/event"
	"example.com/belfry/dispatch/expr"
	"example.com/belfry/dispatch/index"
	"example.com/belfry/dispatch/outbox"
	"example.com/belfry/dispatch/partition"
	"example.com/belfry/fsm/job"
	"example.com/belfry/fsm/model"
)

const (
	// The history knows an outcome a moment before the outbox does. A resend looks
	// settleLooks times, settlePause apart, for the two to agree.
	settleLooks = 40
	settlePause = 50 * time.Millisecond
)

// Resend sends a waiting delivery now, and a delivered or dead one again. It returns when
// that is on the disks of a quorum. eventID may be empty; it saves a search.
func (s *Service) Resend(ctx context.Context, account, deliveryID, eventID string) (event.Resent, error) {
	q := s.inquiry()
	q.internal = true
	for look := 1; ; look++ {
		erasures := s.o.Outbox.ErasuresOf(account)
		rec, d, err := q.findDelivery(ctx, account, deliveryID, eventID)
		if err != nil {
			return event.Resent{}, err
		}
		eventID = rec.ID
		was, done, err := s.resend(ctx, &rec, d, erasures, look < settleLooks/2)
		if done || err != nil {
			return event.Resent{DeliveryID: deliveryID, EventID: eventID, PreviousStatus: was}, err
		}
		if look == settleLooks || !job.Sleep(ctx, settlePause) {
			return event.Resent{}, model.Errorf(model.CodeUnavailable, "the last attempt of the delivery is still being recorded: try again")
		}
	}
}

// resend sends one delivery again, and returns the status that the delivery had, which may be newer than that of
// d. done is false if the outbox and d disagree about the delivery's state. With patient, done is also false if
// the outbox only lacks the last attempt, which for a split batch it always will.
func (s *Service) resend(ctx context.Context, rec *event.Record, d *event.Delivery, erasures outbox.Erasures, patient bool) (was event.Status, done bool, err error) {
	held, ok, err := s.o.Outbox.Delivery(rec.Account, d.DeliveryID)
	switch {
	case err != nil:
		return "", false, err
	case !ok && !d.Status.Final() && patient:
		return "", false, nil
	case !ok:
		done, err = s.resendCopy(ctx, rec, d, erasures)
		return d.Status, done, err
	case (!d.Held || held.Attempt < attemptsOf(d)) && patient:
		return "", false, nil
	}
	if why := s.o.Deliveries.Orphaned(&held); why != "" {
		return "", false, cannotResend(why)
	}
	if held.Status == event.StatusDead {
		if err := refuseWithheld(s.Withheld(ctx, &held)); err != nil {
			return "", false, err
		}
		if err := s.revive(ctx, held.Group, rec.Account, held.ID); err != nil {
			return "", false, unless(err, model.CodeNotFound)
		}
		return held.Status, true, nil
	}
	order, err := s.orderOf(rec.Account, d.ProfileID)
	if err != nil {
		return "", false, err
	}
	n, err := s.o.Outbox.Hasten(ctx, s.o.Now, outbox.Hasten{Lane: heldLane(&held), IDs: []string{held.ID}, Order: order, Urge: outbox.UrgeProbe})
	// If it is no longer pending, it was sent while this was asked for.
	return held.Status, n > 0 || !held.NextAt.After(s.o.Now()), err
}

// resendCopy resends a delivery that only the history has. erasures are from before that was read.
func (s *Service) resendCopy(ctx context.Context, rec *event.Record, d *event.Delivery, erasures outbox.Erasures) (done bool, err error) {
	home := s.o.Outbox.Home(rec.Account)
	if _, err := s.o.Outbox.Levels.Raise(ctx, home); err != nil {
		return false, err
	}
	e := s.resentEvent(rec)
	if err := s.addCopy(&e, rec, d); err != nil {
		return false, err
	}
	if err := refuseWithheld(s.withheld(ctx, rec, d)); err != nil {
		return false, err
	}
	if err := s.o.Room(rec.Account); err != nil {
		return false, err
	}
	if s.o.Outbox.ErasuresOf(rec.Account) != erasures { // even a command that is refused puts the payload into the log
		return false, nil
	}
	answer, err := s.propose(ctx, home, &outbox.Resend{At: s.o.Now(), Account: rec.Account, Events: []outbox.ResentEvent{e}, Erasures: erasures[home]})
	if err != nil {
		return false, err
	}
	vs, err := outbox.DecodeVerdicts(answer)
	if done = slices.Contains(vs, outbox.Settled); done {
		s.wake(ctx, laneOf(rec.Account, &e.Copies[0].Target), d.DeliveryID)
	}
	return done, err
}

func (s *Service) resentEvent(rec *event.Record) outbox.ResentEvent {
	e := rec.Event
	e.ConfigIndex = 0 // each of its deliveries has its own on record
	return outbox.ResentEvent{Event: e, AcceptedAt: rec.AcceptedAt, ConfigIndex: s.o.Index.ConfigIndex()}
}

// addCopy adds a delivery of the history to its event. CodeConflict: it cannot be resent.
func (s *Service) addCopy(e *outbox.ResentEvent, rec *event.Record, d *event.Delivery) error {
	if rec.Erased {
		return cannotResend("its payload was erased, on request or by the account's payload retention")
	}
	t, err := s.targetOf(rec, d)
	switch {
	case err != nil:
		return err
	case !hasPayloadOf(rec, d):
		return cannotResend("its event id was reused, and the history has the payload of the other event")
	case len(rec.Payload) == 0, len(t.SubscriptionIDs) == 0 && len(d.SubscriptionIDs) > 0:
		return cannotResend("its payload is no longer kept")
	case attemptsOf(d) > outbox.MaxReplayAttempt:
		return cannotResend("it has reached the limit of attempts")
	}
	n := len(d.Attempts)
	e.Copies = append(e.Copies, outbox.Copy{Target: t, Attempts: attemptsOf(d), Alone: n > 0 && strings.HasPrefix(d.Attempts[n-1].WebhookID, d.DeliveryID)})
	return nil
}

// targetOf returns the target to which a delivery from the history would be resent. It returns CodeConflict if the
// profile was deleted, or has no subscription for the event.
//
// INV query-resend-same-profile: nothing is resent to a profile that was created after the event was matched,
// although it has the same id.
func (s *Service) targetOf(rec *event.Record, d *event.Delivery) (t outbox.Target, err error) {
	t = outbox.Target{DeliveryID: d.DeliveryID, ProfileID: d.ProfileID, SubscriptionIDs: d.SubscriptionIDs, Groups: d.Groups}
	if w := rec.Webhook; d.ProfileID == "" && w != nil {
		t.URL, t.ContentType = w.URL, w.ContentType
	}
	t.Partition = partition.Of(rec.Account, t.Destination())
	switch why := s.o.Deliveries.Orphaned(&outbox.Delivery{Event: rec.Event, Target: t, ConfigIndex: s.o.Index.ConfigIndex()}); {
	case why != "":
		return t, cannotResend(why)
	case d.Status == event.StatusDropped && !d.OutcomeUnknown:
		return t, cannotResend("it was dropped, because its endpoint or subscriptions were deleted")
	}
	if d.ProfileID != "" {
		p, err := s.o.Profile(rec.Account, d.ProfileID)
		if err != nil {
			return t, err
		}
		if namesake(&p.Meta, rec, d) {
			return t, cannotResend("its endpoint was deleted; the current endpoint with this id was created after the event was accepted")
		}
	}
	if len(t.SubscriptionIDs) > 0 {
		t.SubscriptionIDs, err = s.subscriptionsFor(rec, d)
	}
	return t, err
}

// subscriptionsFor returns the subscriptions that a resent delivery names. It gets the current config index, so it
// must not name a later subscription with an old id, unless that matches the event. CodeConflict: its own
// subscriptions were deleted, and none of its profile matches.
func (s *Service) subscriptionsFor(rec *event.Record, d *event.Delivery) (ids []string, _ error) {
	subs, err := s.existingSubscriptions(rec, d, d.SubscriptionIDs)
	for i := range subs {
		ids = append(ids, subs[i].ID)
	}
	table := s.o.Index.Snapshot()
	if len(ids) > 0 || err != nil || lacksPayload(rec) && table.Wants(d.ProfileID, &rec.Event, nil) { // it is only counted
		return ids, err
	}
	filters := index.Filters{Work: s.o.Processors.Begin(context.Background(), rec.Account, expr.ForPeople)}
	matching := table.Matching(d.ProfileID, &rec.Event, &filters)
	if err := filters.Work.End(); err != nil || len(matching) == 0 {
		return nil, cmp.Or(err, cannotResend(event.ReasonUnsubscribed))
	}
	// A recovery takes the subscriptions of a delivery for winners, so it keeps the deleted ones if it can.
	reused := func(id string) bool { return table.AliveAt(rec.Account, rec.Channel, []string{id}, math.MaxUint64) }
	if ids = slices.DeleteFunc(slices.Clone(d.SubscriptionIDs), reused); len(ids) == 0 {
		return matching, nil
	}
	return ids, nil
}

// existingSubscriptions reads the subscriptions with the given ids of a delivery. It leaves out any that was
// deleted, or recreated with the same id.
func (s *Service) existingSubscriptions(rec *event.Record, d *event.Delivery, ids []string) (subs []model.Subscription, _ error) {
	for _, id := range ids {
		switch sub, err := s.o.Subscription(model.AccountOf(rec.Account), rec.Channel, id); {
		case model.CodeOf(err) == model.CodeNotFound, err == nil && namesake(&sub.Meta, rec, d):
		case err != nil:
			return nil, err
		default:
			subs = append(subs, sub)
		}
	}
	return subs, nil
}

func cannotResend(why string) error {
	if why == event.ReasonUnsubscribed {
		return model.Errorf(model.CodeConflict, "the delivery cannot be resent: %s. Subscribe the endpoint to the event first", why)
	}
	return model.Errorf(model.CodeConflict, "the delivery cannot be resent: %s. Post the event again with a new id instead", why)
}

// wake ends a pause of the lane into which a delivery was put back. If that fails, the
// delivery is pending all the same and goes when the pause is over.
func (s *Service) wake(ctx context.Context, lane outbox.LaneKey, deliveryID string) {
	_, _ = s.o.Outbox.Hasten(ctx, s.o.Now, outbox.Hasten{Lane: lane, IDs: []string{deliveryID}, Urge: outbox.UrgeWake})
}

// orderOf returns the order of a profile's lane, or why nothing can be sent there now.
func (s *Service) orderOf(account, profileID string) (outbox.Order, error) {
	if s.account(account).disabled {
		return 0, model.Errorf(model.CodeConflict, "the account %q is disabled: enable it first", model.AccountOf(account))
	}
	if profileID == "" {
		return outbox.OrderNone, nil
	}
	switch p, err := s.o.Profile(account, profileID); {
	case err != nil:
		return 0, err
	case p.Disabled:
		return 0, model.Errorf(model.CodeConflict, "the profile %q is disabled: enable it first", profileID)
	case p.Paused:
		return 0, model.Errorf(model.CodeConflict, "the profile %q is paused: resume it first", profileID)
	case p.Pulls():
		return 0, model.Errorf(model.CodeConflict, "the profile %q uses polling: its pending events are returned by the next poll", profileID)
	case p.Ordering == model.OrderingKey:
		return outbox.OrderKey, nil
	case p.Ordering == model.OrderingStrict:
		return outbox.OrderStrict, nil
	}
	return outbox.OrderNone, nil
}

func laneOf(account string, t *outbox.Target) outbox.LaneKey {
	return outbox.LaneKey{Partition: t.Partition, Account: account, Destination: t.Destination()}
}

func heldLane(d *outbox.Delivery) outbox.LaneKey {
	return outbox.LaneKey{Partition: d.Partition, Account: d.Event.Account, Destination: d.Destination}
}

func profileLane(account, profileID string) outbox.LaneKey {
	t := outbox.Target{ProfileID: profileID}
	t.Partition = partition.Of(account, t.Destination())
	return laneOf(account, &t)
}

// attemptsOf is the number of the last attempt that the history has.
func attemptsOf(d *event.Delivery) (n int) {
	for i := range d.Attempts {
		n = max(n, d.Attempts[i].Attempt)
	}
	return n
}

// unless returns err unless it has the code.
func unless(err error, code model.Code) error {
	if model.CodeOf(err) == code {
		return nil
	}
	return err
}
