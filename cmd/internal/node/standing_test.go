package node

import (
	"context"
	"errors"
	"slices"
	"testing"

	"example.com/belfry/fsm/model"
)

// onlyAccounts is a config of which nothing else is read.
type onlyAccounts struct {
	configSource
	accounts accountsOf
}

func (c onlyAccounts) Account(id string) (model.Account, error) { return c.accounts.Account(id) }

func TestResolver_deletedAmong(t *testing.T) {
	t.Parallel()
	accounts := accountsOf{"stays": {ID: "stays"}, "again": {ID: "again", Generation: 7}}
	r, names := &resolver{config: onlyAccounts{accounts: accounts}}, []string{"again", "left", "new", "stays", accounts["again"].EventName()}
	if got, err := r.deletedAmong(t.Context(), slices.Clone(names), func(context.Context) error { return errors.New("no quorum") }); err == nil || got != nil {
		t.Errorf("without catching up: %q, %v", got, err)
	}
	got, err := r.deletedAmong(t.Context(), names, func(context.Context) error {
		accounts["new"] = model.Account{ID: "new"}
		return nil
	})
	if err != nil || !slices.Equal(got, []string{"again", "left"}) {
		t.Errorf("got %q, %v", got, err)
	}
}
