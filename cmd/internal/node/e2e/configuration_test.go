package e2e

import (
	"encoding/json"
	"fmt"
	"net/http"
	"testing"
	"time"

	"example.com/belfry/cmd/internal/node/nodetest"
)

// TestConfiguration_byAnyNode: a follower applies a configuration of more than 3 MB; every node
// has it then, and says that nothing differs. Of two that were compared with the same
// state, one is applied.
//
//test:long
func TestConfiguration_byAnyNode(t *testing.T) {
	t.Parallel()
	c := nodetest.NewCluster(t, 3)
	c.Client = &http.Client{Timeout: time.Minute} // a node takes up to 25 s to apply a configuration or answer 503
	leader := c.LeaderIndex()
	a, b := c.Nodes[(leader+1)%3], c.Nodes[(leader+2)%3]
	const path = "/accounts/1/configuration"
	type object = map[string]any
	subs := make([]object, 6000)
	if testing.Short() { // the race detector makes every step ten times as slow
		subs = subs[:300]
	}
	for i := range subs {
		resources := make([]string, 20)
		for k := range resources {
			resources[k] = fmt.Sprintf("sender-%04d-%04d", i, k)
		}
		subs[i] = object{"channel": "SMS", "subscriptionId": fmt.Sprint("s", i), "events": []string{"DELIVERY"}, "resources": resources, "profile": object{"profileId": "p"}}
	}
	all := object{"subscriptions": subs, "profiles": []object{{"profileId": "p", "webhook": object{"notifyUrl": "http://127.0.0.1:9/"}}}}
	c.Eventually("all nodes know the new commands", func() bool {
		return c.Do(a, http.MethodPut, path, object{}).Status == http.StatusOK
	})
	changes := func(at *nodetest.Node, query string, body object) (n int, etag string, again bool) {
		t.Helper()
		res, again := c.Served(at, http.MethodPut, path+query, body)
		var out struct{ Changes []json.RawMessage }
		if res.Status != http.StatusOK || json.Unmarshal(res.Body, &out) != nil {
			t.Fatal(res)
		}
		return len(out.Changes), res.Header.Get("ETag"), again
	}
	// All or nothing: a repeated request finds no changes if the first one made them.
	if n, _, again := changes(a, "", all); n != len(subs)+1 && (n != 0 || !again) {
		t.Errorf("%d changes, want %d", n, len(subs)+1)
	}
	for _, n := range c.Nodes {
		if got, _, _ := changes(n, "?dryRun=true", all); got != 0 {
			t.Errorf("%s would change %d objects", n.Config.NodeID, got)
		}
	}
	faster := object{"profiles": []object{{"profileId": "p", "webhook": object{"notifyUrl": "http://127.0.0.1:9/"}, "rateLimit": 9}}}
	slower := object{"profiles": []object{{"profileId": "p", "webhook": object{"notifyUrl": "http://127.0.0.1:9/"}, "rateLimit": 1}}}
	_, first, _ := changes(a, "?dryRun=true", faster)
	_, second, _ := changes(b, "?dryRun=true", slower)
	if res, again := c.Served(a, http.MethodPut, path, faster, "If-Match", first); res.Status != http.StatusOK && (res.Status != http.StatusPreconditionFailed || !again) {
		t.Errorf("the first one: %s", res)
	}
	if res, _ := c.Served(b, http.MethodPut, path, slower, "If-Match", second); res.Status != http.StatusPreconditionFailed {
		t.Errorf("the second one: %s", res)
	}
	if n, _, _ := changes(b, "?dryRun=true", faster); n != 0 {
		t.Error("the first one is not in effect")
	}
}
