package index

import (
	"slices"

	"example.com/belfry/dispatch/event"
	"example.com/belfry/dispatch/expr"
	"example.com/belfry/fsm/model"
)

// filtered is a record with the filter of its subscription, or nil.
type filtered struct {
	record
	filter *expr.Filter
}

// Filters is how the filters went for one event.
type Filters struct {
	// Failed has, by subscription id, why a filter could not decide.
	Failed map[string]error
	// Work is what they are a part of; nil: they take no turns.
	Work *expr.Work

	input  *expr.Input
	asking bool // only whether there are any
	found  bool
}

// Filtered reports whether matching e evaluates a filter.
func (t *Table) Filtered(e *event.Event) bool {
	if s, _ := t.shard(model.AccountOf(e.Account), shardOf(e)); s == nil || s.filters == 0 {
		return false
	}
	f := Filters{asking: true}
	t.MatchWith(nil, e, &f)
	return f.found
}

// Cost is how many steps they took.
func (f *Filters) Cost() uint64 {
	if f.input == nil {
		return 0
	}
	return f.input.Cost()
}

// Passes reports whether e passes the current filter of one of the subscriptions that it was matched with at that
// config index. Their other conditions are not checked again.
func (t *Table) Passes(subscriptionIDs []string, matchedAt uint64, e *event.Event, f *Filters) bool {
	s, _ := t.shard(model.AccountOf(e.Account), shardOf(e))
	q := search{event: e, filters: f}
	return s != nil && slices.ContainsFunc(subscriptionIDs, func(id string) bool {
		r, ref, ok := s.record(t.hash, id)
		return ok && r.created() <= matchedAt && q.passes(s.records.at(ref))
	})
}

// failed returns why the filter of a subscription could not decide, or nil.
func (f *Filters) failed(r record) error {
	if f.Failed == nil {
		return nil
	}
	return f.Failed[r.id()]
}

// decided removes the hits whose filters have failed, if their profile gets the event for another subscription.
func (f *Filters) decided(found []hit) []hit {
	gets := map[string]bool{}
	for _, h := range found {
		profile, _ := h.target()
		gets[profile] = gets[profile] || f.failed(h.record) == nil
	}
	return slices.DeleteFunc(found, func(h hit) bool {
		profile, _ := h.target()
		return gets[profile] && f.failed(h.record) != nil
	})
}

func (f *Filters) pass(r filtered, e *event.Event) bool {
	f.found = true
	if f.asking || f.Work.Err() != nil {
		return false
	}
	if f.input == nil {
		f.input = f.Work.Input(e)
	}
	passes, err := r.filter.Passes(f.input)
	if err != nil {
		if f.Failed == nil {
			f.Failed = map[string]error{}
		}
		f.Failed[r.id()] = err
	}
	return passes
}
