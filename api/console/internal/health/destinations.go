package health

import (
	"time"

	"example.com/belfry/api/client"
	"example.com/belfry/api/console/internal/format"
	"example.com/belfry/api/console/internal/web"
	"example.com/belfry/dispatch/event"
	"example.com/belfry/fsm/model"
)

func destinationScreens() []web.Screen {
	return []web.Screen{{
		Path: "/destinations", File: "destinations.html", Title: "Destinations", Scope: model.ScopeEventsRead, ForOperators: true, Get: listDestinations,
	}}
}

// destinationsView lists the profiles that have statistics.
type destinationsView struct {
	Filter *web.Form
	Period Period
	Sort   string
	Sorts  []web.Option
	Rows   []destination
	Pager  web.Pager
	// All is the number of destinations before the search is applied.
	All              int
	Missing          []string
	IncompleteBefore time.Time
	// StatesMissing explains why destination states could not be loaded.
	StatesMissing string
}

var destinationSorts = []web.Option{{Value: "failing", Label: "Failed attempts"}, {Value: "backlog", Label: "Backlog"}, {Value: "delivered", Label: "Delivered"}, {Value: "latency", Label: "Latency"}, {Value: "name", Label: "Name"}}

func listDestinations(v *web.Visit) (*web.Answer, error) {
	f := v.Filters("q")
	view := destinationsView{Filter: f, Period: PeriodOf(v, "5m"), Sorts: destinationSorts, Sort: v.Query("sort")}
	if !web.HasOption(destinationSorts, view.Sort) {
		view.Sort = destinationSorts[0].Value
	}
	r := v.ListPage()
	st, err := v.API.Stats(v.Ctx(), view.Period.Length, client.StatsFilter{Search: f.Text("q"), Sort: view.Sort, Page: r.Page, Size: r.Size})
	if err != nil {
		return v.BadFilter(&view, f, web.MoveErrors(err, "search", "q"), "q")
	}
	view.All, view.Missing, view.IncompleteBefore = st.ProfilesTotal, st.Unreachable, st.IncompleteBefore
	for _, p := range st.Profiles {
		view.Rows = append(view.Rows, rowOfStats(p, v.Now()))
	}
	view.Pager = pagerOfFound(view.Rows, r, st.ProfilesFound)
	var ids []string
	for _, r := range view.Rows {
		if r.ProfileID != "" {
			ids = append(ids, r.ProfileID)
		}
	}
	hooks := readWebhooks(v, "", ids)
	for i := range view.Rows {
		view.Rows[i].Verdict = hooks.Of(view.Rows[i].ProfileID)
	}
	view.StatesMissing = hooks.missing(v)
	return v.Show(&view), nil
}

// pagerOfFound returns the pager for one page of rows out of found results.
func pagerOfFound[T any](rows []T, r client.Read, found int) web.Pager {
	p := client.Page[T]{Results: rows}
	p.Paging.Page, p.Paging.Size, p.Paging.TotalResults, p.Paging.TotalPages = r.Page, r.Size, found, (found+r.Size-1)/r.Size
	return web.PagerOf(p)
}

func rowOfStats(p event.ProfileStats, now time.Time) destination {
	d := destination{ProfileStats: p, Failing: p.Attempts - p.Outcomes["ok"]}
	if p.OldestPendingAt != nil {
		d.Oldest = format.Duration(now.Sub(*p.OldestPendingAt))
	}
	return d
}
