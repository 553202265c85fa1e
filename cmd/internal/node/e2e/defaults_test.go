package e2e

import (
	"net/http"
	"testing"

	"example.com/belfry/cmd/internal/node/nodetest"
)

// An export leaves defaults out, and the console spells them out.
func TestConfiguration_defaultsAreNoChange(t *testing.T) {
	t.Parallel()
	type object = map[string]any
	c, h := nodetest.NewCluster(t, 1), nodetest.NewHook(t)
	profile := func(id string, window int) object {
		if window == 0 {
			return object{"profileId": id, "webhook": object{"notifyUrl": h.URL}}
		}
		return object{
			"profileId": id, "webhook": object{"notifyUrl": h.URL, "contentType": "application/json"},
			"windowSize": window, "maxBucketSize": 100, "connectTimeout": 10_000, "readTimeout": 10_000,
		}
	}
	for _, p := range []object{profile("spelled", 20), profile("bare", 0), profile("wide", 50)} {
		c.Must(c.Nodes[0], http.MethodPost, "/subscriptions/1/profiles", p)
	}
	file := object{"profiles": []object{profile("spelled", 0), profile("bare", 20), profile("wide", 0)}}
	c.Eventually("a dry run", func() bool {
		a := c.Do(c.Nodes[0], http.MethodPut, "/accounts/1/configuration?dryRun=true", file)
		if a.Status == http.StatusConflict { // the feature level is raised in a moment
			return false
		}
		if got := nodetest.Decode[struct{ Changes []struct{ ID string } }](t, a).Changes; len(got) != 1 || got[0].ID != "wide" {
			t.Errorf("%d: changes %v", a.Status, got)
		}
		return true
	})
}
