package tenant

import (
	"context"
	"time"

	"example.com/belfry/dispatch/event"
	"example.com/belfry/fsm/model"
)

// Stats implements the API's Watcher. Deleted accounts count in the total of all, but are not listed.
func (q Queries) Stats(ctx context.Context, account string, window time.Duration) (event.Stats, error) {
	st, err := q.Service.Stats(ctx, q.name(account), window)
	st.Accounts = firstKept(st.Accounts, len(st.Accounts), func(a *event.AccountStats) bool { return q.identify(&a.Account, &a.AccountName) })
	return st, err
}

// Series implements the API's Watcher.
func (q Queries) Series(ctx context.Context, account, profileID string, window time.Duration) (event.Series, error) {
	return q.Service.Series(ctx, q.name(account), profileID, window)
}

// Usage implements the API's Watcher. That of a deleted account is only among that of all.
func (q Queries) Usage(ctx context.Context, account string, first, last time.Time) event.Usage {
	u := q.Service.Usage(ctx, q.name(account), first, last)
	days := u.Days
	u.Days = func(yield func(event.UsageDay) bool) {
		var of string
		var known event.UsageDay
		for d := range days {
			if d.Account != of {
				of, known.Account = d.Account, d.Account
				known.AccountDeleted = !q.identify(&known.Account, &known.AccountName)
			}
			d.Account, d.AccountName, d.AccountDeleted = known.Account, known.AccountName, known.AccountDeleted
			if !yield(d) {
				return
			}
		}
	}
	return u
}

// identify replaces an EventName with the id of its account and sets the account's name.
// It returns false if the account was deleted.
func (q Queries) identify(account, name *string) bool {
	a, err := Lookup(q.Config, *account)
	*account, *name = model.AccountOf(*account), a.Name
	return model.CodeOf(err) != model.CodeNotFound
}
