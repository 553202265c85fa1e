package query

import (
	"slices"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"example.com/belfry/dispatch/event"
	"example.com/belfry/fsm/model"
)

func attempt(n int, node string, at int64) event.Attempt {
	return event.Attempt{Attempt: n, NodeID: node, At: time.UnixMilli(at).UTC(), Outcome: "temporary"}
}

// INV query-final-status-kept: the last case among others.
func TestMergeRecord(t *testing.T) {
	t.Parallel()
	next := time.UnixMilli(9000).UTC()
	local := event.Record{
		Event: event.Event{Account: "a", ID: "e1", Channel: "SMS", Name: "DELIVERY"},
		Deliveries: []event.Delivery{
			{DeliveryID: "d1", URL: "http://x", Status: event.StatusPending, Attempts: []event.Attempt{attempt(2, "n2", 2000)}},
			{DeliveryID: "d2", URL: "http://y", Status: event.StatusPending},
		},
	}
	tests := []struct {
		name string
		dst  event.Record
		src  event.Record
		want event.Record
	}{
		{
			name: "event known only elsewhere",
			dst:  event.Record{Event: event.Event{Account: "a", ID: "e1"}},
			src:  event.Record{Event: event.Event{ID: "e1", Channel: "SMS"}},
			want: event.Record{Event: event.Event{Account: "a", ID: "e1", Channel: "SMS"}},
		},
		{
			name: "a final status wins and clears the next attempt",
			dst: event.Record{Event: event.Event{Channel: "SMS"}, Deliveries: []event.Delivery{
				{DeliveryID: "d1", Status: event.StatusRetrying, NextAttemptAt: &next},
			}},
			src: event.Record{Deliveries: []event.Delivery{{DeliveryID: "d1", URL: "u", SubscriptionIDs: []string{"s"}, Status: event.StatusDelivered}}},
			want: event.Record{Event: event.Event{Channel: "SMS"}, Deliveries: []event.Delivery{
				{DeliveryID: "d1", URL: "u", SubscriptionIDs: []string{"s"}, Status: event.StatusDelivered},
			}},
		},
		{
			name: "why it ended comes with its end",
			dst: event.Record{Event: event.Event{Channel: "SMS"}, Deliveries: []event.Delivery{
				{DeliveryID: "d1", URL: "u", Status: event.StatusRetrying, Reason: "it will be dropped"}, {DeliveryID: "d2", URL: "u", Status: event.StatusDropped},
			}},
			src: event.Record{Deliveries: []event.Delivery{
				{DeliveryID: "d1", Status: event.StatusDropped, Reason: "gone"}, {DeliveryID: "d2", Status: event.StatusDropped, Reason: "gone"},
			}},
			want: event.Record{Event: event.Event{Channel: "SMS"}, Deliveries: []event.Delivery{
				{DeliveryID: "d1", URL: "u", Status: event.StatusDropped, Reason: "gone"}, {DeliveryID: "d2", URL: "u", Status: event.StatusDropped, Reason: "gone"},
			}},
		},
		{
			name: "attempts of all nodes in their order, none twice, other deliveries kept",
			dst:  local,
			src: event.Record{Deliveries: []event.Delivery{
				{DeliveryID: "d1", Status: event.StatusRetrying, NextAttemptAt: &next, Attempts: []event.Attempt{attempt(1, "n1", 1000), attempt(2, "n2", 2000)}},
				{DeliveryID: "d3", Status: event.StatusDead},
			}},
			want: event.Record{
				Event: local.Event,
				Deliveries: []event.Delivery{
					{
						DeliveryID: "d1", URL: "http://x", Status: event.StatusRetrying, NextAttemptAt: &next,
						Attempts: []event.Attempt{attempt(1, "n1", 1000), attempt(2, "n2", 2000)},
					},
					{DeliveryID: "d2", URL: "http://y", Status: event.StatusPending},
					{DeliveryID: "d3", Status: event.StatusDead},
				},
			},
		},
		{
			name: "a final status is never taken back",
			dst:  event.Record{Event: event.Event{Channel: "SMS"}, Deliveries: []event.Delivery{{DeliveryID: "d1", Status: event.StatusDelivered}}},
			src:  event.Record{Deliveries: []event.Delivery{{DeliveryID: "d1", Status: event.StatusPending, NextAttemptAt: &next}}},
			want: event.Record{Event: event.Event{Channel: "SMS"}, Deliveries: []event.Delivery{{DeliveryID: "d1", Status: event.StatusDelivered}}},
		},
	}
	for _, tt := range tests {
		t.Run(tt.name, func(t *testing.T) {
			t.Parallel()
			mergeRecord(&tt.dst, tt.src)
			if diff := cmp.Diff(tt.want, tt.dst); diff != "" {
				t.Errorf("mergeRecord (-want +got):\n%s", diff)
			}
		})
	}
}

// INV query-gaps-named: n4 does not answer.
func TestService_Event_gathersFromAllNodes(t *testing.T) {
	t.Parallel()
	done := event.Delivery{DeliveryID: "d1", Status: event.StatusDelivered, Attempts: []event.Attempt{attempt(1, "n2", 5)}}
	done.Attempts[0].Outcome = "ok"
	elsewhere := event.Record{Event: event.Event{ID: "e1", Channel: "SMS", Name: "DELIVERY", Payload: []byte(`{}`)}, Deliveries: []event.Delivery{done}}
	s := newService(t, Options{
		Deliveries: dispatcher{}, Peers: func() []string { return []string{"n4", "n3", "n2"} }, Now: func() time.Time { return ref(9).AcceptedAt },
		Caller: peers{"n2": newService(t, Options{Deliveries: dispatcher{record: elsewhere}}), "n3": newService(t, Options{Deliveries: dispatcher{}})},
	})
	got, err := s.Event(t.Context(), "a", "e1")
	if err != nil {
		t.Fatal(err)
	}
	want := event.Record{
		Event:       event.Event{Account: "a", ID: "e1", Channel: "SMS", Name: "DELIVERY", Payload: []byte(`{}`)},
		Deliveries:  []event.Delivery{done},
		Unreachable: []string{"n4"},
		Coverage:    event.Coverage{Incomplete: true, Gaps: []event.Gap{{Reason: event.GapUnreachable, To: ref(9).AcceptedAt}}},
	}
	if diff := cmp.Diff(want, got); diff != "" {
		t.Errorf("record (-want +got):\n%s", diff)
	}
	if _, err := s.Event(t.Context(), "b", "e1"); model.CodeOf(err) != model.CodeNotFound {
		t.Errorf("another account's lookup gives %v, want not_found", err)
	}
}

// A resend had another subscription and URL. The record is the same, whoever is asked first.
func TestMergeDelivery_lastTarget(t *testing.T) {
	t.Parallel()
	first := event.Delivery{
		SubscriptionIDs: []string{"s1"}, URL: "https://old.example", ConfigIndex: 3,
		Status: event.StatusDelivered, Attempts: []event.Attempt{attempt(1, "n1", 1000)}, EndedAt: time.UnixMilli(1000),
	}
	resent := event.Delivery{
		SubscriptionIDs: []string{"s5"}, URL: "https://new.example", ConfigIndex: 9,
		Status: event.StatusDelivered, Attempts: []event.Attempt{attempt(2, "n2", 2000)}, EndedAt: time.UnixMilli(2000),
	}
	want := resent
	want.ConfigIndex, want.Attempts = first.ConfigIndex, slices.Concat(first.Attempts, resent.Attempts)
	for _, pair := range [][2]event.Delivery{{first, resent}, {resent, first}} {
		mergeDelivery(&pair[0], pair[1])
		if diff := cmp.Diff(want, pair[0]); diff != "" {
			t.Errorf("after %v (-want +got):\n%s", pair[1].SubscriptionIDs, diff)
		}
	}
}

// A delivery that was resent and then dropped has two ends, whoever is asked first.
func TestMergeDelivery_lastEnd(t *testing.T) {
	t.Parallel()
	dead := event.Delivery{Status: event.StatusDead, Attempts: []event.Attempt{attempt(1, "n1", 1000)}, EndedAt: time.UnixMilli(1000)}
	for _, dropped := range []event.Delivery{
		{Status: event.StatusDropped, Reason: "its profile was deleted", EndedAt: time.UnixMilli(2000)},
		{Status: event.StatusDropped, Reason: event.ReasonErased},
		{Status: event.StatusDead, Reason: event.ReasonErased, EndedAt: dead.EndedAt},
	} {
		for _, pair := range [][2]event.Delivery{{dead, dropped}, {dropped, dead}} {
			mergeDelivery(&pair[0], pair[1])
			if pair[0].Status != dropped.Status || pair[0].Reason != dropped.Reason || len(pair[0].Attempts) != 1 {
				t.Errorf("%+v", pair[0])
			}
		}
	}
}
