package e2e

import (
	"encoding/json"
	"net/http"
	"strings"
	"testing"

	"example.com/belfry/cmd/internal/node/nodetest"
	"example.com/belfry/dispatch/dispatchtest"
)

func TestNode_sortsLists(t *testing.T) {
	t.Parallel()
	c := nodetest.NewCluster(t, 1)
	n, good, bad := c.Nodes[0], nodetest.NewHook(t), nodetest.NewHook(t)
	bad.Script(dispatchtest.Answer{Status: http.StatusServiceUnavailable})
	c.Subscribe(n, "SMS", "b", good.URL)
	c.Subscribe(n, "SMS", "c", bad.URL)
	c.Subscribe(n, "EMAIL", "a", good.URL)
	const accounts, all = "/accounts/1/accounts", "/subscriptions/1/subscription"
	c.Must(n, http.MethodPost, accounts, map[string]any{"accountId": "z", "name": "Acme"})
	for _, name := range []string{"key 2", "key 10"} {
		c.Must(n, http.MethodPost, accounts+"/z/keys", map[string]any{"name": name, "scopes": []string{"subscriptions:read"}})
	}
	c.Must(n, http.MethodPost, "/events/1/events", map[string]any{"channel": "SMS", "event": "DELIVERY", "payload": map[string]any{}})
	c.Eventually("both were tried", func() bool {
		got := string(c.Must(n, http.MethodGet, "/events/1/destinations?profileId=b-hook&profileId=c-hook", nil).Body)
		return strings.Contains(got, `"b-hook","lastDeliveredAt"`) && strings.Contains(got, `"c-hook","lastFailedAt"`)
	})
	for _, tt := range []struct{ path, member, want string }{
		{all + "?sortBy=HEALTH", "subscriptionId", "c,a,b"},
		{all + "?sortBy=CHANNEL&direction=DESC", "subscriptionId", "c,b,a"},
		{all + "/SMS?sortBy=NAME&size=1&page=1", "subscriptionId", "c"},
		{"/subscriptions/1/profiles?sortBy=LAST_DELIVERY&direction=DESC", "profileId", "b-hook,a-hook,c-hook"},
		{"/subscriptions/1/security?sortBy=NAME", "authId", "a-auth,b-auth,c-auth"},
		{accounts + "?sortBy=NAME&direction=DESC", "accountId", "default,z"},
		{accounts + "/z/keys?sortBy=NAME", "name", "key 2,key 10"},
	} {
		var page struct{ Results []map[string]any }
		err := json.Unmarshal(c.Must(n, http.MethodGet, tt.path, nil).Body, &page)
		var got []string
		for _, r := range page.Results {
			got = append(got, r[tt.member].(string))
		}
		if err != nil || strings.Join(got, ",") != tt.want {
			t.Errorf("%s: %v, %v; want %s", tt.path, got, err, tt.want)
		}
	}
	var reader struct{ Key string }
	if err := json.Unmarshal(c.Must(n, http.MethodPost, accounts+"/z/keys", map[string]any{"scopes": []string{"subscriptions:read"}}).Body, &reader); err != nil {
		t.Fatal(err)
	}
	for query, want := range map[string]int{"URL": 200, "HEALTH": 403, "TYPE": 400, "NAME&direction=UP": 400, "NAME&cursor=": 400} {
		if a := c.Do(n, http.MethodGet, all+"?sortBy="+query, nil, "Authorization", "App "+reader.Key); a.Status != want {
			t.Errorf("%s: %s, want %d", query, a, want)
		}
	}
}

// A profile that a 410 has disabled comes before those that a person has stopped.
func TestNode_sortsGoneAsFailing(t *testing.T) {
	t.Parallel()
	c := nodetest.NewCluster(t, 1)
	n, gone := c.Nodes[0], nodetest.NewHook(t)
	gone.Script(dispatchtest.Answer{Status: http.StatusGone})
	c.Subscribe(n, "SMS", "gone", gone.URL)
	for id, stop := range map[string]string{"paused": `"paused":true`, "disabled": `"enabled":false`} {
		c.Must(n, http.MethodPost, "/subscriptions/1/profiles", `{"profileId":"`+id+`","webhook":{"notifyUrl":"`+gone.URL+`"},`+stop+`}`)
	}
	c.Must(n, http.MethodPost, "/events/1/events", map[string]any{"channel": "SMS", "event": "DELIVERY", "payload": map[string]any{}})
	c.Eventually("it is disabled", func() bool {
		return strings.Contains(string(c.Must(n, http.MethodGet, "/events/1/health", nil).Body), "disabledReason")
	})
	if first := c.Must(n, http.MethodGet, "/subscriptions/1/profiles?sortBy=HEALTH&size=1", nil); !strings.Contains(string(first.Body), "gone-hook") {
		t.Errorf("the first is %s", first)
	}
}
