package client

import (
	"context"
	"net/http"

	"example.com/belfry/dispatch/event"
)

// Missed says which dead letters a profile has because its webhook answered 410: those requests, and
// the events that were kept while belfry had it disabled. StartReplay with its Filter sends them.
func (c *Client) Missed(ctx context.Context, profileID string) (m event.Missed, err error) {
	err = c.do(ctx, call{method: http.MethodGet, path: path(eventProfilesPath, profileID, "missed"), out: &m})
	return m, err
}
