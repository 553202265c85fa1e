package query

import (
	"context"
	"crypto/sha256"
	"encoding/binary"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/google/uuid"

	"example.com/belfry/dispatch/event"
	"example.com/belfry/dispatch/expr"
	"example.com/belfry/dispatch/index"
	"example.com/belfry/dispatch/internal/timeline"
	"example.com/belfry/dispatch/outbox"
	"example.com/belfry/dispatch/partition"
	"example.com/belfry/fsm/model"
	"example.com/belfry/fsm/model/routing"
)

// catchUpVersion is the UUID version of the ids that a catch-up gives its deliveries.
const catchUpVersion = 8

// catchUp decides which events the subscriptions of a profile have missed, and creates deliveries for these
// events. A catch-up job has one subscription, and a recovery has all subscriptions of the profile.
type catchUp struct {
	account        string // its EventName
	subs           []subscriber
	profile        model.Profile
	table          *index.Table
	selected       event.Keys // of the events that subs may match
	accountChanged model.Moment
	// founded is when the account was created, if its events may share their name with those of a
	// deleted one, as under release 0.1.
	founded     time.Time
	window      time.Time // the outbox remembers the ids of catch-up deliveries made since this time
	alreadySent int       // number of matching events that already have a delivery to the profile
}

// subscriber is a subscription whose missed events a job sends.
type subscriber struct {
	model.Subscription

	competes bool // it is in a routing group, where only one subscription wins an event
	// matchingSince is the last change of the subscription. receivingSince is the last change of the subscription, its
	// profile or its account, after which the profile has certainly received the matching events. Both are zero if
	// another subscription of a group may have won the events.
	matchingSince, receivingSince model.Moment
}

// newCatchUp reads the current subscriptions of a job. It returns CodeNotFound if the job's subscription or
// profile does not exist.
func (s *Service) newCatchUp(job *event.ReplayJob) (c *catchUp, err error) {
	o := &s.o
	c = &catchUp{account: job.Account, window: o.Now().Add(-o.IdempotencyWindow)}
	id, subs := model.AccountOf(job.Account), make([]model.Subscription, 1)
	if job.Filter.Recover {
		c.profile, subs, err = s.subscriptionsOf(job)
	} else if subs[0], err = o.Subscription(id, job.Filter.Channel, job.Filter.SubscriptionID); err == nil {
		c.profile, err = o.Profile(job.Account, subs[0].ProfileID)
	}
	if err != nil {
		return nil, err
	}
	a, err := o.Account(id)
	if err != nil {
		return nil, err
	}
	if a.Generation == 0 && o.HadNamesake(id) { // else an older event is its own, from a slow clock
		c.founded = a.CreatedAt
	}
	for i := range subs {
		sub := subscriber{Subscription: subs[i]}
		_, sub.competes = routing.Group(&sub.Subscription, a.Routing)
		if sub.GroupID == "" && a.Routing != model.RoutingBest {
			sub.matchingSince, sub.receivingSince = lastChange(&sub.Meta), lastChange(&sub.Meta, &c.profile.Meta, &a.Meta)
		}
		c.subs = append(c.subs, sub)
	}
	c.table, c.selected, c.accountChanged = o.Index.Snapshot(), timeline.SelectedBy(subs), lastChange(&a.Meta)
	return c, nil
}

// pin stores the profile and the current config index of the subscriptions in a job that is about to start, so
// that whyStop notices later changes. It accepts a disabled profile for a recovery, which can be counted before
// the profile is enabled.
func (c *catchUp) pin(job *event.ReplayJob) error {
	if job.Filter.Recover {
		job.ConfigIndex = c.profile.CreatedIndex
	} else if c.profile.Disabled {
		return model.Errorf(model.CodeConflict, "the profile %q is disabled: enable it first", c.profile.ID)
	}
	job.Filter.ProfileID = c.profile.ID
	for i := range c.subs {
		job.ConfigIndex = max(job.ConfigIndex, c.subs[i].UpdatedIndex)
	}
	return nil
}

// whyStop returns the reason why a catch-up or a recovery must end. It returns "" if the job can continue or is of
// another kind.
//
// INV query-catch-up-as-confirmed: a catch-up sends only for the subscription as it was at the start.
func (s *Service) whyStop(job *event.ReplayJob) (string, error) {
	if job.Filter.Recover {
		return s.whyStopRecovery(job)
	}
	if !job.Filter.CatchesUp() {
		return "", nil
	}
	switch sub, err := s.o.Subscription(model.AccountOf(job.Account), job.Filter.Channel, job.Filter.SubscriptionID); {
	case model.CodeOf(err) == model.CodeNotFound, err == nil && sub.CreatedIndex > job.ConfigIndex:
		return "the subscription was deleted", nil
	case err != nil:
		return "", err
	case sub.UpdatedIndex != job.ConfigIndex:
		return "the subscription was changed: start another catch-up to send the remaining events", nil
	}
	return "", nil
}

// missed returns a listed event with the delivery that the profile lacks, or an event without deliveries if none
// is needed. listed has the AcceptedAt of its position in the list, and may lack its payload. An erased event is
// counted in skipped.
func (c *catchUp) missed(ctx context.Context, w *walk, listed *event.Record, skipped *event.Skipped) (e outbox.ResentEvent, err error) {
	rec := *listed
	if !c.takes(&rec) {
		return e, nil
	}
	subs, undecided, err := c.matching(ctx, w, &rec)
	if err != nil {
		return e, err
	}
	if len(subs) == 0 {
		if undecided && !slices.ContainsFunc(rec.Deliveries, func(d event.Delivery) bool { return d.ProfileID == c.profile.ID && !d.Undecided() }) {
			skipped.Filtered++
		}
		return e, nil
	}
	return c.newDelivery(ctx, w, &rec, subs, skipped)
}

// newDelivery returns rec with a new delivery for subs, the subscriptions that match it. The result has no
// delivery if the profile already has one, or if the event is erased, which is counted in skipped.
func (c *catchUp) newDelivery(ctx context.Context, w *walk, rec *event.Record, subs []*subscriber, skipped *event.Skipped) (e outbox.ResentEvent, err error) {
	t := outbox.Target{ProfileID: c.profile.ID}
	t.Partition = partition.Of(c.account, t.Destination())
	if t.DeliveryID, err = c.nextID(&w.s.o, rec); err != nil {
		return e, err
	}
	given := func(s *subscriber) bool { return c.wasSent(ctx, &w.s.o, s, rec) }
	switch unsure := w.inGap(rec, c.hiddenBy); {
	case t.DeliveryID == "", unsure && !rec.Erased && slices.ContainsFunc(subs, given):
		c.alreadySent++
		return e, nil
	case rec.Erased:
		w.skip(rec, skipped)
		return e, nil
	case unsure:
		w.mayRepeat = true
	}
	e = outbox.ResentEvent{Event: rec.Event, AcceptedAt: rec.AcceptedAt}
	for _, s := range subs {
		t.SubscriptionIDs, e.ConfigIndex = append(t.SubscriptionIDs, s.ID), max(e.ConfigIndex, s.UpdatedIndex)
		if s.competes {
			t.Groups = append(t.Groups, s.GroupID)
		}
	}
	slices.Sort(t.SubscriptionIDs)
	if len(rec.Deliveries) == 0 { // no outbox has seen it
		e.Event.Counted = !rec.Declared && event.HasCounts(rec.Channel, rec.Name)
	}
	e.Event.ConfigIndex = e.ConfigIndex
	e.Copies = []outbox.Copy{{Target: t}}
	return e, nil
}

// lacksPayload reports whether an event was read without its payload.
func lacksPayload(rec *event.Record) bool {
	return len(rec.Payload) == 0 || string(rec.Payload) == "null"
}

// takes reports whether an event can be routed to the account's subscriptions: it exists, is not suppressed, has
// no URL of its own, and does not belong to a deleted account with the same id.
func (c *catchUp) takes(rec *event.Record) bool {
	// An erased event has lost its URL, which its delivery tells of.
	ownURL := rec.Webhook != nil && rec.Webhook.URL != "" || rec.Erased && len(rec.Deliveries) == 1 && rec.Deliveries[0].ProfileID == ""
	return rec.Channel != "" && !rec.Suppressed() && !ownURL && !rec.AcceptedAt.Before(c.founded)
}

// subscribers returns the job's subscriptions that are in the channel of an event and still exist. It keeps
// notices to the platform apart from an account's own (INV index-platform-apart), because the index is not asked
// about every event.
func (c *catchUp) subscribers(o *Options, rec *event.Record) (subs []*subscriber) {
	forPlatform := rec.Channel == event.ChannelOperator && strings.HasPrefix(rec.ID, index.PlatformPrefix)
	for i := range c.subs {
		if s := &c.subs[i]; s.Channel == rec.Channel && s.AllAccounts == forPlatform && o.Index.AliveAt(c.account, s.Channel, []string{s.ID}, s.UpdatedIndex) {
			subs = append(subs, s)
		}
	}
	return subs
}

// matching returns the job's subscriptions that match an event. It loads the payload into rec if a filter needs
// it. An erased event has only its type left, so it counts as a match unless the configuration proves that the
// subscription did not match it. undecided reports whether the filter of one of the subscriptions has failed.
func (c *catchUp) matching(ctx context.Context, w *walk, rec *event.Record) (subs []*subscriber, undecided bool, err error) {
	all := c.subscribers(&w.s.o, rec)
	if w.job.Filter.Recover {
		others, err := c.otherDeliveries(w, rec, all)
		if err != nil {
			return nil, false, err
		}
		all = slices.DeleteFunc(all, func(s *subscriber) bool { return c.wentElsewhere(s, rec, others) })
	}
	reads := func(s *subscriber) bool { return c.table.ReadsPayload(s.ID, &rec.Event) }
	if lacksPayload(rec) && !rec.Erased && slices.ContainsFunc(all, reads) {
		if *rec, err = w.event(ctx, refOf(rec)); err != nil || !c.takes(rec) {
			return nil, false, err
		}
	}
	if rec.Erased {
		others, err := c.otherDeliveries(w, rec, all)
		if err != nil {
			return nil, false, err
		}
		return slices.DeleteFunc(all, func(s *subscriber) bool { return !c.mayHaveMatched(s, rec, others) }), false, nil
	}
	for _, s := range all {
		filters := index.Filters{Work: w.s.o.Processors.Begin(ctx, c.account, expr.ForPeople)}
		if c.table.Gives(s.ID, &rec.Event, &filters) {
			subs = append(subs, s)
		}
		if err := filters.Work.End(); err != nil {
			return nil, false, err
		}
		undecided = undecided || filters.Failed[s.ID] != nil
	}
	return subs, undecided, nil
}

// selects reports whether the subscription covers the event type with this name.
func (s *subscriber) selects(name string) bool {
	return len(s.Events) == 0 || slices.ContainsFunc(s.Events, func(e model.EventRef) bool {
		prefix, open := model.EventPrefix(e.Event)
		return e.Event == name || open && model.MayBeOwn(s.Channel) && strings.HasPrefix(name, prefix)
	})
}

// hasDelivery reports whether the record of an event has a delivery to the job's profile.
func (c *catchUp) hasDelivery(rec *event.Record) bool { return goesTo(rec, c.profile.ID) }

func goesTo(rec *event.Record, profileID string) bool {
	return slices.ContainsFunc(rec.Deliveries, func(d event.Delivery) bool { return d.ProfileID == profileID })
}

// hiddenBy reports whether a gap in the history can hide a delivery to the profile. If the profile was created
// after the gap's events, only an earlier catch-up can have sent them to it.
func (c *catchUp) hiddenBy(g event.Gap) bool {
	return !c.profile.CreatedAt.After(g.To) || !g.Horizon() && c.profile.CreatedAt.Before(c.window)
}

// wasSent reports whether a matching event is known to have got a delivery to the profile when it was accepted,
// although no delivery is on record. That is certain if the configuration has not changed since then. A profile
// that has changed may have been disabled at the time, so the event's idempotency receipt must then count as many
// deliveries as the event has targets now.
//
// INV query-no-record-no-proof: in a gap, a catch-up sends no event that is known to have been sent, and reports
// that the other events may be duplicates.
func (c *catchUp) wasSent(ctx context.Context, o *Options, s *subscriber, rec *event.Record) bool {
	// A wrong yes loses the event, so the clocks must agree: in the outbox a resent delivery has a later index.
	after := func(m model.Moment) bool { return matchedAfter(m, rec) && rec.ReceivedAt.After(m.At) }
	if rec.Unmatched != nil || c.hasDelivery(rec) || !after(s.matchingSince) {
		return false
	}
	if after(s.receivingSince) {
		return true
	}
	_, made, remembered := o.Outbox.RememberedBefore(model.MaxEventGroups, c.account, rec.ID, time.Time{})
	if !remembered || !rec.GivenID || len(rec.Payload) == 0 || made <= len(rec.Deliveries) {
		return false
	}
	filters := index.Filters{Work: o.Processors.Begin(ctx, c.account, expr.ForPeople)}
	targets := c.table.MatchWith(nil, &rec.Event, &filters)
	return filters.Work.End() == nil && len(targets) == made
}

// nextID returns the id of the delivery that an event needs; empty: the profile has one. Every job
// arrives at the same id, so the outbox can refuse what the history does not know yet.
//
// INV query-catch-up-once: a profile gets no second delivery of an event while one is pending,
// delivered or can be replayed.
func (c *catchUp) nextID(o *Options, rec *event.Record) (string, error) {
	for i := range rec.Deliveries {
		//mutant:catch-up-repeats
		if has, err := c.has(o, rec, &rec.Deliveries[i]); has || err != nil {
			return "", err
		}
	}
	for n := 0; ; n++ {
		switch id := catchUpID(&rec.Event, &c.profile, n); {
		case deliveryOf(rec, id) != nil: // it came to nothing
		case o.Outbox.CaughtUp(c.account, id):
			return "", nil
		default:
			return id, nil
		}
	}
}

// has reports whether a delivery has brought its event to the profile, or still can. A deleted
// profile with the same id is another one.
func (c *catchUp) has(o *Options, rec *event.Record, d *event.Delivery) (bool, error) {
	if d.ProfileID != c.profile.ID {
		return false, nil
	}
	if held, ok, err := o.Outbox.Delivery(c.account, d.DeliveryID); ok || err != nil {
		return ok && o.Deliveries.Orphaned(&held) == "", err
	}
	if !d.Status.Final() { // it has ended this moment
		return true, nil
	}
	ours := c.profile.CreatedIndex <= d.ConfigIndex
	if d.ConfigIndex == 0 { // its event may be a later one with the same id
		ours = !c.profile.CreatedAt.After(lastTried(rec, d)) || d.DeliveryID == catchUpID(&rec.Event, &c.profile, 0)
	}
	return ours && d.SelectedBy(event.StatusDelivered), nil
}

// catchUpID is the id of the n-th delivery that catch-ups make of an event for a profile. Like
// the id of any delivery, it begins with the time of its event.
func catchUpID(e *event.Event, p *model.Profile, n int) string {
	sum := sha256.Sum256(fmt.Appendf(nil, "%q %q %d %q %d %d", e.Account, e.ID, e.ReceivedAt.UnixNano(), p.ID, p.CreatedIndex, n))
	var id uuid.UUID
	binary.BigEndian.PutUint64(id[:], uint64(e.ReceivedAt.UnixMilli())<<16)
	copy(id[6:], sum[:])
	id[6], id[8] = id[6]&0x0f|catchUpVersion<<4, id[8]&0x3f|0x80
	return id.String()
}

// caughtUp reports whether a catch-up made a delivery.
func caughtUp(deliveryID string) bool {
	id, err := uuid.Parse(deliveryID)
	return err == nil && id.Version() == catchUpVersion
}
