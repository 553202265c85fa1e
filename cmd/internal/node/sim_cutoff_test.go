package node

import (
	"fmt"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"example.com/belfry/config"
)

// An erasure covers the events before it and no others, whichever node's clock is ahead: n1 erases,
// n2 accepts and n3 shows them.
func TestSim_erasureCutoff(t *testing.T) {
	t.Parallel()
	for _, ahead := range []string{"n1", "n2", "n3"} {
		t.Run(ahead, func(t *testing.T) {
			t.Parallel()
			checkCutoff(t, ahead)
		})
	}
}

func checkCutoff(t *testing.T, ahead string) {
	t.Helper()
	synctest.Test(t, func(t *testing.T) {
		s := newWholeSim(t, 3, 1, func(*config.Config) {})
		defer s.whole.stop()
		s.Wait("all nodes serve", func() bool { return s.Voters(3) && s.whole.serving() })
		call := s.whole.call
		post := func(when string) {
			for _, name := range []string{"DELIVERY", "CLICK"} { // the second has no subscription
				call("n2", "POST", "/events/1/events", fmt.Sprintf(`{"eventId":"%s-%s","channel":"SMS","event":%q,"payload":{}}`, when, name, name))
			}
		}
		call("n1", "POST", "/subscriptions/1/subscription/SMS", `{"subscriptionId":"s","events":["DELIVERY"],"profile":{"profileId":"p","paused":true,"webhook":{"notifyUrl":"http://`+simWebhookAddr+`"}}}`)
		s.setClock(ahead, 30*time.Second)
		for _, round := range []string{"1", "2"} { // in the second, log time stands still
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
