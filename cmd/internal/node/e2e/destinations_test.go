package e2e

import (
	"encoding/json"
	"fmt"
	"net/http"
	"testing"
	"time"

	"example.com/belfry/cmd/internal/node/nodetest"
	"example.com/belfry/dispatch/event"
)

// TestCluster_destinations: any node tells the breaker of a webhook that does
// not answer.
func TestCluster_destinations(t *testing.T) {
	t.Parallel()
	c := nodetest.NewCluster(t, 3)
	c.WaitBalanced(c.Nodes[0], "n1", "n2", "n3")
	h := nodetest.NewHook(t)
	c.Subscribe(c.Nodes[0], "SMS", "dlr", h.URL, "DELIVERY")
	h.Close()
	for i, tn := range c.Nodes {
		n := 0
		c.Eventually("the breaker is open", func() bool {
			// More attempts: how many events share a request, and whether another
			// node knows the subscription already, is a matter of time.
			n++
			if i == 0 {
				c.Must(c.Nodes[0], http.MethodPost, "/events/1/events", nodetest.SMSReport(fmt.Sprint("e", n)))
			}
			var st event.DestinationStates
			if err := json.Unmarshal(c.Must(tn, http.MethodGet, "/events/1/destinations?profileId=dlr-hook&profileId=none", nil).Body, &st); err != nil {
				t.Fatal(err)
			}
			if len(st.Destinations) != 1 {
				return false
			}
			s := st.Destinations[0]
			return s.ProfileID == "dlr-hook" && s.Breaker != event.BreakerClosed && s.BreakerUntil != nil && time.Until(*s.BreakerUntil) < time.Minute && s.Unanswered >= 5 && s.WindowSize == 20
		})
	}
}
