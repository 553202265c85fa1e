package events

import (
	"cmp"
	"slices"
	"strings"

	"example.com/belfry/api/client"
	"example.com/belfry/api/internal/rest"
	"example.com/belfry/dispatch/event"
	"example.com/belfry/fsm/model"
)

// statsSort is an order of the profiles in the figures; the id decides between
// equal ones.
type statsSort string

const (
	sortName      statsSort = "name" // the default
	sortFailing   statsSort = "failing"
	sortBacklog   statsSort = "backlog"
	sortDelivered statsSort = "delivered"
	sortLatency   statsSort = "latency"
)

// compare has what is greatest first.
func (s statsSort) compare(a, b event.ProfileStats) int {
	failing := func(p *event.ProfileStats) int64 { return p.Attempts - p.Outcomes["ok"] }
	p99 := func(p *event.ProfileStats) float64 {
		if p.LatencyMs == nil {
			return 0
		}
		return p.LatencyMs.P99
	}
	by := 0
	switch s {
	case sortFailing:
		by = cmp.Or(cmp.Compare(failing(&b), failing(&a)), cmp.Compare(b.Backlog, a.Backlog))
	case sortBacklog:
		by = cmp.Compare(b.Backlog, a.Backlog)
	case sortDelivered:
		by = cmp.Compare(b.Delivered, a.Delivered)
	case sortLatency:
		by = cmp.Compare(p99(&b), p99(&a))
	case sortName:
	}
	return cmp.Or(by, cmp.Compare(a.ProfileID, b.ProfileID))
}

// statsChoiceOf says which profiles of the figures an answer has.
type statsChoice struct {
	profileID, search string
	sort              statsSort
	// size is 0 for all of them.
	page, size int
}

// statsChoiceOf reads the parameters of a choice.
func statsChoiceOf(p *rest.QueryReader) statsChoice {
	p.Knows("profileId", "search", "page", "size")
	c := statsChoice{
		profileID: p.Request.IDFilter("profileId", &p.Violations), search: strings.ToLower(p.Request.SearchText(&p.Violations)),
		sort: rest.Choice(p, "sort", sortName, sortFailing, sortBacklog, sortDelivered, sortLatency),
		page: p.Request.IntParam("page", 0, 0, 1<<31-1, &p.Violations), size: p.Request.IntParam("size", 0, 1, model.MaxPageSize, &p.Violations),
	}
	if c.size == 0 && p.Request.Query.Has("page") && !p.Request.Query.Has("size") {
		p.Violations.Add("page", "requires size")
	}
	return c
}

// of takes what was chosen; what came is not changed.
func (c statsChoice) of(st event.Stats) client.Stats {
	w := client.Stats{Stats: st, ProfilesTotal: len(st.Profiles)}
	w.Total = profileStatsWire(st.Total)
	w.Profiles = []event.ProfileStats{}
	for _, p := range st.Profiles {
		if (c.profileID == "" || p.ProfileID == c.profileID) && (c.search == "" || strings.Contains(strings.ToLower(p.ProfileID), c.search)) {
			w.Profiles = append(w.Profiles, p)
		}
	}
	w.ProfilesFound = len(w.Profiles)
	slices.SortFunc(w.Profiles, c.sort.compare)
	w.Profiles = pageOfStats(w.Profiles, c)
	for i := range w.Profiles {
		w.Profiles[i] = profileStatsWire(w.Profiles[i])
	}
	w.Accounts, w.AccountsTotal = nil, len(st.Accounts)
	for _, a := range st.Accounts {
		if c.search == "" || strings.Contains(strings.ToLower(a.Account), c.search) || strings.Contains(strings.ToLower(a.AccountName), c.search) {
			w.Accounts = append(w.Accounts, a)
		}
	}
	w.AccountsFound = len(w.Accounts)
	slices.SortFunc(w.Accounts, func(a, b event.AccountStats) int {
		return cmp.Or(c.sort.compare(a.Total, b.Total), cmp.Compare(a.Account, b.Account))
	})
	w.Accounts = pageOfStats(w.Accounts, c)
	for i := range w.Accounts {
		w.Accounts[i].Total = profileStatsWire(w.Accounts[i].Total)
	}
	return w
}

func pageOfStats[T any](rows []T, c statsChoice) []T {
	if c.size == 0 {
		return rows
	}
	from := min(min(c.page, len(rows)/c.size+1)*c.size, len(rows)) // page may be large
	return rows[from:min(from+c.size, len(rows))]
}

// accountOrProfile is AccountOrAll for a query that may name a profile.
func accountOrProfile(p *rest.QueryReader) (string, error) {
	if p.Request.Query.Get("allAccounts") == "true" && p.Request.Query.Has("profileId") {
		p.Violations.Add("allAccounts", "cannot be combined with profileId")
	}
	return p.AccountOrAll()
}
