package e2e

import (
	"fmt"
	"html"
	"io"
	"net/http"
	"net/http/cookiejar"
	"net/url"
	"strings"
	"testing"

	"example.com/belfry/cmd/internal/node/nodetest"
	"example.com/belfry/dispatch/event"
)

// consoleOf signs in at a node with a key, and reads its pages as a browser shows them.
func consoleOf(t *testing.T, tn *nodetest.Node, key string) func(path string) string {
	t.Helper()
	jar, _ := cookiejar.New(nil)
	browser, base := &http.Client{Jar: jar, Transport: &http.Transport{DisableKeepAlives: true}}, "http://"+tn.APIAddr()+"/console"
	res, err := browser.PostForm(base+"/sign-in", url.Values{"way": {"key"}, "key": {key}})
	if err != nil {
		t.Fatal(err)
	}
	res.Body.Close()
	return func(path string) string {
		t.Helper()
		res, err := browser.Get(base + path)
		if err != nil {
			t.Fatal(err)
		}
		defer res.Body.Close()
		b, _ := io.ReadAll(res.Body)
		return html.UnescapeString(string(b))
	}
}

// INV history-body-exact: every node shows what the webhook got, for each event of the
// request, and also after the profile has changed.
func TestCluster_sentBodies(t *testing.T) {
	t.Parallel()
	c := nodetest.NewCluster(t, 2)
	first := c.Nodes[0]
	pages := []func(string) string{consoleOf(t, first, nodetest.AdminKey), consoleOf(t, c.Nodes[1], nodetest.AdminKey)}
	for name, tt := range map[string]struct{ event, contentType, transform string }{
		"batch":     {"DELIVERY", "application/json", ""},
		"counted":   {"INBOUND_MESSAGE", "application/json", ""},
		"xml":       {"DELIVERY", "application/xml", ""},
		"transform": {"DELIVERY", "application/json", `{"said": payload.text + "&"}`},
		"alone":     {"CLICK", "application/json", ""},
	} {
		hook := nodetest.NewHook(t)
		c.Must(first, http.MethodPost, "/subscriptions/1/subscription/SMS", map[string]any{
			"subscriptionId": name, "events": []string{tt.event}, "criteria": []any{map[string]any{"applicationId": name}},
			"profile": map[string]any{"profileId": name, "maxBucketSize": 10, "transform": tt.transform, "webhook": map[string]any{"notifyUrl": hook.URL, "contentType": tt.contentType}},
		})
		const one = `{"eventId":"%s-%d","applicationId":%[1]q,"channel":"SMS","event":%[3]q,"payload":{"text":"salt&pepper <%[2]d> \u00e4` + "\u2028" + `","price":1.50}}`
		c.Must(first, http.MethodPost, "/events/1/events", "["+fmt.Sprintf(one, name, 0, tt.event)+","+fmt.Sprintf(one, name, 1, tt.event)+"]")
		for i, page := range pages {
			id := fmt.Sprint(name, "-", i)
			var d event.Delivery
			c.Eventually("it is delivered", func() bool {
				d = nodetest.Decode[event.Record](t, c.Must(first, http.MethodGet, "/events/1/events/"+id, nil)).Deliveries[0]
				return len(d.Attempts) > 0
			})
			var got string
			for _, r := range hook.Arrivals() {
				if r.Header.Get("Webhook-Id") == d.Attempts[0].WebhookID {
					got = string(r.Body)
				}
			}
			if i == 1 {
				c.Must(first, http.MethodPut, "/subscriptions/1/profiles/"+name, `{"transform":"{\"other\": 1}"}`)
			}
			for _, tn := range c.Nodes {
				if sent := nodetest.Decode[event.SentBody](t, c.Must(tn, http.MethodGet, "/events/1/deliveries/"+d.DeliveryID+"/body", nil)); sent.Body != got || got == "" {
					t.Errorf("%s: %s shows\n%s\nand sent\n%s", id, tn.Config.NodeID, sent.Body, got)
				}
				if rec := c.Must(tn, http.MethodGet, "/events/1/events/"+id, nil).String(); !strings.Contains(rec, "salt&pepper <") {
					t.Errorf("%s changes the payload: %s", tn.Config.NodeID, rec)
				}
			}
			if shown := page("/events/" + id + "/deliveries/" + d.DeliveryID + "/1"); !strings.Contains(shown, "<code>"+got+"</code>") || !strings.Contains(shown, got+"</textarea>") {
				t.Errorf("%s: the page lacks %s", id, got)
			}
		}
	}
}

// A CloudEvent is found by its own id, also if its eventId is a hash.
func TestNode_searchCloudEvents(t *testing.T) {
	t.Parallel()
	c := nodetest.NewCluster(t, 1)
	tn := c.Nodes[0]
	c.Subscribe(tn, "SMS", "dlr", nodetest.NewHook(t).URL, "DELIVERY")
	for i, source := range []string{"urn:shop", "urn:" + strings.Repeat("s", event.MaxIDLength)} {
		for _, name := range []string{"DELIVERY", "CLICK"} {
			id := fmt.Sprint("order-", name, i)
			body := fmt.Sprintf(`{"specversion":"1.0","type":"SMS.%s","source":%q,"id":%q,"data":{}}`, name, source, id)
			posted := nodetest.Decode[struct{ Events []event.Receipt }](t, c.Do(tn, http.MethodPost, "/events/1/events", body, "Content-Type", "application/cloudevents+json")).Events[0]
			c.WantListed(tn, "search="+id, posted.EventID)
			c.Eventually("nothing is pending", func() bool { return c.Backlog(tn).Pending == 0 })
			c.WantListed(tn, "search="+id, posted.EventID)
		}
	}
}

func TestNode_stoppedMatching(t *testing.T) {
	t.Parallel()
	c := nodetest.NewCluster(t, 1)
	tn, hook := c.Nodes[0], nodetest.NewHook(t)
	unmatched := func() []event.Unmatching {
		return nodetest.Decode[event.Health](t, c.Must(tn, http.MethodGet, "/events/1/health", nil)).Unmatched
	}
	c.Subscribe(tn, "SMS", "dlr", hook.URL, "DELIVERY")
	c.PostMessage(tn, "default", "sent", "DELIVERY")
	c.Must(tn, http.MethodDelete, "/subscriptions/1/subscription/SMS/dlr", nil)
	for _, id := range []string{"a", "b", "c"} {
		c.PostMessage(tn, "default", id, "DELIVERY")
	}
	if u := unmatched(); len(u) != 1 || u[0].Account != "default" || u[0].Events != 3 {
		t.Errorf("without the subscription: %+v", u)
	}
	c.Subscribe(tn, "SMS", "again", hook.URL, "DELIVERY")
	c.PostMessage(tn, "default", "back", "DELIVERY")
	if len(unmatched()) > 0 {
		t.Errorf("with another one: %+v", unmatched())
	}
}
