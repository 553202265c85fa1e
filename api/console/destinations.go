package console

import (
	"time"

	"example.com/belfry/api/client"
	"example.com/belfry/dispatch/event"
	"example.com/belfry/fsm/model"
)

func destinationScreens() []screen {
	return []screen{{
		path: "/destinations", file: "destinations.html", title: "Destinations", scope: model.ScopeEventsRead, get: listDestinations,
		nav: &navItem{group: navTop, label: "Destinations", icon: "chart", key: 'b', order: 1},
	}}
}

// destinationsView are the figures of every profile that has some.
type destinationsView struct {
	Filter *form
	Period period
	Sort   string
	Sorts  []option
	Rows   []destination
	Pager  pager
	// All counts the destinations before the search.
	All              int
	Missing          []string
	IncompleteBefore time.Time
	// StatesMissing is what could not be read of the states.
	StatesMissing string
}

var destinationSorts = []option{{"failing", "Failed attempts"}, {"backlog", "Backlog"}, {"delivered", "Delivered"}, {"latency", "Latency"}, {"name", "Name"}}

func listDestinations(v *visit) (*answer, error) {
	f := v.filters("q")
	view := destinationsView{Filter: f, Period: v.period("5m"), Sorts: destinationSorts, Sort: v.query("sort")}
	if !has(destinationSorts, view.Sort) {
		view.Sort = destinationSorts[0].Value
	}
	r := v.read()
	st, err := v.api.Stats(v.ctx(), view.Period.length, client.StatsFilter{Search: f.Text("q"), Sort: view.Sort, Page: r.Page, Size: r.Size})
	if err != nil {
		return v.badFilter(&view, f, moved(err, "search", "q"), "q")
	}
	view.All, view.Missing, view.IncompleteBefore = st.ProfilesTotal, st.Unreachable, st.IncompleteBefore
	for _, p := range st.Profiles {
		view.Rows = append(view.Rows, rowOfStats(p, v.c.now()))
	}
	view.Pager = pagerOfFound(view.Rows, r, st.ProfilesFound)
	var ids []string
	for _, r := range view.Rows {
		if r.ProfileID != "" {
			ids = append(ids, r.ProfileID)
		}
	}
	hooks := v.webhooks("", ids)
	for i := range view.Rows {
		view.Rows[i].Verdict = hooks.Of(view.Rows[i].ProfileID)
	}
	view.StatesMissing = hooks.missing(v)
	return v.show(&view), nil
}

// pagerOfFound is the pager of rows that are a page of all that were found.
func pagerOfFound[T any](rows []T, r client.Read, found int) pager {
	p := client.Page[T]{Results: rows}
	p.Paging.Page, p.Paging.Size, p.Paging.TotalResults, p.Paging.TotalPages = r.Page, r.Size, found, (found+r.Size-1)/r.Size
	return pagerOf(p)
}

func rowOfStats(p event.ProfileStats, now time.Time) destination {
	d := destination{ProfileStats: p, Failing: p.Attempts - p.Outcomes["ok"]}
	if p.OldestPendingAt != nil {
		d.Oldest = duration(now.Sub(*p.OldestPendingAt))
	}
	return d
}
