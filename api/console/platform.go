package console

import (
	"io"
	"net/url"
	"time"

	"example.com/belfry/api/client"
	"example.com/belfry/dispatch/event"
	"example.com/belfry/fsm/model"
)

func platformScreens() []screen {
	return []screen{
		{
			path: "/platform", file: "platform.html", title: "Platform", scope: model.ScopeAdminEvents, only: operators, scripts: chartScripts, get: showPlatform,
			nav: &navItem{group: navTop, label: "Platform", icon: "account", order: 2},
		},
		{path: "/export/usage", scope: model.ScopeEventsRead, form: true, get: exportUsage},
	}
}

// platformView is the figures of all accounts.
type platformView struct {
	statistics
	Filter *form
	Sort   string
	Sorts  []option
	Rows   []accountFigures
	Pager  pager
	// All counts the accounts before the search.
	All         int
	Unreachable []string
	// ChartsError is why there are no charts.
	ChartsError string
	Usage       []exportLink
}

// accountFigures is a row of the accounts.
type accountFigures struct {
	destination
	Account, Name string
	Accepted      int64
}

func showPlatform(v *visit) (*answer, error) {
	f := v.filters("q")
	view := platformView{statistics: statistics{Period: v.period("24h")}, Filter: f, Sorts: destinationSorts, Sort: v.query("sort"), Usage: usageLinks(true)}
	if !has(destinationSorts, view.Sort) {
		view.Sort = "delivered"
	}
	series := ahead(func() (event.Series, error) { return v.api.PlatformSeries(v.ctx(), view.Period.charted()) })
	r := v.read()
	st, err := v.api.Stats(v.ctx(), view.Period.length, client.StatsFilter{AllAccounts: true, Search: f.Text("q"), Sort: view.Sort, Page: r.Page, Size: r.Size})
	points, failed := series()
	if err != nil {
		return v.badFilter(&view, f, moved(err, "search", "q"), "q")
	}
	if view.addTotal(v, st, st.Total); failed == nil {
		view.addAccepted(points)
	} else {
		view.ChartsError = failed.Error()
	}
	for _, a := range st.Accounts {
		view.Rows = append(view.Rows, accountFigures{rowOfStats(a.Total, v.c.now()), a.Account, a.AccountName, a.Accepted})
	}
	view.All, view.Unreachable, view.Pager = st.AccountsTotal, st.Unreachable, pagerOfFound(view.Rows, r, st.AccountsFound)
	return v.show(&view), nil
}

// usageLinks download the usage of the page's account, or of all.
func usageLinks(all bool) (links []exportLink) {
	for _, o := range []option{{"", "Last 30 days"}, {"last", "Last month"}} {
		q := url.Values{}
		if o.Value != "" {
			q.Set("month", o.Value)
		}
		if all {
			q.Set("all", "true")
		}
		links = append(links, exportLink{o.Label, address(at("/export/usage"), q)})
	}
	return links
}

func exportUsage(v *visit) (*answer, error) {
	f := client.UsageFilter{AllAccounts: v.query("all") == "true"}
	if now := v.c.now().UTC(); v.query("month") == "last" {
		first := time.Date(now.Year(), now.Month(), 1, 0, 0, 0, 0, time.UTC)
		f.From, f.To = first.AddDate(0, -1, 0), first.Add(-day)
	}
	return v.download("usage", func(form client.ExportForm, w io.Writer) error { return v.api.ExportUsage(v.ctx(), f, form, w) })
}
