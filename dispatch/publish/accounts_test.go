package publish

import (
	"errors"
	"fmt"
	"maps"
	"slices"
	"testing"

	"example.com/belfry/dispatch/event"
	"example.com/belfry/fsm/model"
)

// follows notes what the live tails of the accounts that are followed get.
type follows struct {
	accounts []string
	seen     []string
}

func (f *follows) Wanted(account string) bool { return slices.Contains(f.accounts, account) }

func (f *follows) Append(account string, e event.TailEntry) {
	f.seen = append(f.seen, account+"/"+e.EventID)
}

// of gives an event to another account.
func of(account string, e *event.Event) *event.Event {
	e.Account = account
	return e
}

// subscribeIn lets a subscription of an account take delivery reports.
func (d *desk) subscribeIn(account, id, profile string) {
	d.config.index++
	d.config.byID[id] = model.Subscription{Account: account, Channel: "SMS", ID: id, ProfileID: profile, Events: []model.EventRef{{Event: "DELIVERY"}}}
	d.index.Committed(d.config, model.ChangeSet{Index: d.config.index, Changes: []model.Change{
		{Entity: model.EntitySubscription, Account: account, Channel: "SMS", ID: id},
	}})
}

// What is known, counted and shown of a request goes by the accounts of its
// events; it is taken whole or not at all.
func TestPublish_severalAccounts(t *testing.T) {
	taken, tail := billed{}, &follows{accounts: []string{"bank"}}
	atDesk(t, func(d *desk) {
		d.opts.Figures = taken
		d.opts.Tail = tail
		d.subscribeIn("acme", "s1", "p1")
		d.subscribeIn("bank", "s2", "p1")
		d.subscribeIn("bank", "s3", "p2")
	}, func(d *desk) {
		t := d.t
		mixed := func(payload string) []*event.Event {
			return []*event.Event{
				sms("DELIVERY", "1", `{}`), of("bank", sms("DELIVERY", "1", payload)), sms("DELIVERY", "2", `{}`), of("shop", sms("DELIVERY", "1", `{}`)),
			}
		}
		if got, want := d.must(mixed(`{"of":"bank"}`)...), "ACCEPTED/1 ACCEPTED/2 ACCEPTED/1 ACCEPTED/0"; got != want {
			t.Errorf("receipts %s, want %s", got, want)
		}
		if got, want := d.must(mixed(`{"of":"bank"}`)...), "DUPLICATE/1 DUPLICATE/2 DUPLICATE/1 DUPLICATE/0"; got != want {
			t.Errorf("once more: %s, want %s", got, want)
		}
		es := append(mixed(`{"of":"another"}`), sms("DELIVERY", "3", `{}`))
		if got, want := d.leniently(es...), "DUPLICATE/1 DUPLICATE/2! DUPLICATE/1 DUPLICATE/0 ACCEPTED/1"; got != want {
			t.Errorf("with a conflict: %s, want %s", got, want)
		}
		if want := map[string]int{"acme": 3, "bank": 1, "shop": 1}; !maps.Equal(taken, want) {
			t.Errorf("counted %v, want %v", taken, want)
		}
		if want := []string{"bank/1"}; !slices.Equal(tail.seen, want) {
			t.Errorf("the tail has %v, want %v", tail.seen, want)
		}
		var pending []string
		for _, e := range d.proposed()[0].Events {
			for _, x := range e.Targets {
				pending = append(pending, fmt.Sprint(e.Event.Account, x.ProfileID, x.SubscriptionIDs))
			}
		}
		if want := []string{"acmep1[s1]", "bankp1[s2]", "bankp2[s3]", "acmep1[s1]"}; !slices.Equal(pending, want) {
			t.Errorf("deliveries: %v, want %v", pending, want)
		}
		if a, b := d.store.Backlog("acme"), d.store.Backlog("bank"); a != 3 || b != 2 {
			t.Errorf("%d deliveries are pending for acme and %d for bank, want 3 and 2", a, b)
		}
	})
}

// INV publish-destinations-independent, across accounts: one whose webhook
// takes nothing keeps no event from the others of a request.
func TestPublish_overflowOfOneAccount(t *testing.T) {
	atDesk(t, func(d *desk) {
		d.opts.Admission.MaxAccountBacklog = 3
		d.subscribeIn("acme", "down", "p")
		d.subscribeIn("bank", "fine", "p")
	}, func(d *desk) {
		t := d.t
		full := func() *event.Event { return sms("DELIVERY", "", `{}`) }
		for range 3 {
			d.must(full())
		}
		if got := d.must(full(), of("bank", full())); got != "ACCEPTED/1 ACCEPTED/1" {
			t.Errorf("together: %s", got)
		}
		if n := d.store.Stats(); n.Pending != 4 || n.DeadLetters != 1 || d.store.Backlog("bank") != 1 {
			t.Errorf("%d deliveries are pending, %d to bank, and %d dead; want 4, 1 and 1", n.Pending, d.store.Backlog("bank"), n.DeadLetters)
		}
		// Another account's event without a subscriber goes nowhere else.
		_, err := d.publish(full(), of("bank", sms("SEEN", "", `{}`)))
		if e, ok := errors.AsType[*model.Error](err); !ok || e.Code != model.CodeLimit {
			t.Errorf("to the full destination alone: %v", err)
		}
	})
}
