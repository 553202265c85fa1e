package query

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"example.com/belfry/dispatch/event"
	"example.com/belfry/dispatch/index"
	"example.com/belfry/dispatch/internal/outage"
	"example.com/belfry/dispatch/outbox"
	"example.com/belfry/fsm/model"
)

// switchboard has the profile p of each account.
type switchboard struct {
	Config
	of map[string]model.Profile
}

func (b switchboard) Profile(account, _ string) (model.Profile, error) { return b.of[account], nil }

// switchView is a switchboard as the index reads it.
type switchView struct {
	model.View
	of map[string]model.Profile
}

func (v switchView) Profile(account, _ string) (model.Profile, bool) { return v.of[account], true }

// Health needs no figures to list them, so a restart or the passing of time changes nothing.
func TestHealth_haltedProfiles(t *testing.T) {
	t.Parallel()
	c := newTwoNodes(t)
	n, of, at := c.peers["n1"], map[string]model.Profile{}, c.now
	n.o.Config, n.o.Index = switchboard{of: of}, index.New()
	set := func(account string, p model.Profile) {
		of[account] = p
		n.o.Index.Committed(switchView{of: of}, model.ChangeSet{Changes: []model.Change{{Entity: model.EntityProfile, Account: account, ID: "p"}}})
	}
	want := func(account string, disabled int, rows ...string) {
		t.Helper()
		h, err := n.Health(account)
		var got []string
		for _, w := range h.Webhooks {
			got = append(got, fmt.Sprintf("%s %s dead=%d by=%s dated=%v", w.Account, w.Trouble, w.Dead, w.DisabledBy, w.DisabledAt.Equal(at)))
		}
		if err != nil || !slices.Equal(got, rows) || h.Disabled != disabled || h.Failing != 0 {
			t.Errorf("got %q, want %q: %+v, %v", got, rows, h, err)
		}
	}
	set("off", model.Profile{Disabled: true, DisabledBy: "user:ann", DisabledAt: at})
	set("held", model.Profile{Paused: true})
	set("shop", model.Profile{Disabled: true, DisabledReason: model.ReasonGone, Meta: model.Meta{UpdatedAt: at}}) // as feature level 2 stores it
	want("shop", 1, "shop DISABLED dead=0 by=system dated=true")
	c.groups.Must(0, &outbox.Accept{At: c.now, Events: []outbox.AcceptedEvent{
		{Event: event.Event{Account: "shop", ID: "e"}, Targets: []outbox.Target{{DeliveryID: "d", ProfileID: "p"}}, Kept: []int{0}},
	}})
	c.now = c.now.Add(48 * time.Hour)
	const held, off = "held PAUSED dead=0 by= dated=false", "off DISABLED dead=0 by=user:ann dated=true"
	want("", 1, "shop DISABLED dead=1 by=system dated=true", held, off)
	set("shop", model.Profile{Disabled: true, DisabledReason: model.ReasonGone, KeptUntil: at})
	if h, err := n.Health("shop"); err != nil || !h.Webhooks[0].KeptUntil.Equal(at) || h.Webhooks[0].Dead != 1 {
		t.Errorf("a profile that has stopped keeping events: %+v, %v", h, err)
	}
	set("shop", model.Profile{})
	want("", 0, held, off)
}

// What is deleted leaves health before its deliveries are dropped, and a disabled account does not fail.
func TestHealth_deletedAndDisabled(t *testing.T) {
	t.Parallel()
	c := newTwoNodes(t)
	n, accounts, profileGone := c.peers["n1"], map[string]model.Account{}, ""
	n.o.Index = index.New()
	n.o.Account = func(id string) (model.Account, error) { a := accounts[id]; a.ID = id; return a, nil }
	n.o.Profile = func(account, _ string) (p model.Profile, err error) {
		if account == profileGone {
			err = model.Errorf(model.CodeNotFound, "there is no such profile")
		}
		return p, err
	}
	for _, account := range []string{"down", "left", "namesake", "off"} {
		c.pend(account, 0, 2)
		n.o.Stats.Attempt(account, "p", "temporary", 0)
		c.fail(account)
	}
	c.now = c.now.Add(outage.Grace)
	want := func(change model.Change, pending int, rows ...string) {
		t.Helper()
		n.o.Index.Committed(switchView{}, model.ChangeSet{Changes: []model.Change{change}})
		h, err := n.Health("")
		var got []string
		for _, w := range h.Webhooks {
			got = append(got, fmt.Sprint(w.Account, " ", w.Trouble, " ", w.AccountDisabled))
		}
		if err != nil || !slices.Equal(got, rows) || h.Pending != pending || h.Failing != len(rows)-1 {
			t.Errorf("got %q, want %q: %+v, %v", got, rows, h, err)
		}
	}
	accounts["off"] = model.Account{Disabled: true}
	want(model.Change{Entity: model.EntityAccount}, 8, "down FAILING false", "left FAILING false", "namesake FAILING false", "off PAUSED true")
	accounts["namesake"] = model.Account{Generation: 7}
	want(model.Change{Entity: model.EntityAccount}, 6, "down FAILING false", "left FAILING false", "off PAUSED true")
	profileGone = "left"
	want(model.Change{Entity: model.EntityProfile, Deleted: true}, 4, "down FAILING false", "off PAUSED true")
	if st, err := n.Stats(t.Context(), "left", time.Hour); err != nil || len(st.Profiles) > 0 {
		t.Errorf("the figures list %+v, %v", st.Profiles, err)
	}
	if _, err := n.Retry(t.Context(), "off", "p"); model.CodeOf(err) != model.CodeConflict {
		t.Errorf("try now: %v", err)
	}
}
