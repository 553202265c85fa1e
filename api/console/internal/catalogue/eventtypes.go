package catalogue

import (
	"net/url"
	"slices"

	"example.com/belfry/api/client"
	"example.com/belfry/api/console/internal/events"
	"example.com/belfry/api/console/internal/eventtree"
	"example.com/belfry/api/console/internal/web"
	"example.com/belfry/dispatch/event/sample"
	"example.com/belfry/fsm/model"
)

// eventTypeScreens returns the screens on which the receivers of events browse the catalogue.
func eventTypeScreens() []web.Screen {
	return []web.Screen{
		{Path: "/event-catalogue", File: "event_types.html", Title: "Event catalogue", Get: listEventTypes(TypeHref)},
		{Path: "/test-event", File: "event_types.html", Title: "Send test event", Scope: model.ScopeEventsWrite, Get: listEventTypes(publishHref)},
		{Path: "/event-catalogue/{channel}", File: "event_type.html", Title: "Event type", PostScope: model.ScopeEventsTest, Anytime: true, Get: showEventType, Post: testEventType},
	}
}

// typesPerPage is the page size of the list of event types.
const typesPerPage = 100

// TypeHref returns the URL of an event type's page. The name is in the query, because it can be "..".
func TypeHref(channel, name string) string {
	return web.Address(web.At("/event-catalogue/{}", channel), url.Values{"event": {name}})
}

// publishHref returns the URL of the form that publishes an event of a type.
func publishHref(channel, name string) string { return web.At("/test-event/{}/{}", channel, name) }

// OfferedTypes returns the event types of [web.OfferedChannels], with the platform's own channels first.
func OfferedTypes(cat *model.Catalogue) (out []eventtree.Type) {
	for _, c := range eventtree.Ordered(web.OfferedChannels(cat)) {
		out = append(out, eventtree.Types(c)...)
	}
	return out
}

// eventTypesView is a page of the catalogue.
type eventTypesView struct {
	Filter   *web.Form
	Channels []web.Option
	Groups   []typeGroup
	Pager    web.Pager
}

// typeGroup holds the types of one channel on a page of the catalogue.
type typeGroup struct {
	Title, Description string
	Types              []typeRow
}

type typeRow struct {
	eventtree.Type
	Href string
}

// listEventTypes returns the handler of a list of event types, each of which leads to its href.
func listEventTypes(href func(channel, name string) string) func(*web.Visit) (*web.Answer, error) {
	return func(v *web.Visit) (*web.Answer, error) { return showEventTypes(v, href) }
}

func showEventTypes(v *web.Visit, href func(channel, name string) string) (*web.Answer, error) {
	cat, err := v.Catalogue()
	if err != nil {
		return nil, err
	}
	f := v.Filters("q", "channel")
	view := eventTypesView{Filter: f, Channels: []web.Option{{Value: "", Label: "All channels"}}}
	for _, c := range eventtree.Ordered(web.OfferedChannels(cat)) {
		view.Channels = append(view.Channels, web.Option{Value: c.Name, Label: web.ChannelTitle(c.Name)})
	}
	q, channel := f.Text("q"), f.Text("channel")
	found := slices.DeleteFunc(OfferedTypes(cat), func(t eventtree.Type) bool {
		return channel != "" && t.Channel != channel || q != "" && !t.Matches(q, web.ChannelTitle(t.Channel))
	})
	page := web.PageOf(found, client.Read{Page: v.ListPage().Page, Size: typesPerPage})
	view.Pager = web.PagerOf(page)
	for i, t := range page.Results {
		if i == 0 || page.Results[i-1].Channel != t.Channel {
			c, _ := cat.Channel(t.Channel)
			view.Groups = append(view.Groups, typeGroup{Title: web.ChannelTitle(c.Name), Description: c.Declared.Description})
		}
		group := &view.Groups[len(view.Groups)-1]
		group.Types = append(group.Types, typeRow{t, href(t.Channel, t.Name)})
	}
	return v.Show(view), nil
}

// eventTypeView is the page of an event type.
type eventTypeView struct {
	model.EventType
	Channel string
	// Declared reports whether the platform has declared the type, and so can change it.
	Declared bool
	Fields   schemaDoc
	Form     *web.Form
	// Endpoints are the endpoints that can receive a test event. If ByID is set, they cannot all be
	// listed and the user enters an ID instead.
	Endpoints []web.Option
	ByID      bool
	Tested    *events.TestedProfile
}

// Subscribe returns the URL of the form that adds an endpoint, with this type selected.
func (view *eventTypeView) Subscribe() string {
	return web.ListAddress("/new-endpoint", "events", eventtree.Value(view.Channel, view.Name))
}

// Page returns the URL of this page.
func (view *eventTypeView) Page() string { return TypeHref(view.Channel, view.Name) }

func eventTypePage(v *web.Visit) (*eventTypeView, error) {
	cat, err := v.Catalogue()
	if err != nil {
		return nil, err
	}
	name := v.Query("event")
	c, ok := cat.Channel(v.Param("channel"))
	if !ok || !c.Has(name) || c.Declared.Hidden && v.InPortal() {
		return nil, model.Errorf(model.CodeNotFound, "event type not found")
	}
	view := &eventTypeView{Channel: c.Name, Form: v.Form()}
	if _, view.Declared = c.Type(name); view.Declared {
		full, err := v.API.Catalogue().Channel(v.Ctx(), c.Name, client.Read{Stale: true}, name)
		if err != nil {
			return nil, err
		}
		if len(full.Events) > 0 {
			view.EventType = full.Events[0].EventType
		}
		view.Fields = schemaDocOf(view.Schema)
	} else {
		view.Example, view.Batched = sample.Example(c.Name, name), model.Batches(c.Name, name)
	}
	view.Name, view.Archived = name, c.Archived(name)
	view.ByID = true
	if v.Can(model.ScopeEventsTest) && v.Can(model.ScopeSubscriptionsRead) {
		page, err := v.API.Profiles(v.Ctx(), client.ProfileFilter{}, client.Read{Size: model.MaxPageSize})
		view.ByID = err != nil || page.Paging.TotalPages > 1 // an ID can be typed
		for _, p := range page.Results {
			if !p.Pulls() {
				view.Endpoints = append(view.Endpoints, web.Option{Value: p.ProfileID, Label: web.WebhookURL(p)})
			}
		}
	}
	return view, nil
}

func (view *eventTypeView) answer(v *web.Visit, a *web.Answer) *web.Answer {
	if !v.InPortal() {
		return inChannel(a, view.Channel).Titled("%s", view.Name)
	}
	return a.Titled("%s", view.Name).Under("Event catalogue", web.At("/event-catalogue"))
}

func showEventType(v *web.Visit) (*web.Answer, error) {
	view, err := eventTypePage(v)
	if err != nil {
		return nil, err
	}
	return view.answer(v, v.Show(view)), nil
}

func testEventType(v *web.Visit) (*web.Answer, error) {
	view, err := eventTypePage(v)
	if err != nil {
		return nil, err
	}
	if id := view.Form.Text("profileId"); id == "" {
		err = &model.Error{Code: model.CodeInvalid, Field: "profileId", Message: "select the " + web.ProfileWord(v) + " to test"}
	} else if view.Tested, err = events.SendTest(v, id, view.Channel, view.Name); err == nil {
		return view.answer(v, v.Show(view)), nil
	}
	a, err := v.Invalid(view, view.Form, err, "profileId")
	return view.answer(v, a), err
}
