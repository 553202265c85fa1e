package node

import (
	"encoding/json"
	"net/http"
	"strings"
	"testing"

	"example.com/belfry/dispatch/dispatchtest"
)

func TestNode_sortsLists(t *testing.T) {
	t.Parallel()
	c := newTestCluster(t, 1)
	n, good, bad := c.nodes[0], newHook(t), newHook(t)
	bad.Script(dispatchtest.Answer{Status: http.StatusServiceUnavailable})
	subscribe(c, n, "SMS", "b", good.URL)
	subscribe(c, n, "SMS", "c", bad.URL)
	subscribe(c, n, "EMAIL", "a", good.URL)
	const accounts, all = "/accounts/1/accounts", "/subscriptions/1/subscription"
	c.must(n, http.MethodPost, accounts, map[string]any{"accountId": "z", "name": "Acme"})
	for _, name := range []string{"key 2", "key 10"} {
		c.must(n, http.MethodPost, accounts+"/z/keys", map[string]any{"name": name, "scopes": []string{"subscriptions:read"}})
	}
	c.must(n, http.MethodPost, "/events/1/events", map[string]any{"channel": "SMS", "event": "DELIVERY", "payload": map[string]any{}})
	c.eventually("both were tried", func() bool {
		got := string(c.must(n, http.MethodGet, "/events/1/destinations?profileId=b-hook&profileId=c-hook", nil).body)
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
		err := json.Unmarshal(c.must(n, http.MethodGet, tt.path, nil).body, &page)
		var got []string
		for _, r := range page.Results {
			got = append(got, r[tt.member].(string))
		}
		if err != nil || strings.Join(got, ",") != tt.want {
			t.Errorf("%s: %v, %v; want %s", tt.path, got, err, tt.want)
		}
	}
	var reader struct{ Key string }
	if err := json.Unmarshal(c.must(n, http.MethodPost, accounts+"/z/keys", map[string]any{"scopes": []string{"subscriptions:read"}}).body, &reader); err != nil {
		t.Fatal(err)
	}
	for query, want := range map[string]int{"URL": 200, "HEALTH": 403, "TYPE": 400, "NAME&direction=UP": 400, "NAME&cursor=": 400} {
		if a := c.do(n, http.MethodGet, all+"?sortBy="+query, nil, "Authorization", "App "+reader.Key); a.status != want {
			t.Errorf("%s: %s, want %d", query, a, want)
		}
	}
}

// A profile that a 410 has disabled comes before those that a person has stopped.
func TestNode_sortsGoneAsFailing(t *testing.T) {
	t.Parallel()
	c := newTestCluster(t, 1)
	n, gone := c.nodes[0], newHook(t)
	gone.Script(dispatchtest.Answer{Status: http.StatusGone})
	subscribe(c, n, "SMS", "gone", gone.URL)
	for id, stop := range map[string]string{"paused": `"paused":true`, "disabled": `"enabled":false`} {
		c.must(n, http.MethodPost, "/subscriptions/1/profiles", `{"profileId":"`+id+`","webhook":{"notifyUrl":"`+gone.URL+`"},`+stop+`}`)
	}
	c.must(n, http.MethodPost, "/events/1/events", map[string]any{"channel": "SMS", "event": "DELIVERY", "payload": map[string]any{}})
	c.eventually("it is disabled", func() bool {
		return strings.Contains(string(c.must(n, http.MethodGet, "/events/1/health", nil).body), "disabledReason")
	})
	if first := c.must(n, http.MethodGet, "/subscriptions/1/profiles?sortBy=HEALTH&size=1", nil); !strings.Contains(string(first.body), "gone-hook") {
		t.Errorf("the first is %s", first)
	}
}
