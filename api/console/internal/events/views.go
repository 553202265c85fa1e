package events

import (
	"net/url"

	"example.com/belfry/api/console/internal/web"
)

// viewTab is a link in the row of tabs above the views of Events.
type viewTab struct {
	Label, Href string
	Current     bool
}

// viewsOf returns the views of Events that the caller is offered. The links to the views with filters
// keep those of the page's filters that all of them have.
func viewsOf(p *web.Page) (tabs []viewTab) {
	shared := url.Values{}
	for _, name := range []string{"channel", "event", "profileId"} {
		if value := p.Query(name); value != "" {
			shared.Set(name, value)
		}
	}
	for _, view := range []struct {
		path, label string
		filters     url.Values
	}{
		{"/events", "History", shared},
		{"/tail", "Live tail", shared},
		{"/dead-letters", "Dead letters", shared},
		{"/replays", "Replays", nil},
		{"/erasures", "Erasures", nil},
	} {
		if p.Offers(view.path) {
			tabs = append(tabs, viewTab{view.label, web.Address(web.At(view.path), view.filters), p.Path() == web.At(view.path)})
		}
	}
	return tabs
}
