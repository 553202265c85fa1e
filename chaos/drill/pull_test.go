//go:build drill

package drill

import (
	"context"
	"sync"
	"testing"
	"time"

	"example.com/belfry/api/client"
	"example.com/belfry/dispatch/event"
	"example.com/belfry/fsm/model"
)

// TestDrill_pull: a receiver polls and confirms on changing nodes while the owner of its
// partition is killed, event groups are added, and then every node is killed in turn.
// Nothing is lost, nothing that was confirmed comes again, and cursors stay valid.
func TestDrill_pull(t *testing.T) {
	s := New(t)
	ns := s.Cluster(3)
	admin, polled, unused := s.Client(ns...), s.Webhook(), s.Webhook()
	s.Subscribe("reports", unused.URL())
	s.Wait("the profile pulls", func() bool {
		_, err := admin.UpdateProfile(t.Context(), "reports", client.ProfileUpdate{Delivery: model.Some(model.DeliveryPull)})
		return err == nil
	})
	s.Equal(ns...)
	load := s.Load("reports", ns...)
	var owner *Node
	s.Wait("the owner is known", func() bool {
		st, _ := admin.Destinations(t.Context(), "reports")
		for _, n := range ns {
			if len(st.Destinations) == 1 && st.Destinations[0].NodeID == n.Name {
				owner = n
			}
		}
		return owner != nil
	})

	r := &pollingReceiver{t: t, clients: s.clients(ns), into: polled, confirmed: map[string]bool{}}
	var receiving sync.WaitGroup
	receiving.Go(func() { r.run(t.Context()) })
	t.Cleanup(receiving.Wait)
	for i, n := range append([]*Node{owner}, ns...) {
		s.For(time.Second)
		n.Kill()
		killed, accepted := time.Now(), load.Accepted()
		s.Wait("later events are confirmed without "+n.Name, func() bool { return r.count() > accepted+5 })
		t.Logf("later events were confirmed %s after %s was killed", time.Since(killed).Round(100*time.Millisecond), n.Name)
		n.Start()
		s.Voters(ns...)
		if i == 0 {
			s.Wait("event groups are added", func() bool {
				groups, err := admin.SetEventGroups(t.Context(), 4)
				return err == nil && !groups.Changing()
			})
		}
	}
	load.Settled(polled, unused)
	s.Wait("all events are confirmed", func() bool { return r.count() == load.Accepted() })
	s.Equal(ns...)
}

// pollingReceiver sends each request to the next node. It keeps its cursor through all
// failures, and polls without one after a confirmation.
type pollingReceiver struct {
	t         *testing.T
	clients   []*client.Client
	into      *Webhook // counts the events; its lock guards confirmed
	confirmed map[string]bool
}

func (r *pollingReceiver) run(ctx context.Context) {
	var cursor string
	var open []event.Polled
	for turn := 0; ctx.Err() == nil; turn++ {
		page, err := r.clients[turn%len(r.clients)].Poll(ctx, "reports", event.Poll{After: cursor, Wait: time.Second})
		if err == nil {
			r.note(page.Events, false)
			cursor, open = page.Cursor, append(open, page.Events...)
			_, err = r.clients[(turn+1)%len(r.clients)].Confirm(ctx, "reports", cursor)
		}
		switch code := model.CodeOf(err); {
		case err == nil:
			r.note(open, true)
			cursor, open = "", nil
		case code != model.CodeUnavailable && code != model.CodeUnknownOutcome:
			r.t.Errorf("the receiver got: %v", err)
			return
		}
	}
}

func (r *pollingReceiver) note(es []event.Polled, confirmed bool) {
	r.into.mu.Lock()
	defer r.into.mu.Unlock()
	for _, e := range es {
		switch {
		case confirmed:
			r.confirmed[e.ID] = true
		case r.confirmed[e.ID]:
			r.t.Errorf("%s came again after its confirmation", e.ID)
		default:
			r.into.taken[e.ID]++
		}
	}
}

func (r *pollingReceiver) count() int {
	r.into.mu.Lock()
	defer r.into.mu.Unlock()
	return len(r.confirmed)
}
