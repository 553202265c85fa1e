package client

import (
	"context"
	"net/http"
	"net/url"
	"strconv"
	"time"

	"example.com/belfry/dispatch/event"
)

// Poll returns the next unconfirmed events of a pull profile, waiting up to q.Wait if there are
// none. Events are returned again until [Client.Confirm] confirms them. The wait is rounded up to
// whole seconds and added to the HTTP client's timeout.
//
// It calls GET /events/1/profiles/{profileId}/poll and requires the scope events:read.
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

// Confirm marks the events of a polled page, and of all pages before it, as delivered. The cursor
// is that of the page. The call is safe to repeat.
//
// It calls POST /events/1/profiles/{profileId}/confirm and requires the scope events:confirm.
func (c *Client) Confirm(ctx context.Context, profileID, cursor string) (done event.Confirmation, err error) {
	in := map[string]string{"cursor": cursor}
	err = c.do(ctx, call{method: http.MethodPost, path: path(eventProfilesPath, profileID, "confirm"), in: in, out: &done, repeatable: true})
	return done, err
}
