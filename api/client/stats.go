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

// Stats is the result of [Client.Stats]. The embedded [event.Stats] holds the figures.
type Stats struct {
	event.Stats
	// ProfilesFound is the number of profiles that match the filter, on all pages.
	ProfilesFound int `json:"profilesFound"`
	// ProfilesTotal is the number of profiles that have statistics.
	ProfilesTotal int `json:"profilesTotal"`
	// AccountsFound is the number of accounts that match the filter, with StatsFilter.AllAccounts.
	AccountsFound int `json:"accountsFound,omitempty"`
	// AccountsTotal is the number of accounts that have statistics, with StatsFilter.AllAccounts.
	AccountsTotal int `json:"accountsTotal,omitempty"`
}

// StatsFilter selects and orders the profiles that [Client.Stats] lists. The zero value lists all,
// ordered by ID. The total always covers the whole account.
type StatsFilter struct {
	// AllAccounts lists accounts instead of profiles, with the total of the whole platform. It
	// requires the scope admin:events.
	AllAccounts bool

	// ProfileID selects a single profile.
	ProfileID string
	// Search matches part of a profile's ID, or of an account's ID or name, ignoring case.
	Search string
	// Sort is "name" to order by ID, or "failing", "backlog", "delivered" or "latency" to put the
	// highest value first.
	Sort string
	// Page is the page number, starting at 0. It is ignored unless Size is set.
	Page int
	// Size is the number of rows per page, at most 100. Zero returns all rows.
	Size int
}

// Stats returns delivery statistics by profile for the most recent window, from one minute to 30
// days. A zero window means five minutes.
//
// It calls GET /events/1/stats and requires the scope events:read.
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

// Series returns delivery statistics over time for one profile, or for the whole account if
// profileID is empty. It has a point per minute for a window of up to an hour, per hour for up to a
// day, and per day for up to 30 days. A zero window means one hour.
//
// It calls GET /events/1/stats/series and requires the scope events:read.
func (c *Client) Series(ctx context.Context, profileID string, window time.Duration) (event.Series, error) {
	q := url.Values{}
	if window > 0 {
		q.Set("window", window.String())
	}
	return get[event.Series](ctx, c, statsPath+"/series", set(q, "profileId", profileID))
}

// PlatformSeries is like [Client.Series] for all accounts together. It requires the scope
// admin:events.
func (c *Client) PlatformSeries(ctx context.Context, window time.Duration) (event.Series, error) {
	q := url.Values{"allAccounts": {"true"}}
	if window > 0 {
		q.Set("window", window.String())
	}
	return get[event.Series](ctx, c, statsPath+"/series", q)
}

// UsageFilter selects the rows of [Client.ExportUsage]. The zero value selects the client's
// account, today and in the 30 days before.
type UsageFilter struct {
	// AllAccounts includes every account, even deleted ones. It requires the scope admin:events.
	AllAccounts bool
	// From is the first day to include. Only its date in UTC is used.
	From time.Time
	// To is the last day to include. Only its date in UTC is used.
	To time.Time
}

// ExportUsage streams counts of events, attempts and deliveries to w, with a row for each account
// and day that has usage. If usage may be missing, the last line says so.
//
// It calls GET /events/1/stats/usage and requires the scope events:read.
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

// EventHealth lists the delivery problems that need attention. The embedded [event.Health] holds
// the failing webhooks, backlogs and rejected requests.
//
// The certificate counts are included so that a dashboard need not poll [Client.Certificates],
// which has a low rate limit. They are zero without the scope subscriptions:read.
type EventHealth struct {
	event.Health
	// ExpiredCertificates is the number of expired client certificates that profiles of the
	// caller's account use.
	ExpiredCertificates int `json:"expiredCertificates,omitempty"`
	// ExpiringCertificates is the number of client certificates in use that expire within 30 days.
	ExpiringCertificates int `json:"expiringCertificates,omitempty"`
	// Drill reports whether the cluster was restored for practice, and sends nothing.
	Drill bool `json:"drill,omitempty"`
}

// HealthFilter holds the options of [Client.EventHealth]. The zero value covers the client's
// account.
type HealthFilter struct {
	// AllAccounts covers every account. It requires the scope admin:events.
	AllAccounts bool
	// Limit is the maximum length of each list, at most 200. Zero means 50.
	Limit int
}

// EventHealth returns failing webhooks, backlogs and rejected events, worst first. It works without
// a quorum.
//
// It calls GET /events/1/health and requires the scope events:read.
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

// Destinations returns the delivery state of 1 to 100 profiles, such as the circuit breaker, the
// requests in flight and the reason why nothing is being sent. Profiles without pending deliveries
// or such state are omitted.
//
// It calls GET /events/1/destinations and requires the scope events:read.
func (c *Client) Destinations(ctx context.Context, profileIDs ...string) (event.DestinationStates, error) {
	return get[event.DestinationStates](ctx, c, "/events/1/destinations", url.Values{"profileId": profileIDs})
}
