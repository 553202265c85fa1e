package query

import (
	"cmp"
	"context"
	"slices"
	"time"

	"example.com/belfry/dispatch/event"
	"example.com/belfry/dispatch/internal/timeline"
	"example.com/belfry/dispatch/outbox"
	"example.com/belfry/fsm/model"
)

// recovery decides which events a profile has missed. It is a catch-up of all the profile's subscriptions that
// also replays the profile's dead letters, and first makes its pending deliveries due.
type recovery struct {
	*catchUp
	earlier int // number of dead letters from before the job's range
}

// released is the position of a recovery after its first step, which makes the pending deliveries due. It sorts
// before all events.
var released = event.Ref{AcceptedAt: time.Unix(0, 1).UTC()}

// subscriptionsOf reads the profile of a recovery and its subscriptions. It returns CodeNotFound if the profile
// does not exist.
func (s *Service) subscriptionsOf(job *event.ReplayJob) (p model.Profile, subs []model.Subscription, err error) {
	if p, err = s.o.Profile(job.Account, job.Filter.ProfileID); err != nil {
		return p, nil, err
	}
	for sub, err := range eachOf(func(page int) (model.Page[model.Subscription], error) {
		return s.o.Config.ListSubscriptions(model.AccountOf(job.Account), "", model.SubscriptionFilter{ProfileID: p.ID}, page, pageSize)
	}) {
		if err != nil {
			return p, nil, err
		}
		subs = append(subs, sub)
	}
	return p, subs, nil
}

// whyStopRecovery returns the reason why a recovery must end, or "". A deleted subscription is no reason: the
// recovery continues without it.
func (s *Service) whyStopRecovery(job *event.ReplayJob) (string, error) {
	switch p, subs, err := s.subscriptionsOf(job); {
	case model.CodeOf(err) == model.CodeNotFound, err == nil && p.CreatedIndex > job.ConfigIndex:
		return "the endpoint was deleted", nil
	case err != nil:
		return "", err
	case slices.ContainsFunc(subs, func(sub model.Subscription) bool { return sub.UpdatedIndex > job.ConfigIndex }):
		return "the subscriptions of the endpoint were changed: recover again to send the remaining events", nil
	}
	return "", nil
}

// newRecovery returns the recovery of a walk whose catchUp is set, and widens the walk's gaps to the whole
// history.
func newRecovery(ctx context.Context, w *walk) *recovery {
	// Events from before the range may have failed within it.
	all := event.Filter{Status: event.StatusDelivered, From: released.AcceptedAt}
	w.historyGaps = slices.DeleteFunc(w.s.coverage(ctx, w.job.Account, &all).Gaps, func(g event.Gap) bool { return g.Reason == event.GapUnreachable })
	return &recovery{catchUp: w.catchUp}
}

// These limit how many pending deliveries of each event group, and how many bytes of them, recovery.waiting checks
// for deleted subscriptions.
const waitingChecked, waitingCheckedBytes = 2000, 8 << 20

// waiting counts the pending deliveries of the profile, without those that are about to end unsent.
func (c *recovery) waiting(o *Options) (wanted int, _ error) {
	lane, checked := profileLane(c.account, c.profile.ID), 0
	for _, store := range o.Outbox.Of(c.account) {
		front, err := store.Peek(lane, outbox.Position{}, waitingChecked, waitingCheckedBytes)
		if err != nil {
			return 0, err
		}
		for i := range front {
			checked++
			if o.Deliveries.Orphaned(&front[i].Delivery) == "" {
				wanted++
			}
		}
	}
	_, pending := o.Outbox.PendingIn(c.account, []outbox.LaneKey{lane})
	return wanted + max(0, pending[0]-checked), nil
}

// unsent returns filters that select the events of f which the subscriptions may match, although they got no delivery
// to the profile. These were matched before its routing last changed, or lie in a gap of the history.
//
// INV query-recovery-reads-little: beside its failed deliveries, a recovery reads no event that was matched as it would be now.
func (c *recovery) unsent(w *walk, f event.Filter) (filters []event.Filter) {
	since, known := c.routesSince()
	if !known || w.lacks.Away() || len(w.s.absent) > 0 {
		return []event.Filter{f}
	}
	for _, g := range w.historyGaps {
		if c.hiddenBy(g) {
			since.At = latest(since.At, g.To)
		}
	}
	if !since.At.Before(f.To) {
		return []event.Filter{f}
	}
	if !since.At.Before(f.From) {
		before := f
		before.To = since.At.Add(1)
		filters, f.From = append(filters, before), before.To
	}
	// A node may be behind, or a clock ahead.
	f.Keys = new(append(event.Keys{timeline.MatchedBefore(max(1, since.Index))}, *f.Keys...))
	return append(filters, f)
}

func refOf(rec *event.Record) event.Ref {
	return event.Ref{AcceptedAt: rec.AcceptedAt, EventID: rec.ID}
}

// action is what a recovery does about one event. The zero value does nothing.
type action struct {
	letter  *outbox.Delivery   // the dead letter to replay, or nil
	event   outbox.ResentEvent // if letter is nil, the event with a new delivery, if it needs one
	failed  bool               // an earlier delivery failed; false if the event was never sent
	removed bool               // the new delivery replaces a dead letter that the outbox has removed
	// unwanted are the dead letters of the event for a deleted profile with the same id.
	unwanted []outbox.Delivery
	// stale reports that the dead letter has left the outbox since the event was read.
	stale   bool
	skipped event.Skipped
}

func (a *action) match() (m match) {
	switch {
	case a.letter != nil:
		m.deliveryIDs = []string{a.letter.ID}
	case len(a.event.Copies) > 0:
		m.deliveryIDs = []string{a.event.Copies[0].Target.DeliveryID}
	}
	m.skipped = a.skipped
	if a.failed {
		m.failed = len(m.deliveryIDs)
	}
	return m
}

// actionFor decides what to do about a listed event, which has the AcceptedAt of its position in the list.
//
// INV query-recovery-once: a recovery makes at most one delivery of an event pending, and none while
// the profile has one that is pending or delivered.
func (c *recovery) actionFor(ctx context.Context, w *walk, listed *event.Record) (action, error) {
	o := &w.s.o
	var unwanted []outbox.Delivery
	for i := range listed.Deliveries {
		d := &listed.Deliveries[i]
		if d.ProfileID != c.profile.ID {
			continue
		}
		switch held, ok, err := o.Outbox.Delivery(c.account, d.DeliveryID); {
		case err != nil:
			return action{}, err
		case !ok && d.Held && d.Status == event.StatusDead && !listed.Erased:
			return action{letter: &outbox.Delivery{ID: d.DeliveryID}, failed: true, stale: true}, nil
		case !ok || held.Status != event.StatusDead || !held.AcceptedAt.Equal(listed.AcceptedAt):
		default:
			why := o.Deliveries.Orphaned(&held)
			if why == "" {
				return c.replayAction(ctx, w, listed, d, &held)
			}
			if why != event.ReasonUnsubscribed && held.Failure.Outcome != event.OutcomeFilter { // see Withheld
				unwanted = append(unwanted, held)
			}
		}
	}
	n, err := c.deliveryAction(ctx, w, listed)
	n.unwanted = unwanted
	return n, err
}

// replayAction returns the action for an event with a dead letter that can be replayed.
func (c *recovery) replayAction(ctx context.Context, w *walk, rec *event.Record, d *event.Delivery, held *outbox.Delivery) (n action, _ error) {
	o := &w.s.o
	for i := range rec.Deliveries {
		// Two deliveries that no job has made belong to two events with one id.
		if other := &rec.Deliveries[i]; other.Status != event.StatusDead && (caughtUp(other.DeliveryID) || caughtUp(d.DeliveryID)) {
			if has, err := c.has(o, rec, other); has || err != nil {
				return n, err
			}
		}
	}
	letter, err := o.Outbox.Store(held.Group).DeadLetter(c.account, held.ID)
	switch {
	case model.CodeOf(err) == model.CodeNotFound:
		return action{letter: held, failed: true, stale: true}, nil
	case err != nil, w.startedBefore(letter.DeadAt):
		return n, err
	case !w.covers(rec, letter.DeadAt):
		c.earlier++
		return n, nil
	}
	if withheld, err := c.withholds(ctx, w, *rec, held); withheld || err != nil {
		n.skipped.Filtered++
		return n, err
	}
	w.mayRepeat = w.mayRepeat || w.inGap(rec, func(g event.Gap) bool { return g.Reason == event.GapRestored && lastTried(rec, d).Before(g.To) })
	return action{letter: held, failed: true}, nil
}

// withholds reports whether a dead letter is withheld, and no other subscription of the profile gets its event now.
func (c *recovery) withholds(ctx context.Context, w *walk, rec event.Record, held *outbox.Delivery) (bool, error) {
	if why, err := w.s.Withheld(ctx, held); why == "" || err != nil {
		return false, err
	}
	subs, _, err := c.matching(ctx, w, &rec)
	return len(subs) == 0 || rec.Erased, err
}

// deliveryAction returns the action for an event without a dead letter to replay. Like a catch-up, it creates a
// delivery whose id is the same for every job.
func (c *recovery) deliveryAction(ctx context.Context, w *walk, listed *event.Record) (n action, err error) {
	o, rec := &w.s.o, *listed
	if !c.takes(&rec) {
		return n, nil
	}
	if id, err := c.nextID(o, &rec); id == "" || err != nil { // most events end here, before their payloads are read
		return n, err
	}
	lost, at := c.lastEnded(&rec)
	n.removed = lost.Status == event.StatusDead
	covered := w.covers(&rec, at)
	if n.removed && w.startedBefore(at) || !covered && (!n.removed || rec.Erased) {
		return n, nil
	}
	n.failed = n.removed || len(lost.Attempts) > 0
	// Like a dead letter, it is for the subscriptions that it was matched with, whatever they match now, unless
	// their filters have yet to decide.
	subs := slices.DeleteFunc(c.subscribers(o, &rec), func(s *subscriber) bool {
		return !n.removed || lost.Undecided() || !slices.Contains(lost.SubscriptionIDs, s.ID) || namesake(&s.Meta, &rec, &lost)
	})
	undecided := false
	if len(subs) == 0 {
		subs, undecided, err = c.matching(ctx, w, &rec)
	}
	switch {
	case len(subs) == 0 && covered && (undecided || lost.Undecided()):
		n.skipped.Filtered++
	case len(subs) == 0 || err != nil:
	case covered:
		n.event, err = c.newDelivery(ctx, w, &rec, subs, &n.skipped)
	default:
		c.earlier++
	}
	return n, err
}

// lastEnded returns the event's most recently failed delivery to the profile and the time of its end, or zero
// values if there is none.
func (c *recovery) lastEnded(rec *event.Record) (last event.Delivery, at time.Time) {
	for i := range rec.Deliveries {
		d := &rec.Deliveries[i]
		if d.ProfileID == c.profile.ID && d.Status.Final() && hasPayloadOf(rec, d) && !namesake(&c.profile.Meta, rec, d) && !endOf(rec, d).Before(at) {
			last, at = *d, endOf(rec, d)
		}
	}
	return last, at
}

// covers reports whether an event was accepted or failed within the range of a recovery. failed is zero if the
// event did not fail.
func (w *walk) covers(rec *event.Record, failed time.Time) bool {
	from := w.job.Filter.From
	//mutant:recovery-by-acceptance
	return !rec.AcceptedAt.Before(from) || !failed.Before(from)
}

// startedBefore reports whether the job was already running at a time. It is false for a mere count. A delivery
// that has failed since the start was pending at the start, or another job has tried it.
func (w *walk) startedBefore(at time.Time) bool {
	return w.job.State != "" && at.After(w.job.CreatedAt)
}

// release is the first step of a recovery. It makes all pending deliveries of the profile due, overriding the
// circuit breaker and Retry-After. They are ahead of the recovered deliveries in any case.
func (r *runner) release(ctx context.Context) error {
	if r.recovery == nil || r.at != (event.Ref{}) {
		return nil
	}
	hastening, cancel := context.WithTimeout(ctx, stepTimeout)
	defer cancel()
	lane := profileLane(r.job.Account, r.job.Filter.ProfileID)
	n, err := r.s.o.Outbox.Hasten(hastening, r.s.o.Now, outbox.Hasten{Lane: lane, Select: outbox.SelectAll, Urge: outbox.UrgeWake})
	if err != nil {
		return err
	}
	if n > 0 {
		r.lanes.Woken(lane)
	}
	return r.propose(ctx, &outbox.Resend{Step: outbox.Step{To: released}})
}

// addMissed adds the recovery's action for an event to a step, and reports false if the event must wait for a
// later step.
func (r *runner) addMissed(ctx context.Context, x *step, rec *event.Record) (fits bool, _ error) {
	n, err := r.recovery.actionFor(ctx, &r.walk, rec)
	switch {
	case err != nil:
		return false, err
	case n.stale:
		x.wait = ""
		return false, nil
	case n.letter != nil:
		return r.addLetter(x, rec, n.letter)
	case len(n.event.Copies) == 0:
		x.Step.Skipped.Add(n.skipped)
		return true, nil
	case n.removed && x.conflict:
		x.wait = waitConflict
		return false, nil
	}
	t := &n.event.Copies[0].Target
	if r.addNew(x, &n.event) {
		if n.failed {
			x.Step.Recovery.Failed = append(x.Step.Recovery.Failed, t.DeliveryID)
		}
		x.unwanted = append(x.unwanted, n.unwanted...)
	}
	return true, nil
}

// addLetter adds a dead letter to a step. It reports false if the dead letter would overtake the delivery of an
// older event.
func (r *runner) addLetter(x *step, rec *event.Record, held *outbox.Delivery) (fits bool, _ error) {
	if len(x.Events) > 0 {
		return false, nil
	}
	if overtakes, err := r.overtakes(rec, []event.Delivery{*deliveryOf(rec, held.ID)}); overtakes || err != nil {
		return false, err
	}
	if held.Group == r.group { // with the job's position, so that a failover loses no count
		x.Step.Recovery.Dead = append(x.Step.Recovery.Dead, held.ID)
	} else {
		x.dead[held.Group] = append(x.dead[held.Group], held.ID)
	}
	x.Step.Replayed++
	r.lanes.Note(heldLane(held), held.ID)
	return true, nil
}

// dropUnwanted replays the dead letters that a committed step has replaced with new deliveries. Their profile
// was deleted, so the dispatcher drops them, and they no longer count as failed.
func (r *runner) dropUnwanted(ctx context.Context, x *step) error {
	byGroup := map[int][]string{}
	for i := range x.unwanted {
		d := &x.unwanted[i]
		byGroup[d.Group] = append(byGroup[d.Group], d.ID)
	}
	for group, ids := range byGroup {
		if _, err := r.s.propose(ctx, group, &outbox.Revive{At: r.s.o.Now(), Account: r.job.Account, IDs: ids}); err != nil {
			return err
		}
	}
	return nil
}

// countRevived adds to the step the number of dead letters that another event group has replayed for it. answer is
// that group's response to the Revive command.
func (x *step) countRevived(answer []byte) error {
	vs, err := outbox.DecodeVerdicts(answer)
	x.Step.Recovery.Elsewhere.Failed += len(slices.DeleteFunc(vs, func(v outbox.Verdict) bool { return v != outbox.Settled }))
	return err
}

// hasConflict reports whether an earlier running job may send a removed dead letter under another delivery id than
// this job would. A replay keeps the old id and a recovery makes a new one, so the outbox could not detect the
// duplicate.
func (r *runner) hasConflict() bool {
	rivals := func(recovers, replays *event.DeadFilter) bool {
		return recovers.Recover && replays.Walks() && replays.Status.Includes(event.StatusDead) && cmp.Or(replays.ProfileID, recovers.ProfileID) == recovers.ProfileID
	}
	for _, store := range r.s.o.Outbox.Of(r.job.Account) {
		for _, j := range slices.Backward(store.Replays(r.job.Account)) {
			if j.ID == r.job.ID {
				return false
			}
			if j.State == event.ReplayRunning && (rivals(&j.Filter, &r.job.Filter) || rivals(&r.job.Filter, &j.Filter)) {
				return true
			}
		}
	}
	return false
}
