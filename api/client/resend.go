package client

import (
	"context"
	"net/http"
	"net/url"

	"example.com/belfry/dispatch/event"
)

// Resend sends a waiting delivery now, and a delivered or dead one again. eventID may be
// empty; it saves the server a search.
func (c *Client) Resend(ctx context.Context, deliveryID, eventID string) (resent event.Resent, err error) {
	err = c.do(ctx, call{method: http.MethodPost, path: path("/events/1/deliveries", deliveryID, "resend"), query: set(url.Values{}, "eventId", eventID), out: &resent})
	return resent, err
}

// RetryProfile has the next request to a profile's webhook sent now. If that succeeds,
// all that waits follows. It returns how many deliveries wait.
func (c *Client) RetryProfile(ctx context.Context, profileID string) (pending int, err error) {
	var out struct {
		Pending int `json:"pending"`
	}
	err = c.do(ctx, call{method: http.MethodPost, path: path(eventProfilesPath, profileID, "retry"), out: &out, repeatable: true})
	return out.Pending, err
}
