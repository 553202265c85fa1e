package setup

import (
	"example.com/belfry/api/client"
	"example.com/belfry/api/console/internal/health"
	"example.com/belfry/api/console/internal/web"
	"example.com/belfry/fsm/model"
)

// maxMatched is how many profiles a comparison reads to find those that match its filters.
const maxMatched = 10 * model.MaxPageSize

// profilesView is the list of profiles. It shows their settings in Rows, or their figures in Compared.
type profilesView struct {
	Pager    web.Pager
	Filter   *web.Form
	Rows     []client.Profile
	Webhooks map[string]health.RowWebhook // by profile

	Period   health.Period
	Orders   []web.Option
	Compared *health.Comparison
	// Deleted has the IDs in Compared that no profile has any longer.
	Deleted map[string]bool
	// Cut is maxMatched if more profiles match the filters than were compared, and otherwise zero.
	Cut int
}

// profileFilters are the query parameters of the list. Only the first has a form field; the others
// have the API's names.
var profileFilters = []string{"q", "authId", "clientCertificateId"}

func listProfiles(v *web.Visit) (*web.Answer, error) {
	f := v.Filters(profileFilters...)
	view := &profilesView{Filter: f, Period: health.PeriodOf(v, "1h"), Orders: health.Orders}
	list := view.addSettings
	if v.Can(model.ScopeEventsRead) && (v.Query(health.CompareParam) != "" || !v.Can(model.ScopeSubscriptionsRead)) {
		list = view.addFigures
	}
	if err := list(v, client.ProfileFilter{Search: f.Text("q"), AuthID: f.Text("authId"), ClientCertificateID: f.Text("clientCertificateId")}); err != nil {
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

// addFigures lists what the statistics know: also deleted profiles and the URLs that came with events.
func (view *profilesView) addFigures(v *web.Visit, f client.ProfileFilter) (err error) {
	if !v.Can(model.ScopeSubscriptionsRead) {
		view.Compared, err = health.Compare(v, view.Period, f.Search, nil)
		return err
	}
	r := newReading(v)
	keep, err := view.matcher(r, f)
	if err != nil {
		return err
	}
	if view.Compared, err = health.Compare(v, view.Period, "", keep); err != nil {
		return err
	}
	view.Deleted = map[string]bool{}
	for _, row := range view.Compared.Rows {
		if row.ProfileID == "" {
			continue
		}
		if _, err := v.API.Profile(v.Ctx(), row.ProfileID, r.part(0, 0)); model.CodeOf(err) == model.CodeNotFound {
			view.Deleted[row.ProfileID] = true
		} else if err != nil {
			return err
		}
	}
	return nil
}

// matcher returns a function that reports whether the profile with an ID matches f, or nil if f is
// empty. The statistics cannot tell, because they know neither URLs nor authentication.
func (view *profilesView) matcher(r *reading, f client.ProfileFilter) (func(id string) bool, error) {
	if f == (client.ProfileFilter{}) {
		return nil, nil
	}
	matched := map[string]bool{}
	for page := range maxMatched / model.MaxPageSize {
		p, err := r.v.API.Profiles(r.v.Ctx(), f, r.part(page, model.MaxPageSize))
		if err != nil {
			return nil, err
		}
		for _, profile := range p.Results {
			matched[profile.ProfileID] = true
		}
		if p.Paging.TotalResults > maxMatched {
			view.Cut = maxMatched
		}
		if page+1 >= p.Paging.TotalPages {
			break
		}
	}
	searchOnly := f == client.ProfileFilter{Search: f.Search}
	return func(id string) bool { return matched[id] || searchOnly && web.ContainsFold(f.Search, id) }, nil
}
