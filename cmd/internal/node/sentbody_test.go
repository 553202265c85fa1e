package node

import (
	"fmt"
	"html"
	"io"
	"net/http"
	"net/http/cookiejar"
	"net/url"
	"strings"
	"testing"

	"example.com/belfry/dispatch/event"
)

// consoleOf signs in at a node with a key, and reads its pages as a browser shows them.
func consoleOf(t *testing.T, tn *testNode, key string) func(path string) string {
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

// INV attemptlog-body-exact: every node shows what the webhook got, for each event of the
// request, and also after the profile has changed.
func TestCluster_sentBodies(t *testing.T) {
	t.Parallel()
	c := newTestCluster(t, 2)
	first := c.nodes[0]
	pages := []func(string) string{consoleOf(t, first, testKey), consoleOf(t, c.nodes[1], testKey)}
	for name, tt := range map[string]struct{ event, contentType, transform string }{
		"batch":     {"DELIVERY", "application/json", ""},
		"counted":   {"INBOUND_MESSAGE", "application/json", ""},
		"xml":       {"DELIVERY", "application/xml", ""},
		"transform": {"DELIVERY", "application/json", `{"said": payload.text + "&"}`},
		"alone":     {"CLICK", "application/json", ""},
	} {
		hook := newHook(t)
		c.must(first, http.MethodPost, "/subscriptions/1/subscription/SMS", map[string]any{
			"subscriptionId": name, "events": []string{tt.event}, "criteria": []any{map[string]any{"applicationId": name}},
			"profile": map[string]any{"profileId": name, "maxBucketSize": 10, "transform": tt.transform, "webhook": map[string]any{"notifyUrl": hook.URL, "contentType": tt.contentType}},
		})
		const one = `{"eventId":"%s-%d","applicationId":%[1]q,"channel":"SMS","event":%[3]q,"payload":{"text":"salt&pepper <%[2]d> \u00e4` + "\u2028" + `","price":1.50}}`
		c.must(first, http.MethodPost, "/events/1/events", "["+fmt.Sprintf(one, name, 0, tt.event)+","+fmt.Sprintf(one, name, 1, tt.event)+"]")
		for i, page := range pages {
			id := fmt.Sprint(name, "-", i)
			var d event.Delivery
			c.eventually("it is delivered", func() bool {
				d = decode[event.Record](t, c.must(first, http.MethodGet, "/events/1/events/"+id, nil)).Deliveries[0]
				return len(d.Attempts) > 0
			})
			var got string
			for _, r := range hook.Arrivals() {
				if r.Header.Get("Webhook-Id") == d.Attempts[0].WebhookID {
					got = string(r.Body)
				}
			}
			if i == 1 {
				c.must(first, http.MethodPut, "/subscriptions/1/profiles/"+name, `{"transform":"{\"other\": 1}"}`)
			}
			for _, tn := range c.nodes {
				if sent := decode[event.SentBody](t, c.must(tn, http.MethodGet, "/events/1/deliveries/"+d.DeliveryID+"/body", nil)); sent.Body != got || got == "" {
					t.Errorf("%s: %s shows\n%s\nand sent\n%s", id, tn.cfg.NodeID, sent.Body, got)
				}
				if rec := c.must(tn, http.MethodGet, "/events/1/events/"+id, nil).String(); !strings.Contains(rec, "salt&pepper <") {
					t.Errorf("%s changes the payload: %s", tn.cfg.NodeID, rec)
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
	c := newTestCluster(t, 1)
	tn := c.nodes[0]
	subscribe(c, tn, "SMS", "dlr", newHook(t).URL, "DELIVERY")
	for i, source := range []string{"urn:shop", "urn:" + strings.Repeat("s", event.MaxIDLength)} {
		for _, name := range []string{"DELIVERY", "CLICK"} {
			id := fmt.Sprint("order-", name, i)
			body := fmt.Sprintf(`{"specversion":"1.0","type":"SMS.%s","source":%q,"id":%q,"data":{}}`, name, source, id)
			posted := decode[struct{ Events []event.Receipt }](t, c.do(tn, http.MethodPost, "/events/1/events", body, "Content-Type", "application/cloudevents+json")).Events[0]
			wantListed(c, tn, "search="+id, posted.EventID)
			c.eventually("nothing is pending", func() bool { return c.backlog(tn).Pending == 0 })
			wantListed(c, tn, "search="+id, posted.EventID)
		}
	}
}

func TestNode_stoppedMatching(t *testing.T) {
	t.Parallel()
	c := newTestCluster(t, 1)
	tn, hook := c.nodes[0], newHook(t)
	unmatched := func() []event.Unmatching {
		return decode[event.Health](t, c.must(tn, http.MethodGet, "/events/1/health", nil)).Unmatched
	}
	subscribe(c, tn, "SMS", "dlr", hook.URL, "DELIVERY")
	postMessage(c, tn, "default", "sent", "DELIVERY")
	c.must(tn, http.MethodDelete, "/subscriptions/1/subscription/SMS/dlr", nil)
	for _, id := range []string{"a", "b", "c"} {
		postMessage(c, tn, "default", id, "DELIVERY")
	}
	if u := unmatched(); len(u) != 1 || u[0].Account != "default" || u[0].Events != 3 {
		t.Errorf("without the subscription: %+v", u)
	}
	subscribe(c, tn, "SMS", "again", hook.URL, "DELIVERY")
	if postMessage(c, tn, "default", "back", "DELIVERY"); len(unmatched()) > 0 {
		t.Errorf("with another one: %+v", unmatched())
	}
}
