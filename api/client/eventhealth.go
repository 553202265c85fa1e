package client

import (
	"context"
	"net/url"
	"strconv"
)

// HealthFilter says what EventHealth is about; the zero value: the client's account.
type HealthFilter struct {
	AllAccounts bool // needs admin:events
	Limit       int  // of each list, 200 at most; 0: 50
}

// EventHealth lists failing webhooks, backlogs and refused events, worst first. It
// works without a quorum.
func (c *Client) EventHealth(ctx context.Context, f HealthFilter) (EventHealth, error) {
	q := url.Values{}
	if f.AllAccounts {
		q.Set("allAccounts", "true")
	}
	if f.Limit != 0 {
		q.Set("limit", strconv.Itoa(f.Limit))
	}
	return get[EventHealth](ctx, c, "/events/1/health", q)
}
