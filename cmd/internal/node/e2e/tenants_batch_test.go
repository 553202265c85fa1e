package e2e

import (
	"fmt"
	"net/http"
	"strings"
	"testing"

	"example.com/belfry/cmd/internal/node/nodetest"
	"example.com/belfry/dispatch/dispatchtest"
)

// One request of a platform's service has events of two customers: the webhook of
// each gets its own, and the service finds them again by account. It stays so when
// an account was deleted and another one has its id.
func TestNode_oneBatchForTwoAccounts(t *testing.T) {
	t.Parallel()
	c := nodetest.NewCluster(t, 1)
	n := c.Nodes[0]
	as := func(key, method, path string, body any, status int) nodetest.Response {
		t.Helper()
		a := c.Do(n, method, path, body, "Authorization", "App "+key)
		if a.Status != status {
			t.Fatalf("%s %s: %s, want %d", method, path, a, status)
		}
		return a
	}
	newKey := func(account string, scopes ...string) string {
		t.Helper()
		return nodetest.Decode[struct{ Key string }](t, c.Must(n, http.MethodPost, "/accounts/1/accounts/"+account+"/keys", map[string]any{"scopes": scopes})).Key
	}
	customer := func(account string, h *dispatchtest.Receiver) {
		t.Helper()
		c.Must(n, http.MethodPost, "/accounts/1/accounts", map[string]any{"accountId": account})
		as(newKey(account, "subscriptions:manage"), http.MethodPost, "/subscriptions/1/subscription/SMS", map[string]any{
			"subscriptionId": "sms", "events": []string{"DELIVERY"}, "profile": map[string]any{"profileId": "hook", "webhook": map[string]any{"notifyUrl": h.URL}},
		}, http.StatusCreated)
	}
	eventOf := func(account, id string) map[string]any {
		return map[string]any{"accountId": account, "eventId": id, "channel": "SMS", "event": "DELIVERY", "payload": map[string]any{"of": account, "id": id}}
	}
	acme, bank := nodetest.NewHook(t), nodetest.NewHook(t)
	c.Must(n, http.MethodPost, "/accounts/1/accounts", map[string]any{"accountId": "acme"})
	c.Must(n, http.MethodDelete, "/accounts/1/accounts/acme", nil)
	customer("acme", acme)
	customer("bank", bank)
	service := newKey("default", "events:write", "events:read", "admin:events")
	matched := func(account string) bool {
		a := as(service, http.MethodPost, "/events/1/match", map[string]any{"accountId": account, "channel": "SMS", "event": "DELIVERY"}, http.StatusOK)
		return strings.Contains(string(a.Body), `"subscriptionId":"sms"`)
	}
	c.Eventually("events are matched against both subscriptions", func() bool { return matched("acme") && matched("bank") })

	batch := []any{eventOf("acme", "1"), eventOf("bank", "1"), eventOf("bank", "2")}
	for _, status := range []string{"ACCEPTED", "DUPLICATE"} {
		if a := as(service, http.MethodPost, "/events/1/events", batch, http.StatusAccepted); strings.Count(string(a.Body), `"status":"`+status+`","deliveries":1`) != 3 {
			t.Errorf("receipts %s, want three times %s", a.Body, status)
		}
	}
	for _, want := range []struct {
		account string
		at      *dispatchtest.Receiver
		n       int
	}{{"acme", acme, 1}, {"bank", bank, 2}} {
		for got := 0; got < want.n; { // events for the same webhook may come in one request
			body := string(want.at.Next(t).Body)
			own := strings.Count(body, fmt.Sprintf(`"of":%q`, want.account))
			got += own
			if own == 0 || own != strings.Count(body, `"of":`) {
				t.Fatalf("the webhook of %s got %s", want.account, body)
			}
		}
		c.Eventually("the events of "+want.account+" are found", func() bool {
			found := nodetest.Decode[nodetest.FoundEvents](t, as(service, http.MethodGet, "/events/1/events?status=DELIVERED&accountId="+want.account, nil, http.StatusOK))
			return len(found.Events) == want.n
		})
		as(service, http.MethodGet, "/events/1/events/1?accountId="+want.account, nil, http.StatusOK)
	}
	as(service, http.MethodGet, "/events/1/events/1", nil, http.StatusNotFound) // none is of the service's own account

	c.Must(n, http.MethodPut, "/accounts/1/accounts/bank", map[string]any{"disabled": true})
	refused := as(service, http.MethodPost, "/events/1/events", []any{eventOf("acme", "3"), eventOf("bank", "3")}, http.StatusBadRequest)
	if !strings.Contains(string(refused.Body), "/1/accountId") {
		t.Errorf("an event of a disabled account: %s", refused.Body)
	}
	as(service, http.MethodGet, "/events/1/events/3?accountId=acme", nil, http.StatusNotFound)
	if acme.Unread()+bank.Unread() > 0 {
		t.Error("more arrived than was posted")
	}
}
