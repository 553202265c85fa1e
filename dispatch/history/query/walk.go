package query

import (
	"cmp"
	"context"
	"slices"
	"strings"
	"time"

	"example.com/belfry/dispatch/event"
	"example.com/belfry/fsm/model"
)

const (
	// walkPage is how many events a job asks for at a time.
	walkPage = 200
	// absenceGrace is how long a job waits for a node before it goes on without that
	// node's history.
	absenceGrace = 10 * time.Second
)

// walk reads the events of a replay job.
type walk struct {
	s     *Service // does not ask the nodes that the walk has given up on
	job   event.ReplayJob
	group int // the event group that stores the job
	// at is the position of the last event that the job has processed, or zero.
	at       event.Ref
	catchUp  *catchUp      // nil unless the job is a catch-up or a recovery
	recovery *recovery     // nil unless the job is a recovery
	grace    time.Duration // how long to wait for needed nodes that do not answer
	slot     slot

	// historyGaps are those of the histories in the job's range, whether or not the job needs these. begin sets them.
	historyGaps []event.Gap

	lacks     event.Coverage
	mayRepeat bool
}

func (s *Service) newWalk(group int, job event.ReplayJob) walk {
	return walk{s: s, job: job, group: group, slot: slot{turns: s.walkers, account: job.Account}}
}

func (w *walk) level() uint64 { return w.s.o.Outbox.Store(w.group).Level() }

// begin reads the gaps of the history and the job's subscriptions, which stay fixed for the whole walk.
func (w *walk) begin(ctx context.Context) (err error) {
	f := &w.job.Filter
	rest := event.Filter{Status: event.StatusDelivered, From: cmp.Or(f.From, time.Unix(0, 0)), To: f.To} // with a From, horizons count
	if w.at.AcceptedAt.After(rest.From) {
		rest.From = w.at.AcceptedAt
	}
	w.historyGaps = slices.DeleteFunc(w.s.coverage(ctx, w.job.Account, &rest).Gaps, func(g event.Gap) bool { return g.Reason == event.GapUnreachable })
	if f.EventID == "" { // a count may not get to the pages that they concern
		w.note(event.Coverage{Gaps: w.historyGaps})
	}
	if !f.Matching() {
		return nil
	}
	if w.catchUp, err = w.s.newCatchUp(&w.job); err != nil {
		return err
	}
	w.addUnmatchedGaps(ctx, rest)
	if f.Recover {
		w.recovery = newRecovery(ctx, w)
	}
	return nil
}

// match is an event with the deliveries that the filter selects.
type match struct {
	place       event.Ref
	eventID     string
	deliveryIDs []string
	failed      int           // in a recovery, how many of the deliveries had failed
	skipped     event.Skipped // selected deliveries that cannot be sent
	batches     bool          // its type is sent in batches
}

// ref returns the position of the event in the list.
func (m *match) ref() event.Ref { return event.Ref{AcceptedAt: m.place.AcceptedAt, EventID: m.eventID} }

func (m *match) workload() workload { return workload{len(m.deliveryIDs), m.failed, m.skipped} }

// byDelivery begins a place that has the id of a delivery before that of its event.
// It sorts before event ids, so a release that knows only those skips nothing when it takes
// over a job.
const byDelivery = "\x00"

// placeOf is where an event comes in the job.
//
// INV query-resend-in-order: a job resends in the order of acceptance. Events accepted
// below feature level 3 may share an instant. They go by the ids of their deliveries, which
// a node makes in rising order, unless the job has begun that instant by event ids.
func (w *walk) placeOf(rec *event.Record) event.Ref {
	if rec.AcceptedAt.Equal(w.at.AcceptedAt) && !strings.HasPrefix(w.at.EventID, byDelivery) {
		return event.Ref{AcceptedAt: rec.AcceptedAt, EventID: rec.ID}
	}
	first := ""
	for i := range rec.Deliveries {
		id := rec.Deliveries[i].DeliveryID
		if _, rises := TimeInID(id); rises && !caughtUp(id) && (first == "" || id < first) {
			first = id
		}
	}
	return event.Ref{AcceptedAt: rec.AcceptedAt, EventID: byDelivery + first + rec.ID}
}

// selected returns the deliveries of an event that the job still has to send or skip. The result lacks place,
// eventID and batches.
func (w *walk) selected(ctx context.Context, rec *event.Record) (m match, err error) {
	if w.at != (event.Ref{}) && !w.at.After(w.placeOf(rec)) {
		return m, nil
	}
	if w.recovery != nil {
		n, err := w.recovery.actionFor(ctx, w, rec)
		return n.match(), err
	}
	if w.catchUp != nil {
		e, err := w.catchUp.missed(ctx, w, rec, &m.skipped)
		for _, x := range e.Copies {
			m.deliveryIDs = append(m.deliveryIDs, x.Target.DeliveryID)
		}
		return m, err
	}
	f := &w.job.Filter
	for i := range rec.Deliveries {
		d := &rec.Deliveries[i]
		if !w.selects(rec, d) {
			continue
		}
		if err := w.readIfUnsubscribed(ctx, rec, d); err != nil {
			return m, err
		}
		withheld := ""
		if d.Undecided() && (d.Held || !lacksPayload(rec)) { // runner.add checks every delivery
			if withheld, err = w.s.withheld(ctx, rec, d); err != nil {
				return m, err
			}
		}
		switch deleted, err := w.s.targetDeleted(rec, d); {
		case err != nil:
			return m, err
		case deleted:
			w.skipDeleted(rec, d, &m.skipped)
		case rec.Erased, !d.Held && (!f.Walks() || !hasPayloadOf(rec, d)):
			w.skip(rec, &m.skipped)
		case withheld != "":
			m.skipped.Filtered++
		default:
			m.deliveryIDs = append(m.deliveryIDs, d.DeliveryID)
			// A backup has dead letters that were replayed after it was made, and a gap may hide a replay too.
			w.mayRepeat = w.mayRepeat || d.Status == event.StatusDead && !f.Status.Includes(event.StatusDelivered) &&
				w.inGap(rec, func(g event.Gap) bool {
					return !d.Held || g.Reason == event.GapRestored && lastTried(rec, d).Before(g.To)
				})
		}
	}
	return m, nil
}

// readIfUnsubscribed gives a listed event its payload if the subscriptions of its delivery d are deleted, and the
// payload may decide whether another one matches.
func (w *walk) readIfUnsubscribed(ctx context.Context, rec *event.Record, d *event.Delivery) error {
	if d.Held || rec.Erased || !lacksPayload(rec) || len(d.SubscriptionIDs) == 0 {
		return nil
	}
	if t := w.s.o.Index.Snapshot(); t.AliveAt(rec.Account, rec.Channel, d.SubscriptionIDs, d.ConfigIndex) || !t.Wants(d.ProfileID, &rec.Event, nil) {
		return nil
	}
	whole, err := w.event(ctx, refOf(rec))
	rec.Payload = whole.Payload
	return err
}

// selects reports whether the filter of a job that resends deliveries selects d.
func (w *walk) selects(rec *event.Record, d *event.Delivery) bool {
	f := &w.job.Filter
	return d.SelectedBy(cmp.Or(f.Status, event.StatusDead)) && cmp.Or(f.ProfileID, d.ProfileID) == d.ProfileID &&
		!redelivered(rec, d) && (f.Walks() || diedWithin(&w.job, rec, d))
}

// page searches the events that were accepted between the job's position and its start, and not before from.
func (w *walk) page(ctx context.Context, from time.Time, after event.Ref) (page event.Page, err error) {
	if err := w.slot.acquire(ctx); err != nil {
		return page, err
	}
	of := &w.job.Filter
	f := event.Filter{EventID: of.EventID, Channel: of.Channel, Name: of.Name, ProfileID: of.ProfileID, From: of.From, To: of.To}
	if end := w.job.CreatedAt.Add(1); f.To.IsZero() || f.To.After(end) {
		f.To = end
	}
	switch {
	case of.Matching():
		f.ProfileID, f.Keys = "", &w.catchUp.selected
	case !of.Walks(): // its range is of deaths
		f.Status, f.From = event.StatusDead, time.Time{}
	case of.Status == event.StatusPending, of.Status == event.StatusRetrying: // the history may lack the end of a delivered one
		f.Status = of.Status
	}
	from = latest(from, w.at.AcceptedAt)
	f.From = latest(f.From, from)
	err = w.insist(ctx, func() (event.Coverage, []string, error) {
		q := w.inquiry()
		page, err = q.page(ctx, scanQuery{w.job.Account, f, after, walkPage}, func(ctx context.Context, x scanQuery) (event.Page, error) {
			sources := w.sources(x.Filter, from)
			if w.recovery != nil { // it also sends older events
				x.Filter.From = from
			}
			return q.search(ctx, x, sources...)
		})
		return page.Coverage, page.Unreachable, err
	})
	return page, err
}

// sources returns filters that together select the events of f that the job needs, so that it reads no others.
func (w *walk) sources(f event.Filter, from time.Time) []event.Filter {
	switch {
	case w.recovery != nil:
		failed := event.Filter{ProfileID: w.recovery.profile.ID, From: from, To: f.To}
		return append(withStatuses(failed, event.StatusDead, event.StatusDropped), w.recovery.unsent(w, f)...)
	case w.job.Filter.Status == event.StatusUndelivered: // in the order in which a delivery gets them
		return withStatuses(f, event.StatusPending, event.StatusRetrying, event.StatusDead)
	}
	return nil
}

func withStatuses(f event.Filter, statuses ...event.Status) (filters []event.Filter) {
	for _, f.Status = range statuses {
		filters = append(filters, f)
	}
	return filters
}

func latest(times ...time.Time) time.Time { return slices.MaxFunc(times, time.Time.Compare) }

func (w *walk) inquiry() *inquiry {
	q := w.s.inquiry()
	q.internal = true
	if w.catchUp != nil {
		q.matchesFor = w.catchUp.profile.ID
	}
	return q
}

// event asks all nodes for the event at a position of the list, with its payload. The result's Channel is empty if
// the event is gone.
func (w *walk) event(ctx context.Context, at event.Ref) (rec event.Record, err error) {
	err = w.insist(ctx, func() (event.Coverage, []string, error) {
		q := w.inquiry()
		all, err := q.event(ctx, w.job.Account, at.EventID)
		rec = all
		if err == nil && all.Channel != "" {
			rec, err = q.listedAt(ctx, &all, at)
		}
		return q.absence(), q.unreachable(), err
	})
	return rec, err
}

// events is event for several matches, with one call of each node. It leaves out the payloads that this node lacks.
func (w *walk) events(ctx context.Context, found []match) (records []event.Record, err error) {
	ids := make([]string, len(found))
	for i := range found {
		ids[i] = found[i].eventID
	}
	err = w.insist(ctx, func() (event.Coverage, []string, error) {
		q := w.inquiry()
		byID, err := q.records(ctx, w.job.Account, union(ids, nil))
		records = make([]event.Record, len(found))
		for i := 0; i < len(found) && err == nil; i++ {
			if all := byID[ids[i]]; all.Channel != "" {
				records[i], err = q.listedAt(ctx, all, found[i].ref())
			}
		}
		return q.absence(), q.unreachable(), err
	})
	return records, err
}

// insist repeats a question until the nodes that it needs answer, or the grace is over.
func (w *walk) insist(ctx context.Context, ask func() (c event.Coverage, unreachable []string, err error)) error {
	for began := time.Now(); ctx.Err() == nil; {
		switch c, unreachable, err := ask(); {
		case err != nil:
			return err
		case ctx.Err() != nil: // the nodes had no time to answer
		case !c.Away() || len(unreachable) == 0:
			w.note(c)
			return nil
		case w.needsHistory() && time.Since(began) < w.grace:
			if w.slot.sleep(ctx, waitNodes, time.Second) {
				_ = w.slot.acquire(ctx) // it fails only when ctx ends
			}
		default:
			w.s = w.s.without(unreachable)
		}
	}
	return model.Errorf(model.CodeUnavailable, "the replay was interrupted").WithCause(context.Cause(ctx))
}

// needsHistory reports whether the job depends on the history. A job that selects only undelivered events does
// not, because the outbox replicates them.
func (w *walk) needsHistory() bool {
	f := &w.job.Filter
	return f.Matching() || f.Status.Includes(event.StatusDelivered)
}

// note records what an answer lacked. A job without a range is for what is kept, however much that is.
//
// INV query-gaps-named: a job that goes on without a part of the history says so.
func (w *walk) note(c event.Coverage) {
	ranged := !w.job.Filter.From.IsZero() || !w.job.Filter.To.IsZero()
	for _, g := range c.Gaps {
		if w.needsHistory() && (ranged || !g.Horizon()) {
			w.lacks.Add(g)
		}
	}
	w.lacks.HistoryFrom = cmp.Or(c.HistoryFrom, w.lacks.HistoryFrom)
}
