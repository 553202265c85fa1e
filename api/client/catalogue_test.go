package client

import "testing"

// Another server with the /subscriptions/1 API has no such route, and the built-in channels alone.
func TestCatalogue_LoadFromOtherServer(t *testing.T) {
	t.Parallel()
	c, _ := newScripted(t, Retry{}, []reply{{status: 404, body: "{}"}})
	catalogue, err := c.Catalogue().Load(t.Context(), Read{})
	if _, ok := catalogue.Channel("SMS"); !ok || err != nil {
		t.Errorf("SMS is known: %v; %v", ok, err)
	}
}

// A built-in channel that the node does not list is hidden from the caller, and must not be offered.
func TestCatalogue_LoadWithoutHiddenChannels(t *testing.T) {
	t.Parallel()
	c, _ := newScripted(t, Retry{}, []reply{{status: 200, body: `{"results":[{"name":"SMS","builtIn":true,"events":[]}]}`}})
	catalogue, err := c.Catalogue().Load(t.Context(), Read{})
	if err != nil {
		t.Fatal(err)
	}
	for _, ch := range catalogue.Channels() {
		if ch.Declared.Hidden == (ch.Name == "SMS") {
			t.Errorf("%s is hidden: %t", ch.Name, ch.Declared.Hidden)
		}
	}
}
