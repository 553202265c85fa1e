package node

import (
	"fmt"
	"testing"

	"example.com/belfry/dispatch/dispatchtest"
	"example.com/belfry/dispatch/event"
	"example.com/belfry/dispatch/outbox"
	"example.com/belfry/dispatch/publish"
	"example.com/belfry/fsm/model"
)

func TestAdmitResend(t *testing.T) {
	t.Parallel()
	groups := dispatchtest.NewGroups(t, &dispatchtest.Group{Stores: []*outbox.Store{dispatchtest.OpenOutbox(t)}})
	admit := admitResend(groups.Set, publish.Admission{MaxAccountBacklog: 4, MaxBacklog: 8, Disk: func() error { return nil }})
	for i, tt := range []struct {
		grows, asks string // accounts
		full        bool
	}{
		{"a", "a", false}, // 1 of its 4
		{"a", "a", true},
		{"b", "c", false}, // 3 of all 8
		{"b", "c", true},
	} {
		id := fmt.Sprint(i)
		groups.Must(0, &outbox.Accept{Events: []outbox.AcceptedEvent{{
			Event: event.Event{Account: tt.grows, ID: id}, Targets: []outbox.Target{{DeliveryID: id, ProfileID: "p"}},
		}}})
		if err := admit(tt.asks); (err != nil) != tt.full || tt.full && model.CodeOf(err) != model.CodeLimit {
			t.Errorf("%+v with %d pending: %v", tt, i+1, err)
		}
	}
}
