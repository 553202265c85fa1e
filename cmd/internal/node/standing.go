package node

import (
	"context"
	"slices"

	"example.com/belfry/dispatch"
	"example.com/belfry/fsm/model"
)

var _ dispatch.AccountReader = (*resolver)(nil)

// ReadAccount returns the account with that EventName. CodeNotFound: it was deleted.
func (r *resolver) ReadAccount(account string) (model.Account, error) {
	a, err := r.config.Account(model.AccountOf(account))
	if err == nil && a.EventName() != account {
		return model.Account{}, model.Errorf(model.CodeNotFound, "the account was deleted")
	}
	return a, err
}

// disabled reports whether the account with that EventName is.
func (r *resolver) disabled(account string) bool {
	a, err := r.ReadAccount(account)
	return err == nil && a.Disabled
}

// deletedAmong returns those accounts, by EventName, that are deleted. A node that is behind does
// not know a new account either, so it catches up before it says so.
func (r *resolver) deletedAmong(ctx context.Context, accounts []string, catchUp func(context.Context) error) ([]string, error) {
	exists := func(account string) bool { return model.CodeOf(r.Account(account)) != model.CodeNotFound }
	if accounts = slices.DeleteFunc(accounts, exists); len(accounts) == 0 {
		return nil, nil
	}
	if err := catchUp(ctx); err != nil {
		return nil, err
	}
	return slices.DeleteFunc(accounts, exists), nil
}
