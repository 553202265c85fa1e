package query

import (
	"cmp"
	"context"
	"math"
	"slices"
	"time"

	"example.com/belfry/dispatch/event"
)

// stretch is the events accepted after one instant, up to and including another. Zero
// stands for the ends of the list. It has whole instants, since the list has the events
// of one in another order than a job.
type stretch struct {
	after, upto time.Time
	counted     bool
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

// survey counts a walk's matches, and notes the stretches that have any. The list of events runs from the newest,
// and a job has to run from the oldest. So a survey that bisects reads one page of a stretch, halves the rest and
// goes on with the older half, which gets it to the oldest events after a few pages.
type survey struct {
	w       *walk
	bisects bool
	ready   []stretch // counted, oldest first
	rest    []stretch // younger than these, newest first; the last is not counted
	total   workload  // of all that were counted
}

func (w *walk) survey(bisects bool) *survey {
	return &survey{w: w, bisects: bisects, rest: []stretch{{}}}
}

func (s *survey) done() bool { return len(s.rest) == 0 }

// next counts one page. The survey must not be done.
func (s *survey) next(ctx context.Context) error {
	last := len(s.rest) - 1
	x := s.rest[last]
	found, border, err := s.w.readPage(ctx, x)
	if err != nil {
		return err
	}
	read := stretch{after: border, upto: x.upto, counted: true}
	for i := range found {
		read.add(found[i].workload())
	}
	s.total.add(read.workload)
	s.rest[last] = read
	if mid := s.w.middle(x.after, border); s.bisects && mid.After(x.after) && mid.Before(border) {
		s.rest = append(s.rest, stretch{after: mid, upto: border}, stretch{after: x.after, upto: mid})
	} else if border.After(x.after) {
		s.rest = append(s.rest, stretch{after: x.after, upto: border})
	}
	for last = len(s.rest) - 1; last >= 0 && s.rest[last].counted; last-- {
		if s.rest[last].workload != (workload{}) {
			s.ready = append(s.ready, s.rest[last])
		}
		s.rest = s.rest[:last]
	}
	return nil
}

// middle returns the time between two others whose age is the geometric mean of theirs. That crosses the empty
// years before the first event in a few steps.
func (w *walk) middle(older, younger time.Time) time.Time {
	now := w.job.CreatedAt.Add(time.Second)
	age := func(t time.Time) float64 { return max(1, float64(now.Sub(latest(t, released.AcceptedAt)))) }
	return now.Add(-time.Duration(math.Sqrt(age(older) * age(younger))))
}

// read returns the matches of a stretch in the order of acceptance.
func (w *walk) read(ctx context.Context, x stretch) (found []match, _ error) {
	for more := true; more; more = x.upto.After(x.after) {
		older, border, err := w.readPage(ctx, x)
		if err != nil {
			return nil, err
		}
		found, x.upto = append(found, older...), border
	}
	slices.SortFunc(found, func(a, b match) int {
		return cmp.Or(a.place.AcceptedAt.Compare(b.place.AcceptedAt), cmp.Compare(a.place.EventID, b.place.EventID))
	})
	return found, nil
}

// readPage returns the newest matches of a stretch: all that were accepted after border.
func (w *walk) readPage(ctx context.Context, x stretch) (found []match, border time.Time, _ error) {
	var from time.Time
	var page event.Page
	if !x.after.IsZero() {
		from = x.after.Add(1)
	}
	if !x.upto.IsZero() {
		page.Next.AcceptedAt = x.upto.Add(1)
	}
	for more := true; more; more = !x.upto.IsZero() && !page.Next.AcceptedAt.Before(x.upto) { // an instant may fill a page
		next, err := w.page(ctx, from, page.Next)
		if err != nil {
			return nil, border, err
		}
		page.Records, page.Next = append(page.Records, next.Records...), next.Next
	}
	border = latest(page.Next.AcceptedAt, x.after)
	for i := range page.Records {
		rec := &page.Records[i]
		if !rec.AcceptedAt.After(border) {
			continue
		}
		if m, err := w.selected(ctx, rec); err != nil {
			return nil, border, err
		} else if m.workload() != (workload{}) {
			m.place, m.eventID, m.batches = w.placeOf(rec), rec.ID, rec.Batches()
			found = append(found, m)
		}
	}
	return found, border, nil
}
