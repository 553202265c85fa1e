package query

import (
	"fmt"
	"slices"
	"testing"

	"example.com/belfry/dispatch/event"
	"example.com/belfry/dispatch/index"
	"example.com/belfry/fsm/model"
)

// plainList has the profile p of that many accounts.
type plainList int

func (n plainList) Changes() uint64 { return uint64(n) }

func (n plainList) Profiles(string) (all []event.WebhookHealth) {
	for i := range n {
		all = append(all, event.WebhookHealth{Account: fmt.Sprint("a", i), ProfileID: "p", Remedy: "Change it."})
	}
	return all
}

// They are listed without having events, and a change shows at once.
func TestHealth_plainHTTP(t *testing.T) {
	t.Parallel()
	n, of := newTwoNodes(t).peers["n1"], map[string]model.Profile{"a0": {Paused: true}}
	n.o.Config, n.o.Index, n.o.PlainHTTP = switchboard{of: of}, index.New(), plainList(2)
	n.o.Index.Committed(switchView{of: of}, model.ChangeSet{Changes: []model.Change{{Entity: model.EntityProfile, Account: "a0", ID: "p"}}})
	want := []event.WebhookHealth{
		{Account: "a1", ProfileID: "p", Trouble: event.TroublePlainHTTP, Remedy: "Change it."},
		{Account: "a0", ProfileID: "p", Trouble: event.TroublePaused, Remedy: "Change it."},
	}
	if h, err := n.Health(""); err != nil || !slices.Equal(h.Webhooks, want) || h.PlainHTTP != 1 {
		t.Errorf("%+v, %v", h, err)
	}
	for _, count := range []int{MaxHealth, MaxHealth + 1} {
		n.o.PlainHTTP = plainList(count)
		if h, err := n.Health(""); err != nil || len(h.Webhooks) != MaxHealth || h.PlainHTTP != count-1 || h.Truncated != (count > MaxHealth) {
			t.Errorf("of %d, %d are listed and %d counted; truncated: %t, %v", count, len(h.Webhooks), h.PlainHTTP, h.Truncated, err)
		}
	}
}
