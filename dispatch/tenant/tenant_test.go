package tenant

import (
	"context"
	"errors"
	"slices"
	"testing"

	"example.com/belfry/dispatch/event"
	"example.com/belfry/dispatch/history/query"
	"example.com/belfry/dispatch/stats"
	"example.com/belfry/fsm/model"
)

type accountsOf map[string]model.Account

func (m accountsOf) Account(id string) (model.Account, error) {
	a, ok := m[id]
	if !ok {
		return a, model.Errorf(model.CodeNotFound, "there is no %s", id)
	}
	return a, nil
}

// What an account was owed is nobody's when another one has its id.
func TestLookup(t *testing.T) {
	t.Parallel()
	config := accountsOf{"old": {ID: "old"}, "new": {ID: "new", Generation: 17}}
	for name, want := range map[string]string{"old": "old", "new@17": "new", "new": "", "new@3": "", "old@3": "", "gone": "", "gone@3": ""} {
		a, err := Lookup(config, name)
		if a.ID != want || want == "" && model.CodeOf(err) != model.CodeNotFound || want != "" && err != nil {
			t.Errorf("%s: account %q, %v, want %q", name, a.ID, err, want)
		}
	}
}

// takes notes under which names events are published.
type takes struct {
	Publisher

	accounts []string
}

func (p *takes) Publish(_ context.Context, es []*event.Event) ([]event.Receipt, error) {
	for _, e := range es {
		p.accounts = append(p.accounts, e.Account)
	}
	return make([]event.Receipt, len(es)), nil
}

func (p *takes) Repeats(e *event.Event) bool { return slices.Contains(p.accounts, e.Account) }

func TestEvents(t *testing.T) {
	t.Parallel()
	p := &takes{}
	config := accountsOf{"old": {ID: "old"}, "new": {ID: "new", Generation: 17, Meta: model.Meta{CreatedIndex: 17}}}
	index := uint64(16)
	plane := Events{Queries: Queries{config, query.New(query.Options{Stats: stats.New(stats.Options{})})}, Publisher: p, MatchedAt: func() uint64 { return index }}
	publish := func(account string, want model.Code) {
		t.Helper()
		e := &event.Event{Account: account}
		if _, err := plane.Publish(t.Context(), []*event.Event{e, e}); model.CodeOf(err) != want {
			t.Errorf("%s at %d: %v, want code %q", account, index, err, want)
		}
		if e.Account != account {
			t.Errorf("the caller's event is of %q by now", e.Account)
		}
	}
	publish("old", "")
	publish("new", model.CodeUnavailable) // events are matched against a config without it
	index++
	publish("new", "")
	publish("gone", model.CodeUnavailable)
	of := func(accounts ...string) (es []*event.Event) {
		for _, a := range accounts {
			es = append(es, &event.Event{Account: a})
		}
		return es
	}
	mixed := of("new", "old", "new")
	if _, err := plane.Publish(t.Context(), mixed); err != nil || mixed[0].Account != "new" {
		t.Errorf("events of two accounts: %v; the first of the caller is of %q by now", err, mixed[0].Account)
	}
	_, err := plane.Publish(t.Context(), of("old", "gone"))
	if e, ok := errors.AsType[*model.Error](err); !ok || e.Code != model.CodeUnavailable || e.Field != "/1/accountId" {
		t.Errorf("one of an account that is gone: %v", err)
	}
	if want := []string{"old", "old", "new@17", "new@17", "new@17", "old", "new@17"}; !slices.Equal(p.accounts, want) {
		t.Errorf("published for %v, want %v", p.accounts, want)
	}
	config["old"] = model.Account{ID: "old", Generation: 18}
	for account, want := range map[string]bool{"new": true, "old": false, "gone": false} {
		if plane.Repeats(&event.Event{Account: account}) != want {
			t.Errorf("an event of %s is a repeat: want %t", account, want)
		}
	}
}

func TestDeleted(t *testing.T) {
	t.Parallel()
	accounts := accountsOf{"stays": {ID: "stays"}, "again": {ID: "again", Generation: 7}}
	names := []string{"again", "left", "new", "stays", accounts["again"].EventName()}
	if got, err := Deleted(t.Context(), accounts, slices.Clone(names), func(context.Context) error { return errors.New("no quorum") }); err == nil || got != nil {
		t.Errorf("without catching up: %q, %v", got, err)
	}
	got, err := Deleted(t.Context(), accounts, names, func(context.Context) error {
		accounts["new"] = model.Account{ID: "new"}
		return nil
	})
	if err != nil || !slices.Equal(got, []string{"again", "left"}) {
		t.Errorf("got %q, %v", got, err)
	}
}
