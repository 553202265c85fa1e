package query

import (
	"cmp"
	"context"
	"iter"
	"slices"

	"example.com/belfry/dispatch/event"
	"example.com/belfry/dispatch/expr"
	"example.com/belfry/dispatch/index"
	"example.com/belfry/fsm/model"
)

// TestProfile makes one attempt from this node.
func (s *Service) TestProfile(ctx context.Context, account, profileID, channel, name string) (event.TestReport, error) {
	report, err := s.o.Deliveries.Test(ctx, account, profileID, channel, name)
	if err == nil && report.Attempt.Outcome == "ok" && s.o.Outbox != nil {
		s.release(ctx, account, profileID)
	}
	return report, err
}

// Match explains, from this node's config, where an event would go.
func (s *Service) Match(ctx context.Context, e *event.Event) (r event.MatchReport, err error) {
	filters := index.Filters{Work: s.o.Processors.Begin(ctx, e.Account, expr.ForPeople)}
	defer func() { err = cmp.Or(filters.Work.End(), err) }()
	table := s.o.Index.Snapshot()
	matched := map[string]bool{}
	for _, t := range table.MatchWith(nil, e, &filters) {
		note := ""
		if p, err := s.o.Config.Profile(e.Account, t.ProfileID); err == nil {
			note = s.haltNote(&p)
		}
		for _, id := range t.SubscriptionIDs {
			matched[id] = true
			note := note
			if err := filters.Failed[id]; err != nil {
				note = "the filter could not be evaluated, so the event is treated as a match: " + err.Error()
			}
			r.Matched = append(r.Matched, event.MatchedSubscription{SubscriptionID: id, ProfileID: t.ProfileID, Note: note})
		}
	}
	slices.SortFunc(r.Matched, func(a, b event.MatchedSubscription) int { return cmp.Compare(a.SubscriptionID, b.SubscriptionID) })
	for sub, err := range eachOf(func(page int) (model.Page[model.Subscription], error) {
		return s.o.Config.ListSubscriptions(e.Account, e.Channel, model.SubscriptionFilter{}, page, pageSize)
	}) {
		switch {
		case err != nil:
			return r, err
		case matched[sub.ID]:
			continue
		case len(r.Unmatched) == event.MaxUnmatched:
			r.More = true
			return r, nil
		}
		reasons := filters.Explain(&sub, e)
		if p, err := s.o.Config.Profile(e.Account, sub.ProfileID); err == nil && p.Intake() == model.IntakeSkip {
			reasons = append(reasons, "profile: is disabled, so new events are skipped; enable it and catch up to send them")
		}
		r.Unmatched = append(r.Unmatched, event.UnmatchedSubscription{SubscriptionID: sub.ID, ProfileID: sub.ProfileID, Reasons: reasons})
	}
	return r, nil
}

// pageSize is how many objects of the config are read at once.
const pageSize = 100

// eachOf runs over everything that a paged list has; an error is the last thing
// that comes.
func eachOf[T any](list func(page int) (model.Page[T], error)) iter.Seq2[T, error] {
	return func(yield func(T, error) bool) {
		for page := 0; ; page++ {
			p, err := list(page)
			if err != nil {
				var none T
				yield(none, err)
				return
			}
			for _, item := range p.Items {
				if !yield(item, nil) {
					return
				}
			}
			if len(p.Items) == 0 || (page+1)*p.Size >= p.Total {
				return
			}
		}
	}
}
