package publish

import (
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"example.com/belfry/dispatch/dispatchtest"
	"example.com/belfry/dispatch/event"
	"example.com/belfry/dispatch/outbox"
	"example.com/belfry/fsm/model"
)

// inGroups is atDesk with event groups that can be added to. Of four, the account acme is in
// group 3 (of two in 1), bolt in 2 and mill in 0.
func inGroups(t *testing.T, f func(d *desk, gs *dispatchtest.Groups)) {
	t.Helper()
	var gs *dispatchtest.Groups
	atDesk(t, func(d *desk) {
		gs = dispatchtest.NewGroups(d.t, d.group)
		d.opts.Groups, d.opts.Admission.MaxAccountBacklog = gs.Set, 5
		for _, account := range []string{"acme", "bolt", "mill"} {
			d.subscribeIn(account, account, "p")
		}
	}, func(d *desk) { f(d, gs) })
}

func (d *desk) wantReceipts(want string, es ...*event.Event) {
	d.t.Helper()
	publish := d.must
	if strings.Contains(want, "!") {
		publish = d.leniently
	}
	if got := publish(es...); got != want {
		d.t.Errorf("receipts %s, want %s", got, want)
	}
}

func (d *desk) wantPendingIn(gs *dispatchtest.Groups, want ...int) {
	d.t.Helper()
	for g, s := range gs.Stores() {
		if s.Pending() != want[g] {
			d.t.Errorf("%d are pending in group %d, want %d", s.Pending(), g, want[g])
		}
	}
}

func delivery(account, id string) *event.Event { return of(account, sms("DELIVERY", id, `{}`)) }

// INV publish-ids-across-groups; the limit of the backlog is for all groups too.
func TestPublish_idsAcrossGroups(t *testing.T) {
	inGroups(t, func(d *desk, gs *dispatchtest.Groups) {
		d.must(delivery("acme", "1"))
		gs.Grow(2)
		d.wantReceipts("DUPLICATE/1 ACCEPTED/1", delivery("acme", "1"), delivery("acme", "2"))
		gs.Grow(4)
		d.wantReceipts("DUPLICATE/1 DUPLICATE/1", delivery("acme", "1"), delivery("acme", "2"))
		d.wantReceipts("DUPLICATE/1! DUPLICATE/1! ACCEPTED/1", sms("DELIVERY", "1", `{"a":1}`), sms("CLICK", "2", `{}`), delivery("acme", "3"))
		d.wantReceipts("DUPLICATE/1! ACCEPTED/1 ACCEPTED/1", sms("DELIVERY", "3", `{"a":1}`), delivery("bolt", "1"), delivery("acme", "4"))
		d.wantPendingIn(gs, 1, 1, 1, 2)
		d.must(delivery("acme", "5"))
		_, err := d.publish(delivery("acme", "6"))
		d.wantError(err, model.CodeLimit)
	})
}

func TestPublish_idEndsInAnIdleGroup(t *testing.T) {
	inGroups(t, func(d *desk, gs *dispatchtest.Groups) {
		d.must(delivery("acme", "1"))
		gs.Grow(2)
		ds, _ := gs.Event("acme", "1")
		gs.Must(0, &outbox.Settle{At: time.Now(), Settlements: []outbox.Settlement{{DeliveryID: ds[0].ID, Partition: ds[0].Partition, Status: event.StatusDelivered, Attempt: 1}}})
		time.Sleep(DefaultIdempotencyWindow - time.Second)
		d.wantReceipts("DUPLICATE/1", delivery("acme", "1"))
		time.Sleep(time.Second)
		d.wantReceipts("ACCEPTED/1", delivery("acme", "1"))
	})
}

// A request is on its way to the old group while the fence passes it, and the client's
// retry is accepted by the new one.
func TestPublish_overtakenByTheFence(t *testing.T) {
	var gs *dispatchtest.Groups
	atDesk(t, func(d *desk) {
		gs = dispatchtest.NewGroups(d.t, d.group)
		d.opts.Groups = outbox.NewSet(d.store, func(g int) outbox.Proposer {
			if g == 0 {
				return dispatchtest.Slow{Proposer: d.group, Delay: time.Second}
			}
			return gs.Logs[g]
		})
		d.subscribeIn("acme", "s1", "p")
		d.subscribeIn("mill", "s2", "p")
	}, func(d *desk) {
		var slow sync.WaitGroup
		slow.Go(func() {
			d.wantReceipts("ACCEPTED/1 DUPLICATE/1 ACCEPTED/1", delivery("mill", "1"), delivery("acme", "1"), delivery("acme", ""))
		})
		synctest.Wait()
		gs.Grow(2)
		d.wantReceipts("ACCEPTED/1", delivery("acme", "1"))
		slow.Wait()
		d.wantPendingIn(gs, 1, 2)
	})
}

// INV publish-partial-is-unknown.
func TestPublish_partOfARequestFails(t *testing.T) {
	inGroups(t, func(d *desk, gs *dispatchtest.Groups) {
		gs.Grow(4)
		fails := func(group int, code model.Code) {
			gs.Logs[group].Set(func(outbox.Command) (bool, error) { return false, model.Errorf(code, "no leader") })
		}
		ends := func(want model.Code) {
			d.t.Helper()
			_, err := d.publish(delivery("acme", "1"), delivery("bolt", "1"))
			d.wantError(err, want)
		}
		fails(2, model.CodeUnavailable)
		fails(3, model.CodeUnavailable)
		ends(model.CodeUnavailable)
		fails(3, model.CodeUnknownOutcome)
		ends(model.CodeUnknownOutcome)
		gs.Logs[3].Set(nil)
		ends(model.CodeUnknownOutcome)
		gs.Logs[2].Set(nil)
		d.wantReceipts("DUPLICATE/1 ACCEPTED/1", delivery("acme", "1"), delivery("bolt", "1"))
		synctest.Wait()
		if d.p.held != (load{}) || len(d.p.of) > 0 {
			d.t.Errorf("in the end %+v are held, by %v", d.p.held, d.p.of)
		}
	})
}

// INV outbox-used-from-min-level: events that move to a new group are accepted by today's rules, although its
// leader has not raised it, and this node opens it only when the proposal comes.
func TestPublish_groupNotOpenYet(t *testing.T) {
	atDesk(t, func(d *desk) {
		d.subscribeIn("acme", "s", "p")
		second := sync.OnceValue(func() *dispatchtest.Group {
			s, err := d.opts.Groups.Add()
			if err != nil {
				d.t.Error(err)
			}
			return &dispatchtest.Group{Stores: []*outbox.Store{s}}
		})
		d.opts.Groups = outbox.NewSet(d.store, func(g int) outbox.Proposer {
			if g == 0 {
				return d
			}
			return second()
		})
		d.opts.Groups.Levels.Config = func() (uint64, error) { return model.FeatureLevel, nil }
		d.t.Cleanup(func() { _ = d.opts.Groups.Close() })
	}, func(d *desk) {
		if _, _, err := d.group.Propose(d.t.Context(), outbox.Encode(&outbox.Fence{Count: 2})); err != nil {
			d.t.Fatal(err)
		}
		d.wantReceipts("ACCEPTED/1", delivery("acme", "1"))
		if s := d.opts.Groups.Store(1); s.Level() != model.FeatureLevel || s.Pending() != 1 {
			d.t.Errorf("the new group has level %d and %d deliveries", s.Level(), s.Pending())
		}
	})
}
