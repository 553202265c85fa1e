package index

import (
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
	// Failed has, by subscription id, why a filter could not decide. The event passed these.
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
