package main

import (
	"context"
	"encoding/json"
	"fmt"
	"strings"
	"testing"

	"example.com/belfry/api/client"
	"example.com/belfry/dispatch/dispatchtest"
)

// net/http logs what an endpoint sends after its response. The node's log has only the fact.
//
//test:long
func TestServe_standardLog(t *testing.T) {
	t.Parallel()
	const key, remoteText = "standard-log-test-key-0123", "text-of-the-endpoint"
	hook := dispatchtest.New(t, dispatchtest.Options{})
	hook.Always(dispatchtest.Answer{Raw: "HTTP/1.1 200 OK\r\nContent-Length: 0\r\n\r\n" + remoteText})
	base := freeBase(t, 1)
	addr := fmt.Sprint("127.0.0.1:", base)
	n := start(t, t.TempDir(), []string{"BELFRY_ADMIN_KEY=" + key}, "serve", "--dev", "--bootstrap", "--node-id", "n1", "--data-dir", "n1",
		"--log-format", "text", "--api-addr", addr, "--peer-addr", fmt.Sprint("127.0.0.1:", base+100))
	n.waitFor(t, "is serving")
	c, err := client.New(client.Options{BaseURLs: []string{"http://" + addr}, Key: client.Secret(key), Retry: client.Retry{Attempts: 10}})
	if err != nil {
		t.Fatal(err)
	}
	profile := client.Profile{ProfileID: "p", Webhook: &client.Webhook{NotifyURL: hook.URL}}
	if _, err := c.CreateSubscription(t.Context(), "SMS", client.Subscription{SubscriptionID: "s", Events: []client.EventName{}, Profile: profile}); err != nil {
		t.Fatal(err)
	}
	// net/http reads on only if it keeps the connection, so one event may not be enough.
	eventually(t, "the node logs the unexpected data", func(ctx context.Context) bool {
		if _, err := c.Publish(ctx, client.Event{Channel: "SMS", Event: "DELIVERY", Payload: json.RawMessage(`{}`)}); err != nil {
			t.Fatal(err)
		}
		log := n.out.String()
		if strings.Contains(log, remoteText) {
			t.Fatalf("the log quotes the endpoint:\n%s", log)
		}
		return strings.Contains(log, "an endpoint sent unexpected data")
	})
}
