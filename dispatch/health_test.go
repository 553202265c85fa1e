package dispatch

import (
	"strconv"
	"testing"

	"example.com/belfry/dispatch/event"
	"example.com/belfry/dispatch/outbox"
	"example.com/belfry/dispatch/webhook"
)

// An account with more than maxFailing failing destinations does not evict the
// incident of another account's destination that is still being retried.
func TestHealth_keepsEntriesInUse(t *testing.T) {
	bubble(t, func(w *world) {
		w.start()
		h := &newScheduler(w.t.Context(), w.d, &settlers{d: w.d, ctx: w.t.Context()}).health
		fail := func(k outbox.LaneKey) {
			h.answered(&attempt{
				lane: &lane{key: k}, request: request{deliveries: deliveriesOf(event.Event{Account: k.Account})},
				result: webhook.Result{Class: webhook.ClassTemporary},
			}, false, false)
		}
		other := outbox.LaneKey{Account: "other"}
		for round := range 3 {
			fail(other)
			for i := range maxFailing - 1 {
				fail(outbox.LaneKey{Account: "noisy", Partition: round, Destination: strconv.Itoa(i)})
			}
		}
		if out, _ := h.failing.Peek(other); out.failed != 3 || h.failing.Len() != maxFailing {
			w.t.Errorf("%d of 3 failures are counted, among %d destinations", out.failed, h.failing.Len())
		}
		fail(outbox.LaneKey{Account: "one more"})
		if h.failing.Contains(other) || h.failing.Len() != maxFailing {
			w.t.Errorf("above the limit: %d destinations, want the oldest evicted", h.failing.Len())
		}
	})
}

func TestIDSet_evictsTheOldest(t *testing.T) {
	t.Parallel()
	var s idSet
	s.remove("0")
	for i := range maxRefused {
		s.add(strconv.Itoa(i))
	}
	if !s.has("0") {
		t.Error("an id was evicted at the limit")
	}
	s.add("one more")
	if s.has("0") || !s.has("1") || !s.has("one more") {
		t.Error("above the limit, the oldest id alone should be evicted")
	}
}
