package main

import (
	"context"

	"clients/api"
)

// publish posts leniently.
func publish(ctx context.Context, c *api.Client, event api.PublishEventsReq) api.Receipts {
	return must[*api.ReceiptsHeaders](c.PublishEvents(ctx, event, api.PublishEventsParams{Handling: api.NewOptPublishEventsHandling(api.PublishEventsHandlingLenient)})).Response
}
