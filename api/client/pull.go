package client

import (
	"context"
	"net/http"
	"net/url"
	"strconv"
	"time"

	"example.com/belfry/dispatch/event"
)

// Poll returns the next events of a pull profile. They come again until they are confirmed.
// q.Wait is rounded up to seconds, and added to the Timeout of the HTTPClient.
func (c *Client) Poll(ctx context.Context, profileID string, q event.Poll) (page event.PollPage, err error) {
	seconds := int((q.Wait + time.Second - 1) / time.Second)
	query := set(url.Values{}, "after", q.After, "wait", strconv.Itoa(seconds))
	if q.Limit != 0 {
		query.Set("limit", strconv.Itoa(q.Limit))
	}
	if q.Signed {
		query.Set("signed", "true")
	}
	err = c.do(ctx, call{method: http.MethodGet, path: path(eventProfilesPath, profileID, "poll"), query: query, out: &page, waits: time.Duration(seconds) * time.Second})
	return page, err
}

// Confirm marks all events up to the cursor of a poll as delivered. It is safe to repeat.
func (c *Client) Confirm(ctx context.Context, profileID, cursor string) (done event.Confirmation, err error) {
	in := map[string]string{"cursor": cursor}
	err = c.do(ctx, call{method: http.MethodPost, path: path(eventProfilesPath, profileID, "confirm"), in: in, out: &done, repeatable: true})
	return done, err
}
