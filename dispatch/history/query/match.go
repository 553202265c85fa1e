package query

import (
	"cmp"
	"context"
	"fmt"
	"iter"
	"maps"
	"slices"

	"example.com/belfry/dispatch/event"
	"example.com/belfry/dispatch/expr"
	"example.com/belfry/dispatch/index"
	"example.com/belfry/fsm/model"
	"example.com/belfry/fsm/model/routing"
)

// Match explains, from this node's config, where an event would go.
func (s *Service) Match(ctx context.Context, e *event.Event) (r event.MatchReport, err error) {
	filters := index.Filters{Work: s.o.Processors.Begin(ctx, e.Account, expr.ForPeople)}
	defer func() { err = cmp.Or(filters.Work.End(), err) }()
	targets, lost := s.o.Index.Snapshot().Preview(e, &filters)
	matched, undecided := map[string]bool{}, map[string]bool{}
	for _, t := range targets {
		if t.Undecided != nil {
			undecided[t.ProfileID] = true
			continue
		}
		note := ""
		if p, err := s.o.Config.Profile(e.Account, t.ProfileID); err == nil {
			note = haltNote(&p)
		}
		for _, id := range t.SubscriptionIDs {
			matched[id] = true
			r.Matched = append(r.Matched, event.MatchedSubscription{SubscriptionID: id, ProfileID: t.ProfileID, Note: note})
		}
	}
	slices.SortFunc(r.Matched, func(a, b event.MatchedSubscription) int { return cmp.Compare(a.SubscriptionID, b.SubscriptionID) })
	for sub, err := range s.losersFirst(e, lost) {
		switch {
		case err != nil:
			return r, err
		case matched[sub.ID]:
			continue
		case len(r.Unmatched) == event.MaxUnmatched:
			r.More = true
			return r, nil
		}
		u := event.UnmatchedSubscription{SubscriptionID: sub.ID, ProfileID: sub.ProfileID, Reasons: filters.Explain(&sub, e)}
		if err := filters.Failed[sub.ID]; err != nil && len(u.Reasons) == 0 { // together with others it exceeds a limit
			u.Reasons = []string{"filter: fails (" + err.Error() + ")"}
		}
		if loss, ok := lost[sub.ID]; ok && len(u.Reasons) == 0 {
			u.LostTo = loss.Winner
			u.Reasons = []string{fmt.Sprintf("group: %s wins in %s, because %s", loss.Winner, routing.GroupName(sub.GroupID), loss.Why)}
		} else if p, err := s.o.Config.Profile(e.Account, sub.ProfileID); err == nil && p.Intake() == model.IntakeSkip {
			u.Reasons = append(u.Reasons, "endpoint: is disabled, so new events are skipped; enable it and recover them")
		} else if undecided[sub.ProfileID] && filters.Failed[sub.ID] != nil {
			u.Reasons = append(u.Reasons, "filter: has failed, so the event becomes a dead letter")
		}
		r.Unmatched = append(r.Unmatched, u)
	}
	return r, nil
}

// losersFirst yields the subscriptions of an event's channel. Those that lost come first, so that a
// truncated report has them.
func (s *Service) losersFirst(e *event.Event, lost map[string]index.Loss) iter.Seq2[model.Subscription, error] {
	return func(yield func(model.Subscription, error) bool) {
		for _, id := range slices.Sorted(maps.Keys(lost)) {
			if sub, err := s.o.Subscription(e.Account, e.Channel, id); model.CodeOf(err) != model.CodeNotFound && !yield(sub, err) {
				return
			}
		}
		for sub, err := range eachOf(func(page int) (model.Page[model.Subscription], error) {
			return s.o.Config.ListSubscriptions(e.Account, e.Channel, model.SubscriptionFilter{}, page, pageSize)
		}) {
			if _, done := lost[sub.ID]; !done && !yield(sub, err) {
				return
			}
		}
	}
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
