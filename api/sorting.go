package api

import (
	"context"
	"net/http"
	"time"

	"example.com/belfry/dispatch/event"
	"example.com/belfry/fsm/model"
)

// SortedLists reads the lists of ConfigReader in other orders. It refuses a list of
// more than model.MaxSorted objects with CodeInvalid.
type SortedLists interface {
	SortedSubscriptions(account, channel string, f model.SubscriptionFilter, o model.Order) (model.Page[model.Subscription], error)
	SortedProfiles(account string, f model.ProfileFilter, o model.Order) (model.Page[model.Profile], error)
	SortedSecurity(account string, f model.SecurityFilter, o model.Order) (model.Page[model.Security], error)
	SortedAccounts(o model.Order) (model.Page[model.Account], error)
	SortedKeys(account string, o model.Order) (model.Page[model.Key], error)
	SortedUsers(account string, o model.Order) (model.Page[model.User], error)
}

// sorts reports whether a list is asked for in another order than newest first.
func (r *request) sorts() bool { return r.query.Has("sortBy") }

// answerSorted answers with a page of a sorted list. keys are those that the list
// has besides name and creation.
func answerSorted[T, W any](r *request, l listing, toWire func(T) W, page func(SortedLists, model.Order) (model.Page[T], error), keys ...model.SortKey) error {
	o, err := l.lists.order(r, l, append(keys, model.SortName, model.SortCreated))
	if err != nil {
		return err
	}
	p, err := inTurn(r, l.lists.turns, func() (model.Page[T], error) { return page(l.lists.sorted, o) })
	if err != nil {
		return err
	}
	return r.json(http.StatusOK, envelope(p, toWire))
}

// Sorting holds a whole list in memory: maxSorting lists are sorted at a time, and
// accounts wait in turns, for sortingWait at most.
const (
	maxSorting  = 2
	sortingWait = 10 * time.Second
)

func inTurn[T any](r *request, turns *model.Turns, sort func() (T, error)) (none T, _ error) {
	ctx, cancel := context.WithTimeout(r.ctx(), sortingWait)
	defer cancel()
	if turns.Take(ctx, r.caller.account) != nil {
		return none, model.Errorf(model.CodeLimit, "this server is busy sorting other lists: try again, or omit sortBy")
	}
	defer turns.Give()
	return sort()
}

// order reads sortBy and direction.
func (ls *lister) order(r *request, l listing, keys []model.SortKey) (model.Order, error) {
	q := r.strictQuery()
	o := model.Order{By: choice(q, "sortBy", keys...), Descending: choice(q, "direction", "ASC", "DESC") == "DESC", Page: l.page, Size: l.size}
	if l.cursor {
		q.v.Add("sortBy", "cannot be combined with cursor, which always lists the newest first")
	}
	byActivity := o.By == model.SortHealth || o.By == model.SortLastDelivery
	switch err := q.v.Err(); {
	case err != nil:
		return o, err
	case ls.sorted == nil || byActivity && ls.activities == nil:
		return o, model.Errorf(model.CodeUnavailable, "this node cannot sort lists: omit sortBy")
	case !byActivity:
		return o, nil
	case !model.ScopeEventsRead.Allows(r.caller.scopes):
		return o, model.Errorf(model.CodeForbidden, "sortBy=%s requires the scope %s", o.By, model.ScopeEventsRead)
	}
	latest, _ := ls.activities.Activity(r.ctx(), r.caller.account, nil) // what only an absent node knows sorts as idle
	if o.By == model.SortLastDelivery {
		o.Rank = func(id string, _ bool) int64 { return latest[id].DeliveredAt.UnixMicro() }
		return o, nil
	}
	troubles, complete, err := ls.troublesOf(r.caller.account)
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
