package health

import (
	"cmp"
	"slices"

	"example.com/belfry/api/client"
	"example.com/belfry/api/console/internal/web"
	"example.com/belfry/dispatch/event"
	"example.com/belfry/fsm/model"
)

func overviewScreens() []web.Screen {
	return []web.Screen{
		{Path: "/", File: "overview.html", Title: "Overview", ForOperators: true, Scripts: ChartScripts, Get: showOverview},
	}
}

// overviewView is what follows the status line, which on this page answers whether everything is all
// right: what needs attention, and the figures of all accounts or of one.
type overviewView struct {
	Statistics
	// Whose names the page's account. All reports whether Attention covers all accounts instead.
	Whose     string
	All       bool
	Attention attention
	// Room has sentences on how far back the history reaches and how long the room lasts.
	Room []string
	// Accounts is nil if the figures are those of the page's account.
	Accounts *accountList
	Usage    []web.ExportLink
	// Missing lists the parts that could not be loaded, with the reasons.
	Missing []string
	// Fresh reports whether there are no profiles and no deliveries yet.
	Fresh bool
	// delivers reports whether the figures know of any delivery.
	delivers bool
}

func showOverview(v *web.Visit) (*web.Answer, error) {
	o := &overviewView{Statistics: Statistics{Period: PeriodOf(v, "1h")}, Whose: cmp.Or(v.Caller.AccountName, v.Caller.AccountID), All: v.OverseesAll()}
	var nodes func() (client.ClusterHealth, error)
	if v.Can(model.ScopeAdminCluster) {
		// The status line finds this in the cache, and so does not wait a second time for a node that hangs.
		nodes = web.Ahead(v.ClusterHealth)
	}
	var badSearch error
	if v.Can(model.ScopeEventsRead) {
		badSearch = o.addDeliveries(v)
	}
	// This is the page's only read of the configuration, and so also tells how old that is in an outage.
	if v.Can(model.ScopeSubscriptionsRead) {
		p, err := v.API.Profiles(v.Ctx(), client.ProfileFilter{}, client.Read{Size: 1})
		o.Fresh = o.missing("profiles", err) && p.Paging.TotalResults == 0 && !o.delivers
	}
	if nodes != nil {
		_, err := nodes()
		o.missing("node status", err)
	}
	if badSearch != nil {
		return v.BadFilter(o, o.Accounts.Filter, web.MoveErrors(badSearch, "search", "q"), "q")
	}
	return v.Show(o), nil
}

// addDeliveries adds what needs attention and the figures. It fails only if the API rejects the search
// for accounts.
func (o *overviewView) addDeliveries(v *web.Visit) error {
	filter := client.StatsFilter{Size: 1} // only the total is shown
	readSeries := func() (event.Series, error) { return v.API.Series(v.Ctx(), "", o.Period.charted()) }
	if o.All && v.Query(web.AccountParam) == "" {
		o.Accounts, filter = accountListOf(v)
		readSeries = func() (event.Series, error) { return v.API.PlatformSeries(v.Ctx(), o.Period.charted()) }
	}
	stats := web.Ahead(func() (client.Stats, error) { return v.API.Stats(v.Ctx(), o.Period.Length, filter) })
	series := web.Ahead(readSeries)
	o.Usage = usageLinks(o.Accounts != nil)
	o.addAttention(v)
	st, err := stats()
	points, failed := series()
	if o.Accounts != nil && model.CodeOf(err) == model.CodeInvalid {
		return err
	}
	if o.missing("statistics", err) {
		o.addFigures(v, st)
	}
	if o.missing("chart data", failed) {
		o.addAccepted(points)
		if !slices.ContainsFunc(points.Points, func(p event.SeriesPoint) bool { return p.Accepted+p.Attempts+p.Delivered > 0 }) {
			o.Charts = nil
		}
	}
	return nil
}

// missing records a non-nil err as the reason why a part could not be loaded. It reports whether err
// is nil.
func (o *overviewView) missing(what string, err error) bool {
	if err != nil {
		o.Missing = append(o.Missing, what+": "+err.Error())
	}
	return err == nil
}

// addFigures adds the tiles and the list of accounts. They have no colour and name no trouble: they
// describe a period, and only the status line judges how things are now.
func (o *overviewView) addFigures(v *web.Visit, st client.Stats) {
	o.addTotal(v, st, st.Total)
	deadLetters := web.At("/dead-letters")
	if o.Accounts != nil {
		o.Accounts.fill(v, st)
		deadLetters = "#accounts"
	}
	o.Attention.noteDeadLetters(st.Total.DeadLetters, deadLetters)
	if len(st.Unreachable) > 0 {
		o.Missing = append(o.Missing, v.Unreached("latest statistics", len(st.Unreachable)))
	}
	t := st.Total
	o.delivers = t.Attempts > 0 || t.Backlog > 0 || t.DeadLetters > 0 || !t.LastDeliveredAt.IsZero()
}
