package health

import (
	"io"
	"net/url"
	"time"

	"example.com/belfry/api/client"
	"example.com/belfry/api/console/internal/format"
	"example.com/belfry/api/console/internal/web"
	"example.com/belfry/dispatch/event"
	"example.com/belfry/fsm/model"
)

func platformScreens() []web.Screen {
	return []web.Screen{
		{
			Path: "/platform", File: "platform.html", Title: "Platform", Scope: model.ScopeAdminEvents, AlsoScope: model.ScopeEventsRead, Only: web.Operators, Scripts: ChartScripts, Get: showPlatform,
		},
		{Path: "/export/usage", Scope: model.ScopeEventsRead, Get: exportUsage},
	}
}

// platformView is the page with the statistics of all accounts.
type platformView struct {
	Statistics
	Filter *web.Form
	Sort   string
	Sorts  []web.Option
	Rows   []accountFigures
	Pager  web.Pager
	// All is the number of accounts before the search is applied.
	All         int
	Unreachable []string
	// ChartsError explains why the charts could not be loaded.
	ChartsError string
	Usage       []web.ExportLink
}

// accountFigures is one row of the table of accounts.
type accountFigures struct {
	destination
	Account, Name string
	Accepted      int64
}

func showPlatform(v *web.Visit) (*web.Answer, error) {
	f := v.Filters("q")
	view := platformView{Statistics: Statistics{Period: PeriodOf(v, "24h")}, Filter: f, Sorts: destinationSorts, Sort: v.Query("sort"), Usage: usageLinks(true)}
	if !web.HasOption(destinationSorts, view.Sort) {
		view.Sort = "delivered"
	}
	series := web.Ahead(func() (event.Series, error) { return v.API.PlatformSeries(v.Ctx(), view.Period.charted()) })
	r := v.ListPage()
	st, err := v.API.Stats(v.Ctx(), view.Period.Length, client.StatsFilter{AllAccounts: true, Search: f.Text("q"), Sort: view.Sort, Page: r.Page, Size: r.Size})
	points, failed := series()
	if err != nil {
		return v.BadFilter(&view, f, web.MoveErrors(err, "search", "q"), "q")
	}
	view.addTotal(v, st, st.Total)
	if failed == nil {
		view.addAccepted(points)
	} else {
		view.ChartsError = failed.Error()
	}
	for _, a := range st.Accounts {
		view.Rows = append(view.Rows, accountFigures{rowOfStats(a.Total, v.Now()), a.Account, a.AccountName, a.Accepted})
	}
	view.All, view.Unreachable, view.Pager = st.AccountsTotal, st.Unreachable, pagerOfFound(view.Rows, r, st.AccountsFound)
	return v.Show(&view), nil
}

// usageLinks returns the links that download the usage of the page's account, or of all accounts.
func usageLinks(all bool) (links []web.ExportLink) {
	for _, o := range []web.Option{{Value: "", Label: "Last 30 days"}, {Value: "last", Label: "Last month"}} {
		q := url.Values{}
		if o.Value != "" {
			q.Set("month", o.Value)
		}
		if all {
			q.Set("all", "true")
		}
		links = append(links, web.ExportLink{Label: o.Label, Href: web.Address(web.At("/export/usage"), q)})
	}
	return links
}

func exportUsage(v *web.Visit) (*web.Answer, error) {
	f := client.UsageFilter{AllAccounts: v.Query("all") == "true"}
	now := v.Now().UTC()
	if v.Query("month") == "last" {
		first := time.Date(now.Year(), now.Month(), 1, 0, 0, 0, 0, time.UTC)
		f.From, f.To = first.AddDate(0, -1, 0), first.Add(-format.Day)
	}
	return v.Export("usage", func(form client.ExportForm, w io.Writer) error { return v.API.ExportUsage(v.Ctx(), f, form, w) })
}
