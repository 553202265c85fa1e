package node

import (
	"fmt"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"example.com/belfry/config"
	"example.com/belfry/dispatch/outbox"
)

// An erasure covers the events before it and no others, whichever node's clock is ahead: n1 erases,
// n2 accepts and n3 shows them.
func TestSim_erasureCutoff(t *testing.T) {
	t.Parallel()
	for _, ahead := range []string{"n1", "n2", "n3"} {
		for _, groups := range []int{1, 4} {
			t.Run(fmt.Sprintf("%s/groups=%d", ahead, groups), func(t *testing.T) {
				t.Parallel()
				checkCutoff(t, ahead, groups)
			})
		}
	}
}

func checkCutoff(t *testing.T, ahead string, groups int) {
	t.Helper()
	synctest.Test(t, func(t *testing.T) {
		s := newWholeSim(t, 3, 1, func(*config.Config) {})
		defer s.whole.stop()
		s.Wait("all nodes serve", func() bool { return s.Voters(3) && s.whole.serving() })
		if groups > 1 {
			client := s.whole.client()
			defer client.CloseIdleConnections()
			s.whole.grow(client, "http://"+simAddr("n1", "8600"), groups)
			if outbox.GroupOf("default", groups) == 0 {
				t.Fatal("the account must not be in the group that counts events without deliveries")
			}
		}
		call := s.whole.call
		post := func(when string) {
			// This takes the account's group ahead of the first.
			call("n2", "POST", "/events/1/events", `{"channel":"SMS","event":"DELIVERY","payload":{}}`)
			for _, name := range []string{"DELIVERY", "CLICK"} { // the second has no subscription
				call("n2", "POST", "/events/1/events", fmt.Sprintf(`{"eventId":"%s-%s","channel":"SMS","event":%q,"payload":{}}`, when, name, name))
			}
		}
		call("n1", "POST", "/subscriptions/1/subscription/SMS", `{"subscriptionId":"s","events":["DELIVERY"],"profile":{"profileId":"p","paused":true,"webhook":{"notifyUrl":"http://`+simWebhookAddr+`"}}}`)
		for i, lead := range []time.Duration{30 * time.Second, 30 * time.Second, 0, 0} { // log time stands still from the second on
			round := fmt.Sprint(i)
			s.setClock(ahead, lead)
			post("before" + round)
			call("n1", "POST", "/events/1/erasures", `{"before":"2100-01-01T00:00:00Z"}`)
			post("after" + round)
			for _, id := range []string{"before" + round + "-DELIVERY", "before" + round + "-CLICK", "after" + round + "-DELIVERY", "after" + round + "-CLICK"} {
				if text := call("n3", "GET", "/events/1/events/"+id, ""); strings.Contains(text, `"erased":true`) != strings.HasPrefix(id, "before") {
					t.Errorf("%s: %s", id, text)
				}
			}
		}
	})
}
