package client

import (
	"context"
	"io"
	"net/url"
	"strconv"
	"time"

	"example.com/belfry/dispatch/event"
)

const statsPath = "/events/1/stats"

// Stats are delivery statistics.
type Stats struct {
	event.Stats
	// ProfilesFound counts the profiles that fit the filter, ProfilesTotal all
	// that have figures.
	ProfilesFound int `json:"profilesFound"`
	ProfilesTotal int `json:"profilesTotal"`
	// AccountsFound and AccountsTotal are the same in the figures of all accounts.
	AccountsFound int `json:"accountsFound,omitempty"`
	AccountsTotal int `json:"accountsTotal,omitempty"`
}

// StatsFilter says which profiles the figures are of; the zero value: all, by
// id. The total is of the account all the same.
type StatsFilter struct {
	// AllAccounts gives the total of the platform, and accounts in place of profiles. It needs admin:events.
	AllAccounts bool

	ProfileID string // only this one
	Search    string // part of the id; case does not count
	// Sort is name, failing, backlog, delivered or latency: the greatest first.
	Sort string
	// Page from 0 of Size profiles, 100 at most; Size 0: all.
	Page, Size int
}

// Stats are figures of the deliveries of the last window, up to 30 days; 0: the server's
// default of five minutes.
func (c *Client) Stats(ctx context.Context, window time.Duration, f StatsFilter) (Stats, error) {
	q := url.Values{}
	if window > 0 {
		q.Set("window", window.String())
	}
	if f.AllAccounts {
		q.Set("allAccounts", "true")
	}
	if f.Size > 0 {
		q.Set("size", strconv.Itoa(f.Size))
		q.Set("page", strconv.Itoa(f.Page))
	}
	return get[Stats](ctx, c, statsPath, set(q, "profileId", f.ProfileID, "search", f.Search, "sort", f.Sort))
}

// Series are the figures by the minute, hour or day, of one profile or of all for "";
// window 0 is the server's default of one hour.
func (c *Client) Series(ctx context.Context, profileID string, window time.Duration) (event.Series, error) {
	q := url.Values{}
	if window > 0 {
		q.Set("window", window.String())
	}
	return get[event.Series](ctx, c, statsPath+"/series", set(q, "profileId", profileID))
}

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

// EventHealth lists the delivery problems that need attention.
type EventHealth struct {
	event.Health
	// ExpiredCertificates and ExpiringCertificates (within 30 days) count the client
	// certificates of the caller's account, for callers with subscriptions:read. Their
	// list has a low rate limit, which a page that stays open would use up.
	ExpiredCertificates  int `json:"expiredCertificates,omitempty"`
	ExpiringCertificates int `json:"expiringCertificates,omitempty"`
}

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

// Destinations are what the nodes know of the webhooks of profiles, from 1 to
// event.MaxDestinations of them. One of which nothing is known is missing.
func (c *Client) Destinations(ctx context.Context, profileIDs ...string) (event.DestinationStates, error) {
	return get[event.DestinationStates](ctx, c, "/events/1/destinations", url.Values{"profileId": profileIDs})
}
