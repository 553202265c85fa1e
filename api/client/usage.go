package client

import (
	"context"
	"io"
	"net/url"
	"time"

	"example.com/belfry/dispatch/event"
)

// PlatformSeries is Series for all accounts together. It needs admin:events.
func (c *Client) PlatformSeries(ctx context.Context, window time.Duration) (event.Series, error) {
	q := url.Values{"allAccounts": {"true"}}
	if window > 0 {
		q.Set("window", window.String())
	}
	return get[event.Series](ctx, c, statsPath+"/series", q)
}

// UsageFilter says whose usage is exported; the zero value: that of the client's account
// today and in the 30 days before.
type UsageFilter struct {
	AllAccounts bool // deleted ones too; needs admin:events
	// From and To are the first and the last day, by their dates in UTC.
	From, To time.Time
}

// ExportUsage writes a row for each account and day with usage. If something may be
// missing, the last line says so.
func (c *Client) ExportUsage(ctx context.Context, f UsageFilter, form ExportForm, w io.Writer) error {
	q := url.Values{}
	if f.AllAccounts {
		q.Set("allAccounts", "true")
	}
	for name, day := range map[string]time.Time{"from": f.From, "to": f.To} {
		if !day.IsZero() {
			q.Set(name, day.UTC().Format(time.DateOnly))
		}
	}
	return c.export(ctx, statsPath+"/usage", q, form, w)
}
