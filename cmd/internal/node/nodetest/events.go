package nodetest

import (
	"encoding/json"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"time"

	"example.com/belfry/api/client"
	"example.com/belfry/dispatch/event"
	"example.com/belfry/fsm/model"
)

// Subscribe makes a subscription with an inline profile and HMAC setting.
func (c *Cluster) Subscribe(tn *Node, channel, id, url string, events ...string) {
	c.TB.Helper()
	c.Must(tn, http.MethodPost, "/subscriptions/1/subscription/"+channel, map[string]any{
		"subscriptionId": id, "events": append([]string{}, events...),
		"profile": map[string]any{
			"profileId": id + "-hook", "webhook": map[string]any{"notifyUrl": url},
			"security": map[string]any{
				"authId": id + "-auth", "type": "HMAC",
				"credentials": map[string]any{"secretKey": "s3cr3t-" + id, "algorithm": "HMAC_SHA_256"},
			},
		},
	})
	// A node matches by the config it has: now each has this.
	for _, other := range c.Nodes {
		if !other.Stopped {
			c.Must(other, http.MethodGet, "/subscriptions/1/subscription/"+channel+"/"+id, nil)
		}
	}
}

// SigningSecret asks a node for a signing secret.
func (c *Cluster) SigningSecret(n *Node, path string) model.Secret {
	c.TB.Helper()
	var out struct{ SecretKey string }
	if err := json.Unmarshal(c.Must(n, http.MethodGet, path, nil).Body, &out); err != nil || !strings.HasPrefix(out.SecretKey, model.SigningPrefix) {
		c.TB.Fatalf("%s: %d characters, %v", path, len(out.SecretKey), err)
	}
	return model.NewSecret(out.SecretKey)
}

// SMSReport returns a delivery report to post, with id as its event id and message id.
func SMSReport(id string) map[string]any {
	return map[string]any{"eventId": id, "channel": "SMS", "event": "DELIVERY", "payload": map[string]any{"messageId": id}}
}

// PostMessage posts an event about the message m-<id>, and returns how many deliveries it has.
func (c *Cluster) PostMessage(tn *Node, account, id, name string) (deliveries int) {
	c.TB.Helper()
	var out struct{ Events []struct{ Deliveries int } }
	body := fmt.Sprintf(`{"accountId":%q,"eventId":%q,"channel":"SMS","event":%q,"payload":{"messageId":"m-%[2]s","to":"4915550100001"}}`, account, id, name)
	if err := json.Unmarshal(c.Must(tn, http.MethodPost, "/events/1/events", body).Body, &out); err != nil {
		c.TB.Fatal(err)
	}
	return out.Events[0].Deliveries
}

// Backlog returns the state of the first event group as node tn has it.
func (c *Cluster) Backlog(tn *Node) client.EventGroup {
	c.TB.Helper()
	return Decode[client.EventGroups](c.TB, c.Must(tn, http.MethodGet, "/cluster/1/event-groups", nil)).Groups[0]
}

// FoundEvents is a page of the list of events.
type FoundEvents struct {
	Events []struct {
		EventID    string `json:"eventId"`
		Deliveries []struct {
			Status   string `json:"status"`
			Attempts int    `json:"attempts"`
		} `json:"deliveries"`
	} `json:"events"`
	NextCursor       string   `json:"nextCursor"`
	UnreachableNodes []string `json:"unreachableNodes"`
}

// Search reads all pages of a search at one node, and returns the event ids.
func (c *Cluster) Search(at *Node, query string) (ids []string) {
	c.TB.Helper()
	cursor := ""
	for range 100 {
		p := Decode[FoundEvents](c.TB, c.Must(at, http.MethodGet, "/events/1/events?limit=7&"+query+cursor, nil))
		if len(p.UnreachableNodes) > 0 {
			c.TB.Errorf("nodes did not answer: %v", p.UnreachableNodes)
		}
		for _, e := range p.Events {
			ids = append(ids, e.EventID)
		}
		if p.NextCursor == "" {
			return ids
		}
		cursor = "&cursor=" + p.NextCursor
	}
	c.TB.Fatal("the pages do not end")
	return nil
}

// WantListed fails the test unless a search, read in pages of one event, finds the sorted ids in want.
func (c *Cluster) WantListed(tn *Node, query string, want ...string) {
	c.TB.Helper()
	var got []string
	for cursor := ""; len(got) <= len(want); {
		var list client.EventList
		if err := json.Unmarshal(c.Must(tn, http.MethodGet, "/events/1/events?limit=1&"+query+cursor, nil).Body, &list); err != nil {
			c.TB.Fatal(err)
		}
		for _, e := range list.Events {
			got = append(got, e.ID)
		}
		cursor = "&cursor=" + list.NextCursor
		if list.NextCursor == "" {
			break
		}
	}
	slices.Sort(got)
	if !slices.Equal(got, want) {
		c.TB.Errorf("%s lists %v for %s, want %v", tn.Config.NodeID, got, query, want)
	}
}

// CatchUpsPath is the route of replay jobs.
const CatchUpsPath = "/events/1/replays"

// CatchUpOf returns the request for a catch-up of an SMS subscription over the last hour.
func CatchUpOf(subscriptionID string, rate int) map[string]any {
	return map[string]any{"rate": rate, "filter": map[string]any{"channel": "SMS", "subscriptionId": subscriptionID, "from": time.Now().Add(-time.Hour)}}
}

// CaughtUp waits until the job in the response started has ended, and returns it.
func (c *Cluster) CaughtUp(at *Node, started Response) (job event.ReplayJob) {
	c.TB.Helper()
	id := Decode[event.ReplayJob](c.TB, started).ID
	c.Eventually("the catch-up ends", func() bool {
		a := c.Do(at, http.MethodGet, CatchUpsPath+"/"+id, nil)
		return a.Status == http.StatusOK && json.Unmarshal(a.Body, &job) == nil && job.State != event.ReplayRunning
	})
	return job
}
