package setup

import (
	"example.com/belfry/api/client"
	"example.com/belfry/api/console/internal/health"
	"example.com/belfry/api/console/internal/web"
)

// profilesView is the list of profiles.
type profilesView struct {
	Pager    web.Pager
	Filter   *web.Form
	Rows     []client.Profile
	Webhooks map[string]health.RowWebhook // by profile
}

// profileFilters are the query parameters of the list. Only the first has a form field; the others
// have the API's names.
var profileFilters = []string{"q", "authId", "clientCertificateId"}

func listProfiles(v *web.Visit) (*web.Answer, error) {
	f := v.Filters(profileFilters...)
	view := profilesView{Filter: f}
	p, err := v.API.Profiles(v.Ctx(), client.ProfileFilter{Search: f.Text("q"), AuthID: f.Text("authId"), ClientCertificateID: f.Text("clientCertificateId")}, v.SortedPage())
	if err != nil {
		return v.BadFilter(&view, f, web.MoveErrors(err, "search", "q"), profileFilters[:1]...)
	}
	view.Rows, view.Pager, view.Webhooks = p.Results, web.PagerOf(p), health.WebhooksOf(v, p.Results)
	return v.Show(&view), nil
}
