package health

import (
	"example.com/belfry/api/client"
	"example.com/belfry/api/console/internal/format"
	"example.com/belfry/api/console/internal/web"
	"example.com/belfry/dispatch/event"
)

// findableFor is how long after its last event [FindAccounts] finds an account.
const findableFor = 30 * format.Day

// accountList is the overview's list of the accounts that have figures.
type accountList struct {
	Filter *web.Form
	Rows   []event.AccountStats
	Pager  web.Pager
	// Read reports whether the list was loaded.
	Read bool
}

// accountListOf returns the list that the request asks for, still empty, and the filter that reads it.
func accountListOf(v *web.Visit) (*accountList, client.StatsFilter) {
	f, r := v.Filters("q"), v.ListPage()
	f.Set("sort", orderOf(v.Query("sort")))
	return &accountList{Filter: f}, client.StatsFilter{AllAccounts: true, Search: f.Text("q"), Sort: f.Value("sort"), Page: r.Page, Size: r.Size}
}

func (l *accountList) fill(v *web.Visit, st client.Stats) {
	l.Rows, l.Pager, l.Read = st.Accounts, pagerOfFound(st.Accounts, v.ListPage(), st.AccountsFound), true
}

// Orders returns the orders that the list can have.
func (*accountList) Orders() []web.Option { return Orders }

// FindAccounts returns at most limit accounts whose ID or name contains text, of those that had events
// within findableFor. It serves callers with admin:events, who may not list accounts but see the
// names in the statistics.
func FindAccounts(v *web.Visit, text string, limit int) ([]event.AccountStats, error) {
	st, err := v.API.Stats(v.Ctx(), findableFor, client.StatsFilter{AllAccounts: true, Search: text, Sort: "failing", Size: limit})
	return st.Accounts, err
}
