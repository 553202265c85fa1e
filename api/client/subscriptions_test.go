package client

import (
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
)

// The API rejects null for a subscription's events.
func TestSubscription_nilEvents(t *testing.T) {
	t.Parallel()
	bodies := make(chan string, 1)
	server := httptest.NewServer(asNode(func(w http.ResponseWriter, r *http.Request) {
		b, _ := io.ReadAll(r.Body)
		bodies <- string(b)
		w.Header().Set("Content-Type", "application/json")
		io.WriteString(w, "{}")
	}))
	defer server.Close()
	c, err := New(Options{BaseURLs: []string{server.URL}, Key: Secret("key")})
	if err != nil {
		t.Fatal(err)
	}
	check := func(_ any, err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
		if body := <-bodies; !strings.Contains(body, `"events":[]`) {
			t.Errorf("sent %s", body)
		}
	}
	ctx, list := t.Context(), []ChannelSubscription{{Channel: "SMS"}}
	check(c.CreateSubscription(ctx, "SMS", Subscription{}))
	check(c.ReplaceSubscription(ctx, "SMS", "s", Subscription{}))
	check(c.ApplyConfiguration(ctx, Configuration{Subscriptions: list}))
	check(c.ApplyConfiguration(ctx, &Configuration{Subscriptions: list}))
	check(c.UpdateEndpoint(ctx, "p", EndpointUpdate{Subscriptions: list}))
	check(c.CompareEndpoint(ctx, "p", EndpointUpdate{Subscriptions: list}))
	if list[0].Events != nil {
		t.Error("the caller's list was changed")
	}
}
