package setup

import (
	"example.com/belfry/api/client"
	"example.com/belfry/api/console/internal/health"
	"example.com/belfry/api/console/internal/web"
	"example.com/belfry/fsm/model"
)

// profilesView is the list of profiles. It shows their settings in Rows, or their figures in Compared.
type profilesView struct {
	Pager    web.Pager
	Filter   *web.Form
	Rows     []client.Profile
	Webhooks map[string]health.RowWebhook // by profile

	// Orders is empty if the list cannot show figures.
	Orders   []web.Option
	Period   health.Period
	Compared *health.Comparison
}

// profileFilters are the query parameters of the list. Only the first has a form field; the others
// have the API's names.
var profileFilters = []string{"q", "authId", "clientCertificateId"}

func listProfiles(v *web.Visit) (*web.Answer, error) {
	f := v.Filters(profileFilters...)
	view := &profilesView{Filter: f, Period: health.PeriodOf(v, "1h")}
	filter := client.ProfileFilter{Search: f.Text("q"), AuthID: f.Text("authId"), ClientCertificateID: f.Text("clientCertificateId")}
	// The statistics know a profile only by its ID.
	if v.Can(model.ScopeEventsRead) && filter.AuthID == "" && filter.ClientCertificateID == "" {
		view.Orders = health.Orders
	}
	var err error
	if view.Orders != nil && (v.Query(health.CompareParam) != "" || !v.Can(model.ScopeSubscriptionsRead)) {
		view.Compared, err = health.Compare(v, view.Period, filter.Search)
	} else {
		err = view.addSettings(v, filter)
	}
	if err != nil {
		return v.BadFilter(view, f, web.MoveErrors(err, "search", "q"), profileFilters[:1]...)
	}
	return v.Show(view), nil
}

func (view *profilesView) addSettings(v *web.Visit, f client.ProfileFilter) error {
	p, err := v.API.Profiles(v.Ctx(), f, v.SortedPage())
	if err != nil {
		return err
	}
	view.Rows, view.Pager, view.Webhooks = p.Results, web.PagerOf(p), health.WebhooksOf(v, p.Results)
	return nil
}
