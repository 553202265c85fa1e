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
	s   *Service // without the nodes that were given up on
	job event.ReplayJob
	// at is the place of the last event that the job has dealt with; zero: none.
	at         event.Ref
	incomplete bool
}

// stretch is the events accepted after one instant, up to and including another. Zero
// stands for the ends of the list. It has whole instants, since the list has the events
// of one in another order than a job.
type stretch struct {
	after, upto time.Time
	deliveries  int
}

// survey returns the stretches with matches, newest first; with an error, those so far.
func (w *walk) survey(ctx context.Context) (all []stretch, deliveries int, err error) {
	open := 0 // deliveries of the instant in which the last page ended
	for after := (event.Ref{}); ; {
		page, err := w.page(ctx, after)
		if err != nil {
			return all, deliveries, err
		}
		x := stretch{after: page.Next.AcceptedAt, upto: after.AcceptedAt}
		if x.upto.After(x.after) {
			x.deliveries, open = open, 0
		}
		for i := range page.Records {
			rec := &page.Records[i]
			n := len(w.selected(rec))
			if deliveries += n; rec.AcceptedAt.After(x.after) {
				x.deliveries += n
			} else {
				open += n
			}
		}
		if x.deliveries > 0 {
			all = append(all, x)
		}
		if after = page.Next; after == (event.Ref{}) {
			return all, deliveries, nil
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
			if ids := w.selected(rec); len(ids) > 0 && rec.AcceptedAt.After(x.after) {
				found = append(found, match{w.placeOf(rec), rec.ID, ids})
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
}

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
		if _, rises := timeInID(id); rises && (first == "" || id < first) {
			first = id
		}
	}
	return event.Ref{AcceptedAt: rec.AcceptedAt, EventID: byDelivery + first + rec.ID}
}

// selected returns the deliveries of an event that the job still has to deal with.
func (w *walk) selected(rec *event.Record) (ids []string) {
	if w.at != (event.Ref{}) && !w.at.After(w.placeOf(rec)) {
		return nil
	}
	f := &w.job.Filter
	for i := range rec.Deliveries {
		if d := &rec.Deliveries[i]; f.Status.Includes(d.Status) && (f.ProfileID == "" || f.ProfileID == d.ProfileID) {
			ids = append(ids, d.DeliveryID)
		}
	}
	return ids
}

// page searches the events that were accepted between the job's position and its start.
func (w *walk) page(ctx context.Context, after event.Ref) (page event.Page, err error) {
	of := &w.job.Filter
	f := event.Filter{EventID: of.EventID, Channel: of.Channel, Name: of.Name, ProfileID: of.ProfileID, From: of.From, To: of.To}
	if end := w.job.CreatedAt.Add(1); f.To.IsZero() || f.To.After(end) {
		f.To = end
	}
	if w.at.AcceptedAt.After(f.From) {
		f.From = w.at.AcceptedAt
	}
	if of.Status != event.StatusAny && of.Status != event.StatusUndelivered {
		f.Status = of.Status
	}
	err = w.insist(ctx, func() ([]string, error) {
		page, err = w.s.Search(ctx, w.job.Account, f, after, walkPage)
		return page.Unreachable, err
	})
	return page, err
}

// insist repeats a question until all nodes answer, or absenceGrace is over for those that
// do not. What is undelivered is replicated, so a job for that alone waits for nobody.
//
// INV query-gaps-named: a job that goes on without a node's history says so.
func (w *walk) insist(ctx context.Context, ask func() (unreachable []string, err error)) error {
	needsHistory := w.job.Filter.Status.Includes(event.StatusDelivered)
	for began := time.Now(); ctx.Err() == nil; {
		switch unreachable, err := ask(); {
		case err != nil || len(unreachable) == 0:
			return err
		case needsHistory && time.Since(began) < absenceGrace:
			pause(ctx, time.Second)
		default:
			w.s, w.incomplete = w.s.without(unreachable), needsHistory
		}
	}
	return model.Errorf(model.CodeUnavailable, "the replay was interrupted").WithCause(context.Cause(ctx))
}
