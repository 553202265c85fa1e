package client

import (
	"context"
	"net/url"
	"strconv"

	"example.com/belfry/dispatch/event"
)

// SentBody returns the body of an attempt's request, byte for byte as it was signed.
func (c *Client) SentBody(ctx context.Context, ref event.AttemptRef) (event.SentBody, error) {
	q := set(url.Values{}, "eventId", ref.EventID, "webhookId", ref.WebhookID)
	if ref.Attempt != 0 {
		q.Set("attempt", strconv.Itoa(ref.Attempt))
	}
	return get[event.SentBody](ctx, c, path("/events/1/deliveries", ref.DeliveryID, "body"), q)
}
