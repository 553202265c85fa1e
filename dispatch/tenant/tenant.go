// Package tenant translates between the API's account ids and the names under which events are
// stored (model.Account.EventName), so that a deleted account and a later one with the same id
// share no events. [Events] and [Queries] implement the API's interfaces with that translation.
package tenant

import (
	"context"
	"slices"

	"example.com/belfry/dispatch/event"
	"example.com/belfry/fsm/model"
)

// Accounts reads the accounts of the configuration.
type Accounts interface {
	Account(id string) (model.Account, error)
}

// Lookup returns the account with that EventName. CodeNotFound: it was deleted, and
// another may have its id.
func Lookup(config Accounts, name string) (model.Account, error) {
	a, err := config.Account(model.AccountOf(name))
	if err == nil && a.EventName() != name {
		return model.Account{}, model.Errorf(model.CodeNotFound, "the account was deleted")
	}
	return a, err
}

// Deleted returns those EventNames whose accounts are deleted. A node that is behind does
// not know a new account either, so it catches up before it says so.
func Deleted(ctx context.Context, config Accounts, names []string, catchUp func(context.Context) error) ([]string, error) {
	exists := func(name string) bool {
		_, err := Lookup(config, name)
		return model.CodeOf(err) != model.CodeNotFound
	}
	if names = slices.DeleteFunc(names, exists); len(names) == 0 {
		return nil, nil
	}
	if err := catchUp(ctx); err != nil {
		return nil, err
	}
	return slices.DeleteFunc(names, exists), nil
}

// eventName returns the EventName of the account that has the id now.
func eventName(config Accounts, id string) string {
	a, err := config.Account(id)
	if err != nil {
		return id // it was deleted since the caller was authenticated
	}
	return a.EventName()
}

// Puller implements the API's Puller.
type Puller struct {
	Config Accounts
	Next   interface {
		Poll(ctx context.Context, account, profileID string, q event.Poll) (event.PollPage, error)
		Confirm(ctx context.Context, account, profileID, cursor string) (event.Confirmation, error)
	}
}

// Poll implements the API's Puller.
func (p Puller) Poll(ctx context.Context, account, profileID string, q event.Poll) (event.PollPage, error) {
	return p.Next.Poll(ctx, eventName(p.Config, account), profileID, q)
}

// Confirm implements the API's Puller.
func (p Puller) Confirm(ctx context.Context, account, profileID, cursor string) (event.Confirmation, error) {
	return p.Next.Confirm(ctx, eventName(p.Config, account), profileID, cursor)
}
