package client

import "testing"

// A node of an older release has no such route, and the built-in channels alone.
func TestCatalogue_LoadFromOlderNode(t *testing.T) {
	t.Parallel()
	c, _ := newScripted(t, Retry{}, []reply{{status: 404, body: "{}"}})
	catalogue, err := c.Catalogue().Load(t.Context(), Read{})
	if _, ok := catalogue.Channel("SMS"); !ok || err != nil {
		t.Errorf("SMS is known: %v; %v", ok, err)
	}
}
