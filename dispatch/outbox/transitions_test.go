package outbox

import (
	"slices"
	"testing"
	"time"

	"example.com/belfry/dispatch/event"
	"example.com/belfry/dispatch/index"
	"example.com/belfry/fsm/model"
)

// INV outbox-ends-in-order: here all commands have the same time.
func TestEnded_inOrder(t *testing.T) {
	t.Parallel()
	d := keeping(t, Options{})
	d.accept(testEpoch, given("e"), 0, time.Hour, "d")
	var last time.Time
	for i, status := range []event.Status{event.StatusDead, event.StatusDead, event.StatusDelivered, event.StatusDelivered, event.StatusDead, event.StatusDropped} {
		c := &Settle{At: testEpoch, Settlements: []Settlement{{DeliveryID: "d", Status: status, Attempt: i + 1}}}
		f := Single(d.s, nil).Follow(func(made Transitions) {
			if len(made.Ends) != 1 || !made.Ends[0].At.After(last) {
				t.Fatalf("end %d is %+v, after one at %s", i, made.Ends, last)
			}
			last = made.Ends[0].At
		})
		f.Encode(c)
		d.apply(c)
		f.Stop()
		d.apply(&Revive{At: testEpoch, Account: "acme", IDs: []string{"d"}})
		d.apply(&Resend{At: testEpoch, Account: "acme", Events: []ResentEvent{{Event: given("e"), Copies: []Copy{{Target: Target{DeliveryID: "d", ProfileID: "p"}, Attempts: i + 1}}}}})
	}
}

// unmatched applies an Accept of events without targets, and returns those that the history is to keep.
func (d *driver) unmatched(es ...event.Event) (kept []*event.Event) {
	c := &Accept{At: testEpoch}
	for _, e := range es {
		c.Events = append(c.Events, AcceptedEvent{Event: e, ForgetAt: testEpoch.Add(time.Hour)})
	}
	f := Single(d.s, nil).Follow(func(made Transitions) {
		for i := range made.Unmatched {
			kept = append(kept, made.Unmatched[i].Event())
		}
	})
	f.Encode(c)
	d.apply(c)
	f.Stop()
	return kept
}

// INV outbox-accepted-at-rises: events without deliveries are in order and before log time, where the next erasure
// covers them. Below level 6 they take no log time, as on a node of release 0.5.
func TestTransitions_unmatched(t *testing.T) {
	t.Parallel()
	for level, taken := range map[uint64]time.Duration{model.LevelFive: 0, model.LevelSix: 2} {
		d := raisedTo(t, level, Options{})
		ahead := testEpoch.Add(time.Minute)
		kept := d.unmatched(received("a", ahead), received("b", ahead))
		logged := Single(d.s, nil).LogTime()
		if len(kept) != 2 || !logged.Equal(testEpoch.Add(taken)) || !kept[0].ReceivedAt.Equal(logged.Add(-2)) || !kept[1].ReceivedAt.Equal(logged.Add(-1)) {
			t.Errorf("at level %d, log time is %s after %+v", level, logged, kept)
		}
		if again := d.unmatched(received("a", ahead)); len(again) > 0 {
			t.Errorf("at level %d, a repeat is kept", level)
		}
	}
}

// The id of every notice is remembered, but the history keeps only those to the platform.
func TestTransitions_unmatchedNotices(t *testing.T) {
	t.Parallel()
	d := raisedTo(t, model.FeatureLevel, Options{})
	own, platform := given("own"), given(index.PlatformPrefix+"1")
	own.Channel, platform.Channel = event.ChannelOperator, event.ChannelOperator
	if kept := d.unmatched(own, platform); len(kept) != 1 || kept[0].ID != platform.ID {
		t.Errorf("kept %+v", kept)
	}
	if r := d.accept(testEpoch, own, 0, time.Hour); r.Status != event.Duplicate {
		t.Errorf("its repeat is %+v", r)
	}
}

// INV outbox-unflushed-bounded: a restart applies no more unmatched events again than fit the memory budget.
func TestTransitions_unmatchedCountAsUnflushed(t *testing.T) {
	t.Parallel()
	const budget = 1 << 16
	d := raisedTo(t, model.FeatureLevel, Options{MemoryBytes: budget})
	e := event.Event{Account: "acme", ID: "e", Channel: "SMS", Payload: slices.Repeat([]byte("1"), budget)}
	d.unmatched(e)
	if d.s.flushed != d.index {
		t.Errorf("flushed up to %d of %d", d.s.flushed, d.index)
	}
}
