package query

import (
	"context"
	"errors"
	"slices"
	"sync"
	"time"

	"example.com/belfry/dispatch/event"
	"example.com/belfry/dispatch/outbox"
	"example.com/belfry/fsm/model"
)

// PendingSearch is how long one search reads pending events. It matters while the outbox builds its index, after
// a start.
const PendingSearch = time.Second

// Find returns the newest events with a value, of one account or of event.AnyAccount.
// Unlike a page of Search it has all that was found, however far each source has looked.
func (s *Service) Find(ctx context.Context, account, text string, limit int) (event.Found, error) {
	q, x := s.inquiry(), scanQuery{Account: account, Filter: event.Filter{Search: text}, Limit: limit}
	q.catchUp(ctx, account)
	out, err := q.newest(ctx, x)
	if err != nil {
		return out, err
	}
	var oldest time.Time
	if n := len(out.Records); out.More && n >= max(1, limit) {
		oldest = out.Records[n-1].AcceptedAt
	}
	out.Coverage = withUnknownEnds(q.coverage(ctx, account, &x.Filter, oldest, time.Time{}), out.Records...)
	out.Unreachable = q.unreachable()
	return out, nil
}

func (q *inquiry) newest(ctx context.Context, x scanQuery) (out event.Found, err error) {
	sources, err := readAll(ctx, q, x, q.find)
	if err != nil {
		return out, err
	}
	var hits []event.Hit
	for _, found := range sources {
		hits = append(hits, found.Hits...)
		out.More = out.More || found.Upto != event.Ref{}
	}
	slices.SortFunc(hits, event.Hit.Compare)
	if hits = slices.CompactFunc(hits, func(a, b event.Hit) bool { return a.Compare(b) == 0 }); len(hits) > x.Limit {
		hits, out.More = hits[:x.Limit], true
	}
	refs := map[string][]event.Ref{}
	for _, h := range hits {
		refs[h.Account] = append(refs[h.Account], h.Ref)
	}
	for of := range refs {
		records, err := q.fitting(ctx, of, &event.Filter{Search: x.Filter.Search}, refs[of])
		if err != nil {
			return out, err
		}
		q.postponeRetries(ctx, of, records...)
		out.Records = append(out.Records, records...)
	}
	slices.SortFunc(out.Records, func(a, b event.Record) int { return hitOf(&a).Compare(hitOf(&b)) })
	return out, nil
}

func hitOf(r *event.Record) event.Hit {
	return event.Hit{Account: r.Account, Ref: event.Ref{AcceptedAt: r.AcceptedAt, EventID: r.ID}}
}

// scanForValue is scan for a filter with a Search.
func (q *inquiry) scanForValue(ctx context.Context, x scanQuery) (scans []event.Scan, err error) {
	sources, err := q.find(ctx, x)
	for _, found := range sources {
		scan := event.Scan{Upto: found.Upto, Done: found.Upto == event.Ref{}}
		for _, h := range found.Hits {
			scan.Refs = append(scan.Refs, h.Ref)
		}
		scans = append(scans, scan)
	}
	return scans, err
}

// find asks the logs of all nodes and the outbox.
func (q *inquiry) find(ctx context.Context, x scanQuery) (sources []event.Hits, err error) {
	pending, errOutbox := q.s.findPending(ctx, x) // first: an event that leaves it is in a log afterwards
	var others sync.WaitGroup
	others.Go(func() { ask(ctx, q, methodFind, x, func(found []event.Hits) { sources = append(sources, found...) }) })
	logged, errLogs := q.s.serveFind(ctx, x)
	others.Wait()
	if ctx.Err() != nil {
		return nil, model.Errorf(model.CodeUnavailable, "the request ended before the search finished").WithCause(ctx.Err())
	}
	return slices.Concat(sources, logged, pending), errors.Join(errLogs, errOutbox)
}

// serveFind answers methodFind.
func (s *Service) serveFind(ctx context.Context, q scanQuery) (sources []event.Hits, err error) {
	for _, log := range []Log{s.o.Attempts, s.o.Unmatched} {
		found, err := log.Find(ctx, q.Account, &q.Filter, q.After, max(1, q.Limit))
		if err != nil {
			return nil, err
		}
		sources = append(sources, found)
	}
	return sources, nil
}

// backlog is the pending and dead events of an account in one event group, as far as they
// have been searched.
type backlog struct {
	store   *outbox.Store
	account string
	filter  event.Filter
	found   event.Hits
}

// findPending reads backlogs by turns, so that a long one hides no short one, until
// PendingSearch is over. Those of one account have at least one turn each, so that its
// list moves on.
func (s *Service) findPending(ctx context.Context, q scanQuery) (sources []event.Hits, err error) {
	queue, err := s.backlogs(q)
	if err != nil {
		return nil, err
	}
	end, late := s.o.Now().Add(PendingSearch), false
	for ; len(queue) > 0 && ctx.Err() == nil; queue = queue[1:] {
		b := queue[0]
		if late && q.Account == event.AnyAccount && b.found.Upto == q.After {
			sources = append(sources, event.Hits{Upto: event.Ref{AcceptedAt: end}}) // not begun
			continue
		}
		if err := s.searchers.Take(ctx, q.Account); err != nil {
			return nil, err
		}
		scan, err := b.store.Scan(b.account, &b.filter, b.found.Upto, q.Limit)
		s.searchers.Give()
		if err != nil {
			return nil, err
		}
		for _, ref := range scan.Refs {
			b.found.Hits = append(b.found.Hits, event.Hit{Account: b.account, Ref: ref})
		}
		b.found.Upto = scan.Upto
		late = !s.o.Now().Before(end)
		if !scan.Done && len(b.found.Hits) < q.Limit && !late {
			queue = append(queue, b)
			continue
		}
		if err := errors.Join(b.addByID(), b.addByDelivery(q.After)); err != nil {
			return nil, err
		}
		sources = append(sources, b.found)
	}
	return sources, nil
}

// addByID finds an event by its id in the part that was not read.
func (b *backlog) addByID() error {
	if b.found.Upto == (event.Ref{}) {
		return nil
	}
	id := event.NewTerm(b.filter.Search).String()
	deliveries, err := b.store.Event(b.account, id)
	for i := range deliveries {
		if ref := (event.Ref{AcceptedAt: deliveries[i].AcceptedAt, EventID: id}); ref.After(b.found.Upto) {
			b.found.Hits = append(b.found.Hits, event.Hit{Account: b.account, Ref: ref})
		}
	}
	return err
}

// addByDelivery finds an event by the delivery id of a dead letter, whose history may have expired.
func (b *backlog) addByDelivery(after event.Ref) error {
	d, err := b.store.DeadLetter(b.account, event.NewTerm(b.filter.Search).String())
	if ref := (event.Ref{AcceptedAt: d.AcceptedAt, EventID: d.Event.ID}); err == nil && ref.After(after) {
		b.found.Hits = append(b.found.Hits, event.Hit{Account: b.account, Ref: ref})
	}
	return unless(err, model.CodeNotFound)
}

func (s *Service) backlogs(q scanQuery) (all []*backlog, err error) {
	if q.Filter.Status == event.OnlyUnmatched {
		return nil, nil
	}
	accounts := []string{q.Account}
	if q.Account == event.AnyAccount {
		indexed := q.Filter
		if event.NewTerm(indexed.Search).MayBeURL() { // that of a profile is not in the index
			indexed.Search = ""
		}
		if accounts, err = s.o.Outbox.AccountsWith(&indexed); err != nil {
			return nil, err
		}
	}
	for _, account := range accounts {
		filters, err := s.filtersByURL(account, q.Filter)
		if err != nil {
			return nil, err
		}
		for _, f := range append(filters, q.Filter) {
			for _, store := range s.o.Outbox.Of(account) {
				all = append(all, &backlog{store, account, f, event.Hits{Upto: q.After}})
			}
		}
	}
	return all, nil
}

// filtersByURL has a filter for each profile with the URL that f searches for: a delivery
// has no URL before its first attempt.
func (s *Service) filtersByURL(account string, f event.Filter) (filters []event.Filter, err error) {
	term := event.NewTerm(f.Search)
	if !term.MayBeURL() {
		return nil, nil
	}
	profiles, err := s.o.ListProfiles(model.AccountOf(account), model.ProfileFilter{Search: term.String()}, 0, pageSize)
	for _, p := range profiles.Items {
		if term.FindsURL(p.URL) && (f.ProfileID == "" || f.ProfileID == p.ID) {
			byProfile := f
			byProfile.Search, byProfile.ProfileID, byProfile.ProfileIndex = "", p.ID, p.CreatedIndex
			filters = append(filters, byProfile)
		}
	}
	return filters, err
}
