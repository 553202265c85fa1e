package report

import (
	"testing"

	"example.com/belfry/dispatch/event"
	"example.com/belfry/dispatch/outbox"
)

// A notice is an event, so the history shows its payload.
func TestDead_masksURL(t *testing.T) {
	t.Parallel()
	n := Dead(&outbox.Delivery{Target: outbox.Target{URL: "https://h.example/in?token=k51c9"}}, 1, event.Failure{})
	if got := n.Fields["url"]; got != "https://h.example/in?token=********" {
		t.Errorf("url %v", got)
	}
}
