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

// walk reads the events of a replay job. The list of events runs from the newest, and a
// job has to run from the oldest. So a survey notes where the pages with matches begin
// and end, and these are read again in reverse.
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

// stretch is the events accepted after one instant, up to and including another. Zero
// stands for the ends of the list. It has whole instants, since the list has the events
// of one in another order than a job.
type stretch struct {
	after, upto time.Time
	workload
}

// workload counts the deliveries that a job has to send or skip for some events.
type workload struct {
	deliveries int
	failed     int // in a recovery, how many of the deliveries had failed
	skipped    event.Skipped
}

func (a *workload) add(more workload) {
	a.deliveries, a.failed = a.deliveries+more.deliveries, a.failed+more.failed
	a.skipped.Add(more.skipped)
}

// survey scans the event list and returns the stretches that have matches, newest first. With an error it returns
// the stretches found so far.
func (w *walk) survey(ctx context.Context) (all []stretch, total workload, err error) {
	var open workload // of the instant in which the last page ended
	for after := (event.Ref{}); ; {
		page, err := w.page(ctx, after)
		if err != nil {
			return all, total, err
		}
		x := stretch{after: page.Next.AcceptedAt, upto: after.AcceptedAt}
		if x.upto.After(x.after) {
			x.workload, open = open, workload{}
		}
		for i := range page.Records {
			rec := &page.Records[i]
			m, err := w.selected(ctx, rec)
			if err != nil {
				return all, total, err
			}
			total.add(m.workload())
			if rec.AcceptedAt.After(x.after) {
				x.add(m.workload())
			} else {
				open.add(m.workload())
			}
		}
		if x.workload != (workload{}) {
			all = append(all, x)
		}
		if after = page.Next; after == (event.Ref{}) {
			return all, total, nil
		}
	}
}

// read returns the matches of a stretch in the order of acceptance.
func (w *walk) read(ctx context.Context, x stretch) (found []match, err error) {
	var after event.Ref
	if !x.upto.IsZero() {
		after.AcceptedAt = x.upto.Add(1)
	}
	for {
		page, err := w.page(ctx, after)
		if err != nil {
			return nil, err
		}
		for i := range page.Records {
			rec := &page.Records[i]
			if !rec.AcceptedAt.After(x.after) {
				continue
			}
			if m, err := w.selected(ctx, rec); err != nil {
				return nil, err
			} else if m.workload() != (workload{}) {
				m.place, m.eventID = w.placeOf(rec), rec.ID
				found = append(found, m)
			}
		}
		if after = page.Next; !after.AcceptedAt.After(x.after) {
			slices.SortFunc(found, func(a, b match) int {
				return cmp.Or(a.place.AcceptedAt.Compare(b.place.AcceptedAt), cmp.Compare(a.place.EventID, b.place.EventID))
			})
			return found, nil
		}
	}
}

// match is an event with the deliveries that the filter selects.
type match struct {
	place       event.Ref
	eventID     string
	deliveryIDs []string
	failed      int           // in a recovery, how many of the deliveries had failed
	skipped     event.Skipped // selected deliveries that cannot be sent
}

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

// selected returns the deliveries of an event that the job still has to send or skip. The result lacks place and
// eventID.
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

// page searches the events that were accepted between the job's position and its start.
func (w *walk) page(ctx context.Context, after event.Ref) (page event.Page, err error) {
	if err := w.slot.acquire(ctx); err != nil {
		return page, err
	}
	of := &w.job.Filter
	f := event.Filter{EventID: of.EventID, Channel: of.Channel, Name: of.Name, ProfileID: of.ProfileID, From: of.From, To: of.To}
	if end := w.job.CreatedAt.Add(1); f.To.IsZero() || f.To.After(end) {
		f.To = end
	}
	if w.at.AcceptedAt.After(f.From) {
		f.From = w.at.AcceptedAt
	}
	switch {
	case of.Matching():
		f.ProfileID = ""
	case !of.Walks(): // its range is of deaths
		f.Status, f.From = event.StatusDead, time.Time{}
	case of.Status == event.StatusPending, of.Status == event.StatusRetrying: // the history may lack the end of a delivered one
		f.Status = of.Status
	}
	err = w.insist(ctx, func() (event.Coverage, []string, error) {
		q := w.inquiry()
		if w.recovery != nil {
			page, err = w.recovery.page(ctx, w, q, f, after)
		} else {
			page, err = q.page(ctx, w.job.Account, f, after, walkPage)
		}
		return page.Coverage, page.Unreachable, err
	})
	return page, err
}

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
