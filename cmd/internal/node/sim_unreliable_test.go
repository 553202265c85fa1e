package node

import (
	"fmt"
	"net/http"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"example.com/belfry/config"
)

// INV query-reads-add-up: connections between running nodes break, so single calls fail while records are
// on one node alone. An event that was just accepted is shown, or the answer is incomplete.
//
//test:long
func TestSim_historyOverBreakingConnections(t *testing.T) {
	t.Parallel()
	const clients, rounds = 6, 100
	synctest.Test(t, func(t *testing.T) {
		s := newWholeSim(t, 3, 1, func(*config.Config) {})
		defer s.whole.stop()
		s.whole.serve(http.HandlerFunc(func(http.ResponseWriter, *http.Request) {}))
		s.Wait("all nodes serve", func() bool { return s.Voters(3) && s.whole.serving() })
		s.whole.call("n1", "POST", "/subscriptions/1/subscription/SMS",
			`{"subscriptionId":"s","events":["DELIVERY"],"profile":{"profileId":"p","webhook":{"notifyUrl":"http://`+simWebhookAddr+`"}}}`)
		time.Sleep(10 * time.Second) // until all nodes have their partitions
		s.links(func(a, b string) { s.Net.Unreliable(a, b, 0.03) })
		var all sync.WaitGroup
		for c := range clients {
			all.Go(func() {
				for i := range rounds {
					id, name := fmt.Sprintf("event-%d-%03d", c, i), []string{"DELIVERY", "CLICK"}[c%2] // CLICK is unmatched
					status, _ := s.whole.try(s.ids[c%3], "POST", "/events/1/events", `{"eventId":"`+id+`","user":"`+id+`","channel":"SMS","event":"`+name+`","payload":{}}`)
					if status != http.StatusAccepted {
						continue
					}
					asked, path := s.ids[(c+1+i%2)%3], []string{"/events/1/events/" + id, "/events/1/events?search=" + id, "/events/1/events?user=" + id}[i%3]
					status, text := s.whole.try(asked, "GET", path, "")
					if status < http.StatusInternalServerError && !strings.Contains(text, `"eventId":"`+id) && !strings.Contains(text, `"incomplete":true`) {
						t.Errorf("%s %s is not in %s%s: %d %.300s", name, id, asked, path, status, text)
					}
				}
			})
		}
		all.Wait()
		s.Net.Heal()
	})
}
