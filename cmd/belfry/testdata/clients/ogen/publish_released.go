//go:build released

package main

import (
	"context"

	"clients/api"
)

// publish posts as the documents of releases 0.1 to 0.3 describe it: without parameters.
func publish(ctx context.Context, c *api.Client, event api.PublishEventsReq) *api.Receipts {
	return must[*api.Receipts](c.PublishEvents(ctx, event))
}
