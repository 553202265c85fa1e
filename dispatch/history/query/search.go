package query

import (
	"context"
	"slices"
	"time"

	"example.com/belfry/dispatch/event"
	"example.com/belfry/dispatch/internal/timeline"
)

// FillTime is how long a list goes on searching for the rest of a page. It matters only where no index helps, as
// in the history of release 0.5.
const FillTime = 5 * time.Second

type scanQuery struct {
	Account string       `json:"account"`
	Filter  event.Filter `json:"filter"`
	After   event.Ref    `json:"after"`
	Limit   int          `json:"limit"`
}

type lookupsQuery struct {
	Account string   `json:"account"`
	IDs     []string `json:"eventIds"`
	// History asks for the records of the history alone, without the outbox's state.
	History bool `json:"history,omitempty"`
	// Check marks a request of Recorded, which a node answers even while it recreates the records of its previous
	// process.
	Check bool `json:"check,omitempty"`
}

// Search asks every node which events fit, and then every node what it knows
// of those: what one node believes of a delivery another may know better, so
// the filter is asked once more at the end.
func (s *Service) Search(ctx context.Context, account string, f event.Filter, after event.Ref, limit int) (event.Page, error) {
	profile, err := s.currentProfile(account, f.ProfileID)
	if err != nil {
		return event.Page{}, err
	}
	f.ProfileIndex = profile.CreatedIndex
	q := s.inquiry()
	page, err := q.page(ctx, scanQuery{account, f, after, limit}, q.fullPage)
	q.postponeRetries(ctx, account, page.Records...)
	page.Coverage = withUnknownEnds(page.Coverage, page.Records...) // a job sends these, and lacks nothing
	return page, err
}

// fits reports whether an event matches a filter. If the filter names a profile, fits first removes from rec the
// deliveries to earlier profiles with that id.
func (s *Service) fits(f *event.Filter, rec *event.Record) (bool, error) {
	if f.ProfileIndex != 0 {
		profile, err := s.currentProfile(rec.Account, f.ProfileID)
		if err != nil {
			return false, err
		}
		rec.Deliveries = slices.DeleteFunc(slices.Clone(rec.Deliveries), func(d event.Delivery) bool {
			return d.ProfileID == f.ProfileID && namesake(&profile, rec, &d)
		})
	}
	// The outbox finds an event by its content until the erasure has come to it.
	unfound := rec.Erased && f.Search != "" && !event.NewTerm(f.Search).InRecord(rec)
	return rec.Channel != "" && !unfound && f.MatchesRecord(rec, rec.AcceptedAt), nil
}

// page returns the result of search, with what it may lack.
func (q *inquiry) page(ctx context.Context, x scanQuery, search func(context.Context, scanQuery) (event.Page, error)) (event.Page, error) {
	q.catchUp(ctx, x.Account)
	page, err := search(ctx, x)
	switch f := &x.Filter; {
	case err != nil:
		return event.Page{}, err
	case f.Search == "" && f.EventID != "" && len(page.Records) == 1:
		page.Coverage = q.coverageOf(ctx, &page.Records[0])
	default:
		page.Coverage = q.coverage(ctx, x.Account, f, page.Next.AcceptedAt, x.After.AcceptedAt)
	}
	page.Unreachable = q.unreachable()
	return page, nil
}

// fullPage searches until it has x.Limit events, the list ends, or FillTime is over.
func (q *inquiry) fullPage(ctx context.Context, x scanQuery) (page event.Page, _ error) {
	for end := time.Now().Add(FillTime); ; {
		more, err := q.search(ctx, x)
		if err != nil {
			return page, err
		}
		page.Records, page.Next = append(page.Records, more.Records...), more.Next
		x.After, x.Limit = more.Next, x.Limit-len(more.Records)
		if x.After == (event.Ref{}) || x.Limit <= 0 || !inTime(ctx, end) {
			return page, nil
		}
	}
}

func inTime(ctx context.Context, end time.Time) bool {
	return ctx.Err() == nil && time.Now().Before(end)
}

// search returns the next events that fit x, as far as every source has looked. With sources, which must be
// narrower than x.Filter, it looks only for the events that one of these selects.
func (q *inquiry) search(ctx context.Context, x scanQuery, sources ...event.Filter) (page event.Page, _ error) {
	scan := q.scan
	switch {
	case x.Filter.Search != "":
		scan = q.scanForValue
	case x.Filter.EventID != "":
		return q.searchID(ctx, x)
	}
	if sources == nil {
		sources = []event.Filter{x.Filter}
	}
	var scans []event.Scan
	for _, f := range sources {
		found, err := readAll(ctx, q, scanQuery{x.Account, f, x.After, x.Limit}, scan)
		if err != nil {
			return page, err
		}
		scans = append(scans, found...)
	}
	refs, next := timeline.Merge(scans, x.Limit)
	records, err := q.fitting(ctx, x.Account, &x.Filter, refs)
	return event.Page{Records: records, Next: next}, err
}

// readAll runs pass through inquiry.read, and returns the results of all its calls.
func readAll[T any](ctx context.Context, q *inquiry, x scanQuery, pass func(context.Context, scanQuery) ([]T, error)) (all []T, err error) {
	err = q.read(ctx, func() error {
		found, err := pass(ctx, x)
		all = append(all, found...)
		return err
	})
	return all, err
}

// scan asks the outbox and the logs of all nodes which events fit.
func (q *inquiry) scan(ctx context.Context, x scanQuery) (scans []event.Scan, err error) {
	for _, store := range q.s.o.Outbox.Of(x.Account) {
		if x.Filter.Status == event.OnlyUnmatched {
			break
		}
		pending, err := store.Scan(x.Account, &x.Filter, x.After, x.Limit)
		if err != nil {
			return nil, err
		}
		scans = append(scans, pending)
	}
	if s := x.Filter.Status; s == event.StatusPending || s == event.StatusRetrying { // INV query-pending-from-outbox
		return scans, nil
	}
	logged, err := q.s.serveScan(ctx, x)
	if err != nil {
		return nil, err
	}
	ask(ctx, q, methodScan, x, func(found event.Scan) { scans = append(scans, found) })
	return append(scans, logged), nil
}

// fitting returns the events of refs that fit as all nodes know them.
func (q *inquiry) fitting(ctx context.Context, account string, f *event.Filter, refs []event.Ref) (records []event.Record, err error) {
	ids := make([]string, len(refs))
	for i, r := range refs {
		ids[i] = r.EventID
	}
	byID, err := q.records(ctx, account, ids)
	if err != nil {
		return nil, err
	}
	return q.pick(ctx, f, refs, byID)
}

// pick returns the events at refs that match f. byID has their records as gathered from all nodes.
func (q *inquiry) pick(ctx context.Context, f *event.Filter, refs []event.Ref, byID map[string]*event.Record) (records []event.Record, _ error) {
	for _, r := range refs {
		rec, err := q.listedAt(ctx, byID[r.EventID], r)
		if err != nil {
			return nil, err
		}
		if ok, err := q.s.fits(f, &rec); err != nil {
			return nil, err
		} else if ok {
			records = append(records, q.forClient(rec))
		}
	}
	return records, nil
}

// searchID finds the events with the id in x through the index of ids, without scanning the event list.
func (q *inquiry) searchID(ctx context.Context, x scanQuery) (page event.Page, err error) {
	id := x.Filter.EventID
	byID, err := q.records(ctx, x.Account, []string{id})
	if err != nil || byID[id].Channel == "" {
		return page, err
	}
	refs, err := q.positionsOf(ctx, x)
	if err != nil {
		return page, err
	}
	refs = slices.DeleteFunc(append(refs, hitOf(byID[id]).Ref), func(r event.Ref) bool { return r.EventID != id || !r.After(x.After) })
	refs, page.Next = timeline.Merge([]event.Scan{{Refs: refs, Done: true}}, max(1, x.Limit))
	page.Records, err = q.pick(ctx, &x.Filter, refs, byID)
	return page, err
}

// serveScan answers methodScan.
func (s *Service) serveScan(_ context.Context, q scanQuery) (event.Scan, error) {
	var logs []Log
	if q.Filter.Status != event.OnlyUnmatched {
		logs = append(logs, s.o.Attempts)
	}
	if q.Filter.TakesUnmatched() {
		logs = append(logs, s.o.Unmatched)
	}
	var scans []event.Scan
	for _, log := range logs {
		scan, err := log.Scan(q.Account, &q.Filter, q.After, q.Limit)
		if err != nil {
			return event.Scan{}, err
		}
		scans = append(scans, scan)
	}
	refs, next := timeline.Merge(scans, max(1, q.Limit))
	return event.Scan{Refs: refs, Upto: next, Done: next == event.Ref{}}, nil
}

// serveLookups answers methodLookups: without payloads, headers and answers of
// receivers, which a list does not show.
func (s *Service) serveLookups(_ context.Context, q lookupsQuery) ([]event.Record, error) {
	lookup := s.lookup
	if q.History {
		lookup = s.o.LookupHistory
	}
	var out []event.Record
	for _, id := range q.IDs {
		rec, ok, err := lookup(q.Account, id)
		if err != nil {
			return nil, err
		}
		if !ok {
			continue
		}
		rec.Payload = nil
		exposeFinalStatus(&rec)
		for i := range rec.Deliveries {
			for j := range rec.Deliveries[i].Attempts {
				a := &rec.Deliveries[i].Attempts[j]
				a.Response, a.RequestHeaders, a.ResponseHeaders, a.HeadersCut = "", nil, nil, false
			}
		}
		out = append(out, rec)
	}
	return out, nil
}
