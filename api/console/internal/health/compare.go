package health

import (
	"time"

	"example.com/belfry/api/client"
	"example.com/belfry/api/console/internal/format"
	"example.com/belfry/api/console/internal/web"
	"example.com/belfry/dispatch/event"
)

// CompareParam is the query parameter that makes the list of profiles compare their figures. Its value
// is one of [Orders].
const CompareParam = "compare"

// Orders are the orders in which the API lists the figures of webhooks or accounts. The first is the default.
var Orders = []web.Option{
	{Value: "failing", Label: "Most failed attempts"},
	{Value: "backlog", Label: "Largest backlog"},
	{Value: "latency", Label: "Highest latency"},
	{Value: "delivered", Label: "Most delivered"},
	{Value: "name", Label: "Figures by ID"},
}

// orderOf returns value if it is one of Orders, and otherwise the default.
func orderOf(value string) string {
	if web.HasOption(Orders, value) {
		return value
	}
	return Orders[0].Value
}

// Comparison is one page of the webhooks that have figures in a period, sorted over the whole account.
type Comparison struct {
	Rows             []Compared
	Pager            web.Pager
	IncompleteBefore time.Time
	// Missing lists the parts that could not be loaded, with the reasons.
	Missing []string
}

// Compared is a row of a [Comparison]. Without a ProfileID it stands for all URLs that came with events.
type Compared struct {
	event.ProfileStats
	Verdict verdict
}

// Compare returns the comparison that the request asks for, of the webhooks whose profile ID contains
// search.
func Compare(v *web.Visit, p Period, search string) (*Comparison, error) {
	r := v.ListPage()
	st, err := v.API.Stats(v.Ctx(), p.Length, client.StatsFilter{Search: search, Sort: orderOf(v.Query(CompareParam)), Page: r.Page, Size: r.Size})
	if err != nil {
		return nil, err
	}
	c := &Comparison{Pager: pagerOfFound(st.Profiles, r, st.ProfilesFound), IncompleteBefore: st.IncompleteBefore}
	if len(st.Unreachable) > 0 {
		c.Missing = append(c.Missing, v.Unreached("latest statistics", len(st.Unreachable)))
	}
	c.addRows(v, st.Profiles)
	return c, nil
}

func (c *Comparison) addRows(v *web.Visit, rows []event.ProfileStats) {
	var ids []string
	for _, p := range rows {
		if p.ProfileID != "" {
			ids = append(ids, p.ProfileID)
		}
	}
	hooks := readWebhooks(v, "", ids)
	for _, p := range rows {
		c.Rows = append(c.Rows, Compared{p, hooks.Of(p.ProfileID)})
	}
	if missing := hooks.missing(v); missing != "" {
		c.Missing = append(c.Missing, missing)
	}
}

// pagerOfFound returns the pager for one page of rows out of found results.
func pagerOfFound[T any](rows []T, r client.Read, found int) web.Pager {
	p := client.Page[T]{Results: rows}
	p.Paging.Page, p.Paging.Size, p.Paging.TotalResults, p.Paging.TotalPages = r.Page, r.Size, found, (found+r.Size-1)/r.Size
	return web.PagerOf(p)
}

// failedAttempts counts the attempts that did not succeed.
func failedAttempts(p event.ProfileStats) int64 { return p.Attempts - p.Outcomes["ok"] }

// errorRate returns the share of attempts that failed, or "" without attempts.
func errorRate(p event.ProfileStats) string {
	if p.Attempts == 0 {
		return ""
	}
	return format.Percent(new(float64(failedAttempts(p)) / float64(p.Attempts)))
}
