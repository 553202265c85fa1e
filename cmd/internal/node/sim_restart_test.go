package node

import (
	"fmt"
	"net/http"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"example.com/belfry/cmd/internal/node/internal/recall"
	"example.com/belfry/config"
	"example.com/belfry/fsm/model"
)

// INV recall-first-after-start: a node is killed before it has written its last records, and is back
// before anybody has missed it.
func TestSim_historyAfterQuickRestart(t *testing.T) {
	t.Parallel()
	const profiles = 8 // so that each node delivers to some
	synctest.Test(t, func(t *testing.T) {
		s := newWholeSim(t, 3, 1, func(*config.Config) {})
		defer s.whole.stop()
		s.whole.serve(http.HandlerFunc(func(http.ResponseWriter, *http.Request) {}))
		s.Wait("all nodes serve", func() bool { return s.Voters(3) && s.whole.serving() })
		for i := range profiles {
			s.whole.call("n1", "POST", "/subscriptions/1/subscription/SMS",
				fmt.Sprintf(`{"subscriptionId":"s%d","events":["DELIVERY"],"profile":{"profileId":"p%[1]d","webhook":{"notifyUrl":"http://%s"}}}`, i, simWebhookAddr))
		}
		for round, killed := range slices.Repeat(s.ids, 2) {
			time.Sleep(10 * time.Second)                                      // until all nodes have their partitions
			asked, id := s.ids[(round+1+round/3*2)%3], fmt.Sprint("e", round) // another node, and then the same
			s.whole.call(asked, "POST", "/events/1/events", `{"eventId":"`+id+`","channel":"SMS","event":"DELIVERY","payload":{}}`)
			time.Sleep(20 * time.Millisecond) // until the deliveries have ended
			s.crash(killed)
			s.Start(killed)
			s.Wait("it serves", s.whole.serving)
			text := s.whole.call(asked, "GET", "/events/1/events?eventId="+id, "")
			if n := strings.Count(text, `"deliveryId"`); n != profiles && !strings.Contains(text, `"incomplete":true`) {
				t.Errorf("after the restart of %s, %s has %d deliveries: %s", killed, asked, n, text)
			}
		}
	})
}

// INV recall-before-snapshot: a node settles deliveries while it hears nothing from the leader, and gets
// their ends in a snapshot. It keeps its partitions, so nothing else makes the others look for its records.
func TestSim_historyAfterSnapshot(t *testing.T) {
	t.Parallel()
	const profiles = 8 // so that each node delivers to some
	synctest.Test(t, func(t *testing.T) {
		s := newWholeSim(t, 3, 1, func(c *config.Config) { c.LeaseTTL, c.SnapshotThreshold = time.Minute, 64 })
		defer s.whole.stop()
		var arrived atomic.Int32
		answer := make(chan struct{})
		s.whole.serve(http.HandlerFunc(func(http.ResponseWriter, *http.Request) { arrived.Add(1); <-answer }))
		s.Wait("all nodes serve", func() bool { return s.Voters(3) && s.whole.serving() })
		for i := range profiles {
			s.whole.call("n1", "POST", "/subscriptions/1/subscription/SMS",
				fmt.Sprintf(`{"subscriptionId":"s%d","events":["DELIVERY"],"profile":{"profileId":"p%[1]d","webhook":{"notifyUrl":"http://%s"}}}`, i, simWebhookAddr))
		}
		time.Sleep(10 * time.Second) // until all nodes have their partitions
		leader := s.WaitLeader(model.EventGroupName(0))
		behind := s.ids[(slices.Index(s.ids, leader)+1)%3]
		s.whole.call(leader, "POST", "/events/1/events", `{"eventId":"e","channel":"SMS","event":"DELIVERY","payload":{}}`)
		s.Wait("all requests are under way", func() bool { return arrived.Load() == profiles })
		s.Net.Cut(leader, behind)
		close(answer)
		for range 2 * s.knobs.trailing {
			s.whole.call(leader, "POST", "/events/1/events", `{"channel":"SMS","event":"CLICK","payload":{}}`)
		}
		if err := s.Node(leader).Group(model.EventGroupName(0)).Snapshot(); err != nil {
			t.Fatal(err)
		}
		s.Net.Heal()
		time.Sleep(recall.Quiet / 3) // until it has caught up
		text := s.whole.call(leader, "GET", "/events/1/events/e", "")
		if n := strings.Count(text, `"status":"DELIVERED"`); n != profiles {
			t.Errorf("%d are delivered: %s", n, text)
		}
	})
}
