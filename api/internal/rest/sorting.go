package rest

import (
	"context"
	"time"

	"example.com/belfry/dispatch/event"
	"example.com/belfry/fsm/model"
)

// Sorts reports whether a list is asked for in another order than newest first.
func (r *Request) Sorts() bool { return r.Query.Has("sortBy") }

// RespondSorted answers with a page of a sorted list. keys are those that the list
// has besides name and creation.
func RespondSorted[T, W any](r *Request, l Listing, toWire func(T) W, page func(model.Order) (model.Page[T], error), keys ...model.SortKey) error {
	o, err := l.lists.order(r, l, append(keys, model.SortName, model.SortCreated))
	if err != nil {
		return err
	}
	p, err := inTurn(r, l.lists.turns, func() (model.Page[T], error) { return page(o) })
	if err != nil {
		return err
	}
	return RespondPage(r, p, toWire)
}

// Sorting holds a whole list in memory: maxSorting lists are sorted at a time, and
// accounts wait in turns, for sortingWait at most.
const (
	maxSorting  = 2
	sortingWait = 10 * time.Second
)

func inTurn[T any](r *Request, turns *model.Turns, sort func() (T, error)) (none T, _ error) {
	ctx, cancel := context.WithTimeout(r.Context(), sortingWait)
	defer cancel()
	if turns.Take(ctx, r.Caller.Account) != nil {
		return none, model.Errorf(model.CodeLimit, "this server is busy sorting other lists: try again, or omit sortBy")
	}
	defer turns.Give()
	return sort()
}

// order reads sortBy and direction.
func (ls *Lister) order(r *Request, l Listing, keys []model.SortKey) (model.Order, error) {
	q := r.StrictQuery()
	o := model.Order{By: Choice(q, "sortBy", keys...), Descending: Choice(q, "direction", "ASC", "DESC") == "DESC", Page: l.page, Size: l.size}
	if l.Cursor {
		q.Violations.Add("sortBy", "cannot be combined with cursor, which always lists the newest first")
	}
	byActivity := o.By == model.SortHealth || o.By == model.SortLastDelivery
	switch err := q.Violations.Err(); {
	case err != nil:
		return o, err
	case !byActivity:
		return o, nil
	case !model.ScopeEventsRead.Allows(r.Caller.Scopes):
		return o, model.Errorf(model.CodeForbidden, "sortBy=%s requires the scope %s", o.By, model.ScopeEventsRead)
	}
	latest, _ := ls.destinations.Activity(r.Context(), r.Caller.Account, nil) // what only an absent node knows sorts as idle
	if o.By == model.SortLastDelivery {
		o.Rank = func(id string, _ bool) int64 { return latest[id].DeliveredAt.UnixMicro() }
		return o, nil
	}
	troubles, complete, err := ls.troublesOf(r.Caller.Account)
	o.Rank = func(id string, disabled bool) int64 {
		trouble := troubles[id]
		if trouble == "" && !complete && !disabled && !latest[id].FailingSince.IsZero() {
			trouble = event.TroubleFailing
		}
		return healthRank(trouble, latest[id], disabled)
	}
	return o, err
}

// healthRank puts the worst first: failing, not tried since it failed, in other trouble, disabled, idle, healthy.
func healthRank(trouble event.Trouble, a event.Activity, disabled bool) int64 {
	switch {
	case trouble == event.TroubleFailing:
		return 0
	case disabled:
		return 3
	case trouble != "":
		return 2
	case a.Failing():
		return 1
	case a.DeliveredAt.IsZero():
		return 4
	}
	return 5
}

// troublesOf has the troubles of an account's webhooks by profile; complete: of all that have one.
func (ls *Lister) troublesOf(account string) (troubles map[string]event.Trouble, complete bool, err error) {
	h, err := ls.health.Health(account, MaxSearch)
	troubles = map[string]event.Trouble{}
	for _, w := range h.Webhooks {
		troubles[w.ProfileID] = w.Trouble
		if w.DisabledReason != "" { // disabled because it failed
			troubles[w.ProfileID] = event.TroubleFailing
		}
	}
	return troubles, !h.Truncated, err
}
