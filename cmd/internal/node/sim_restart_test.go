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

	"example.com/belfry/config"
	"example.com/belfry/dispatch/history/repair"
	"example.com/belfry/fsm/model"
)

// INV repair-first-after-start: a node is killed before it has written its last records, and is back
// before anybody has missed it.
//
//test:long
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

// INV repair-before-snapshot: a node settles deliveries while it hears nothing from the leader, and gets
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
		time.Sleep(repair.Quiet / 3) // until it has caught up
		text := s.whole.call(leader, "GET", "/events/1/events/e", "")
		if n := strings.Count(text, `"status":"DELIVERED"`); n != profiles {
			t.Errorf("%d are delivered: %s", n, text)
		}
	})
}

// INV repair-own-before-flush: all nodes are killed right after the 202, and again as soon as they serve.
func TestSim_unmatchedAfterKillOfAll(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		s := newWholeSim(t, 3, 1, func(*config.Config) {})
		defer s.whole.stop()
		const body = `{"eventId":"e","channel":"SMS","event":"DELIVERY","payload":{"to":"ann"}}`
		s.Wait("all nodes serve", func() bool { return s.Voters(3) && s.whole.serving() })
		s.whole.call("n1", "POST", "/events/1/events", body)
		for range 2 {
			for _, id := range s.ids {
				s.crash(id)
			}
			for _, id := range s.ids {
				s.Start(id)
			}
			s.Wait("they serve", s.whole.serving)
		}
		answer := func(node, method, path, body string) (text string) {
			s.Wait(node+" answers", func() bool {
				var status int
				status, text = s.whole.try(node, method, path, body)
				return status != http.StatusServiceUnavailable
			})
			return text
		}
		if text := answer("n2", "POST", "/events/1/events", body); !strings.Contains(text, `"DUPLICATE"`) {
			t.Errorf("its repeat: %s", text)
		}
		if text := answer("n3", "GET", "/events/1/events/e", ""); !strings.Contains(text, `"ann"`) {
			t.Errorf("the event: %s", text)
		}
	})
}

// INV query-all-recall, INV repair-first-after-start: a node loses its disk with the only record of an unmatched
// event, and the leader restarts. So the third node alone remembers the event.
//
//test:long
func TestSim_unmatchedAfterLostDisk(t *testing.T) {
	t.Parallel()
	for _, seed := range booksSeeds(t, 1, 6, 22) {
		t.Run(fmt.Sprintf("seed=%d", seed), func(t *testing.T) {
			t.Parallel()
			synctest.Test(t, func(t *testing.T) { loseUnmatched(t, seed) })
		})
	}
}

func loseUnmatched(t *testing.T, seed uint64) {
	t.Helper()
	s := newWholeSim(t, 3, seed, func(*config.Config) {})
	defer s.whole.stop()
	group := model.EventGroupName(0)
	post := func(node, id string) {
		s.whole.call(node, "POST", "/events/1/events", `{"eventId":"`+id+`","channel":"SMS","event":"DELIVERY","payload":{}}`)
	}
	// ask fails if an answer lacks the event in silence. It reports whether the answer is final.
	ask := func(node string) bool {
		status, text := s.whole.try(node, "GET", "/events/1/events?eventId=lost", "")
		if status != http.StatusOK || strings.Contains(text, `"UNREACHABLE"`) {
			return false
		}
		if !strings.Contains(text, `"eventId":"lost"`) {
			t.Fatalf("%s lacks the event: %s", node, text)
		}
		return true
	}
	s.Wait("all nodes serve", func() bool { return s.Voters(3) && s.whole.serving() })
	time.Sleep(10 * time.Second) // until all nodes have each other's reports
	leader := s.WaitLeader(group)
	wiped, third := s.ids[(slices.Index(s.ids, leader)+1)%3], s.ids[(slices.Index(s.ids, leader)+2)%3]
	post(wiped, "lost")
	s.crash(wiped)
	s.wipe(wiped)
	for i := range 2 * s.knobs.trailing { // so that the log loses the event
		post(leader, fmt.Sprint("e", i))
	}
	for _, id := range []string{leader, third} {
		if err := s.Node(id).Group(group).Snapshot(); err != nil {
			t.Log(err) // it has just taken one
		}
	}
	s.crash(leader)
	s.Start(leader)
	s.WaitLeader(group)
	if seed%2 == 1 { // it is asked while that node is down, before anybody checks for being quiet
		time.Sleep(repair.Quiet / 3)
		ask(leader)
	}
	s.Disk(third).Slow(100 * time.Millisecond) // so that it learns late of the new process
	s.Start(wiped)
	for began := time.Now(); !ask(wiped); time.Sleep(time.Millisecond) {
		if time.Since(began) > time.Minute {
			t.Fatal("the history stays unreachable")
		}
	}
}
