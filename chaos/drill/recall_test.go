//go:build drill

package drill

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"example.com/belfry/api/client"
	"example.com/belfry/dispatch/event"
)

// TestDrill_historyOutlivesKill: the node that delivers is killed under load, with records that it
// has neither written nor copied. Every event is found and resent: by the two others without it,
// or by itself after a restart if it was alone.
func TestDrill_historyOutlivesKill(t *testing.T) {
	for _, size := range []int{1, 3} {
		t.Run(fmt.Sprint(size, " nodes"), func(t *testing.T) {
			s := New(t)
			ns, hook := s.Cluster(size), s.Webhook()
			s.Subscribe("reports", hook.URL())
			load := s.Load("reports", ns...)
			owner := -1
			s.Wait("a node delivers", func() bool {
				c := s.Client(ns...)
				list, err := c.SearchEvents(t.Context(), event.Filter{Status: event.StatusDelivered}, client.Part{Limit: 1})
				if err != nil || len(list.Events) == 0 {
					return false
				}
				if r, err := c.Event(t.Context(), list.Events[0].ID); err == nil && len(r.Deliveries[0].Attempts) > 0 {
					owner = slices.IndexFunc(ns, func(n *Node) bool { return n.Name == r.Deliveries[0].Attempts[0].NodeID })
				}
				return owner >= 0
			})
			if size > 1 {
				awaitCopies(t, ns[0])
			}
			s.For(2 * time.Second)
			ns[owner].Kill()
			if size == 1 {
				ns[owner].Start()
			} else {
				ns = slices.Delete(ns, owner, owner+1)
				load.Use(ns...)
			}
			load.Settled(hook)
			c, bare := s.Client(ns[0]), 0
			for _, id := range load.accepted {
				var list client.EventList
				var err error
				if !within(t.Context(), patience, func() bool {
					list, err = c.SearchEvents(t.Context(), event.Filter{EventID: id, Status: event.StatusDelivered}, client.Part{})
					return err == nil && len(list.Events) == 1 && !list.Incomplete
				}) {
					t.Fatalf("event %s is listed as %+v, %v", id, list, err)
				}
				if list.Events[0].Deliveries[0].Attempts == 0 {
					bare++
				}
			}
			t.Logf("%d of %d events had lost their record", bare, len(load.accepted))
			resendAll(t, load, hook, ns[0])
		})
	}
}
