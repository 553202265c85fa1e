package outbox

import (
	"context"
	"fmt"
	"math"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"example.com/belfry/dispatch/event"
	"example.com/belfry/dispatch/outbox/internal/eventindex"
)

// acceptMany accepts events from one number up to another, whose deliveries have their ids. change may be nil.
func acceptMany(d *driver, from, to int, change func(*AcceptedEvent)) {
	c := &Accept{At: testEpoch}
	for i := from; i < to; i++ {
		id := fmt.Sprint("e", i)
		e := AcceptedEvent{
			Event: event.Event{Account: "acme", ID: id, Channel: "SMS", Name: "DELIVERY", Payload: fmt.Appendf(nil, `{"messageId":"m-%d"}`, i)}, Request: i,
			Targets: []Target{{DeliveryID: "d-" + id, ProfileID: "busy", SubscriptionIDs: []string{"all"}}},
		}
		if change != nil {
			change(&e)
		}
		c.Events = append(c.Events, e)
	}
	d.apply(c)
}

func indexAll(t *testing.T, s *Store) {
	t.Helper()
	for more := true; more; {
		var err error
		if more, err = s.indexSome(math.MaxUint64); err != nil {
			t.Fatal(err)
		}
	}
}

// One Scan or page finds an event behind more others than it may read, in memory and in the file.
func TestScan_byIndex(t *testing.T) {
	t.Parallel()
	for _, flushed := range []bool{false, true} {
		d := drive(t, openTest(t, Options{}))
		acceptMany(d, 0, 1, func(e *AcceptedEvent) {
			e.Event.Channel, e.Event.Name, e.Event.EntityID, e.Event.Resource = "EMAIL", "BOUNCE", "shop", "+4915550100001"
			e.Targets, e.Kept = append(e.Targets, Target{DeliveryID: "own", ProfileID: "quiet", SubscriptionIDs: []string{"rare"}}), []int{1}
		})
		d.apply(&Settle{At: testEpoch, Settlements: []Settlement{{DeliveryID: "d-e0", Status: event.StatusRetrying, Attempt: 1, NextAt: testEpoch}}})
		acceptMany(d, 1, MaxScan+2, nil)
		acceptMany(d, MaxScan+2, 2*MaxScan+3, func(e *AcceptedEvent) { e.Kept = []int{0} })
		if flushed {
			if err := d.s.Flush(); err != nil {
				t.Fatal(err)
			}
		}
		indexAll(t, d.s)
		for _, f := range []event.Filter{
			{Search: "M-0"},
			{Search: "0100001"},
			{Channel: "EMAIL"},
			{Name: "BOUNCE"},
			{EntityID: "shop"},
			{Resource: "4915550100001"},
			{ProfileID: "quiet"},
			{SubscriptionID: "rare"},
			{Status: event.StatusRetrying},
			{Status: event.StatusDead, EntityID: "shop"},
		} {
			if x, err := d.s.Scan("acme", &f, event.Ref{}, 10); err != nil || !x.Done || len(x.Refs) != 1 || x.Refs[0].EventID != "e0" {
				t.Errorf("flushed %t, %+v: %+v, %v", flushed, f, x, err)
			}
		}
		for _, f := range []event.DeadFilter{{Channel: "EMAIL"}, {Name: "BOUNCE"}, {EventID: "e0"}} {
			if page, err := d.s.DeadLetters("acme", f, time.Time{}, 10); err != nil || !page.Next.IsZero() || len(page.DeadLetters) != 1 {
				t.Errorf("flushed %t, %+v: %+v, %v", flushed, f, page, err)
			}
		}
	}
}

// A status that the deliveries have left costs no reading.
func TestScan_statusLeft(t *testing.T) {
	t.Parallel()
	d := drive(t, openTest(t, Options{}))
	acceptMany(d, 0, MaxScan+1, nil)
	var ids []string
	for i := range MaxScan + 1 {
		ids = append(ids, fmt.Sprint("d-e", i))
	}
	wantOnly := func(has event.Status) {
		t.Helper()
		for _, status := range append([]event.Status{event.StatusDelivered}, listed...) {
			if x, err := d.s.Scan("acme", &event.Filter{Status: status}, event.Ref{}, 1); err != nil || x.Done != (status != has) {
				t.Errorf("all are %s, and a scan for %s gives %+v, %v", has, status, x, err)
			}
		}
	}
	wantOnly(event.StatusPending)
	for attempt, status := range []event.Status{event.StatusRetrying, event.StatusRetrying, event.StatusDead} {
		c := &Settle{At: testEpoch}
		for _, id := range ids {
			c.Settlements = append(c.Settlements, Settlement{DeliveryID: id, Status: status, Attempt: attempt + 1, NextAt: testEpoch})
		}
		d.apply(c)
		wantOnly(status)
	}
	d.apply(&Revive{At: testEpoch, Account: "acme", IDs: ids})
	wantOnly(event.StatusRetrying)
}

func TestSet_AccountsWith(t *testing.T) {
	t.Parallel()
	set, ds := openSet(t, Options{}, 1)
	d := ds[0]
	want := func(search string, accounts ...string) {
		t.Helper()
		if got, err := set.AccountsWith(&event.Filter{Search: search}); err != nil || !slices.Equal(got, accounts) {
			t.Errorf("%s: %q, %v; want %q", search, got, err, accounts)
		}
	}
	flush := func() {
		t.Helper()
		if err := d.s.Flush(); err != nil {
			t.Fatal(err)
		}
		indexAll(t, d.s)
	}
	common := func(e *AcceptedEvent) { e.Event.User = "common" }
	acceptMany(d, 0, 1, func(e *AcceptedEvent) { e.Event.Account = "bolt" })
	want("m-0", "bolt")
	acceptMany(d, 1, MaxScan+1, common)
	flush()
	want("m-0", "acme", "bolt") // the last event's deliveries count as not indexed
	want("d-e0", "acme", "bolt")
	want("m-1", "acme")
	want("common", "acme")
	acceptMany(d, MaxScan+1, MaxScan+2, common)
	flush()
	want("common", "acme", "bolt")
}

// Run indexes what stays for a tick, and begins anew when most of that is gone.
func TestStore_runIndex(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		const tick, total = DefaultFlushInterval / ticksPerFlush, eventindex.RunEvents + indexSlack + 1
		d := drive(t, openTest(t, Options{}))
		ctx, cancel := context.WithCancel(t.Context())
		defer synctest.Wait()
		defer cancel()
		go d.s.runIndex(ctx)
		wantAfterTick := func(want int) {
			t.Helper()
			time.Sleep(tick)
			synctest.Wait()
			if got, _ := d.s.index.Size(); got != want {
				t.Errorf("the index has %d events, want %d", got, want)
			}
		}
		deliver := func(from, to int) {
			c := &Settle{At: testEpoch}
			for i := from; i < to; i++ {
				c.Settlements = append(c.Settlements, Settlement{DeliveryID: fmt.Sprint("d-e", i), Status: event.StatusDelivered, Attempt: 1})
			}
			d.apply(c)
		}
		synctest.Wait()
		acceptMany(d, 0, total+1, nil)
		wantAfterTick(0)
		deliver(total, total+1)
		wantAfterTick(total)
		deliver(2, total)
		wantAfterTick(total)
		deliver(1, 2)
		wantAfterTick(1)
	})
}

// An erasure by id finds through the index an event, a CloudEvent that was posted with the id, and notices that quote them.
func TestSet_Covered_byIndex(t *testing.T) {
	t.Parallel()
	set, ds := openSet(t, Options{}, 1)
	acceptMany(ds[0], 0, 3, nil)
	acceptMany(ds[0], 3, 4, func(e *AcceptedEvent) { e.Event.CloudEventID = "e1" })
	acceptMany(ds[0], 4, 5, func(e *AcceptedEvent) {
		e.Event.Channel, e.Event.Payload = event.ChannelOperator, []byte(`{"url":"https://a.example/1"}`)
	})
	acceptMany(ds[0], 5, 6, nil)
	indexAll(t, ds[0].s)
	x, err := event.NewErasure("acme", testEpoch.Add(time.Hour), "e1", "")
	var found []string
	if err == nil {
		err = set.Covered(t.Context(), 0, []*event.Erasure{x}, func(events []CoveredEvent) error {
			for _, e := range events {
				found = append(found, ids(e.Deliveries)...)
			}
			return nil
		})
	}
	if err != nil || !slices.Equal(found, []string{"d-e1", "d-e3", "d-e4"}) {
		t.Errorf("%q, %v", found, err)
	}
}

func TestSet_Queued(t *testing.T) {
	t.Parallel()
	set, ds := openSet(t, Options{}, 1)
	acceptMany(ds[0], 0, 3, nil)
	due := testEpoch.Add(time.Minute)
	ds[0].apply(&Settle{At: testEpoch, Settlements: []Settlement{{DeliveryID: "d-e0", Status: event.StatusRetrying, Attempt: 1, NextAt: due}}})
	lane := LaneKey{Account: "acme", Destination: Target{ProfileID: "busy"}.Destination()}
	if before, then := set.Queued(lane, due.Add(-1)), set.Queued(lane, due); before != 2 || then != 3 {
		t.Errorf("%d are queued before the retry is due, and %d then", before, then)
	}
}
