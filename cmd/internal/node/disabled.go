package node

import (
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
