package dispatch

import (
	"context"
	"net/http"
	"sync/atomic"
	"testing"
	"time"

	"example.com/belfry/dispatch/internal/flow"
	"example.com/belfry/dispatch/webhook"
)

// A balancer has moved on: only a new connection reaches the webhook.
func TestDispatcher_asksForNewConnection(t *testing.T) { //nolint:tparallel // atDesk does
	t.Parallel()
	for name, tt := range map[string]struct {
		events int
		act    func(k *desk, id string)
	}{
		"try now": {2, func(k *desk, _ string) { k.must(k.Retry(k.t.Context(), "acme", "p")) }},
		"resend":  {2, func(k *desk, id string) { k.must(k.Resend(k.t.Context(), "acme", id, "")) }},
		"test":    {2, func(k *desk, _ string) { k.must(k.TestProfile(k.t.Context(), "acme", "p", "SMS", "DELIVERY")) }},
		"probe":   {60, func(*desk, string) { pass(flow.MinOpen) }},
	} {
		t.Run(name, func(t *testing.T) {
			atDesk(t, func(k *desk) {
				var fresh atomic.Int32
				k.sender.script(func(_ context.Context, _ int, r *webhook.Request) webhook.Result {
					if r.Fresh {
						fresh.Add(1)
					}
					if fresh.Load() == 0 {
						return webhook.Result{Class: webhook.ClassTemporary, StatusCode: http.StatusServiceUnavailable}
					}
					return webhook.Result{Class: webhook.ClassOK, StatusCode: http.StatusOK}
				})
				ids := k.post(tt.events)
				k.wantPending(tt.events)
				tt.act(k, ids[0])
				pass(2 * time.Second)
				asked := fresh.Load()
				k.post(1)
				k.wantPending(0)
				if fresh.Load() != asked {
					k.t.Error("a webhook that works gets new connections")
				}
			})
		})
	}
}
