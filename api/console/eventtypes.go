package console

import (
	"net/url"
	"slices"

	"example.com/belfry/api/client"
	"example.com/belfry/api/console/internal/eventtree"
	"example.com/belfry/api/console/internal/schemadoc"
	"example.com/belfry/fsm/model"
)

// eventTypeScreens are the catalogue as those read it who receive its events.
func eventTypeScreens() []screen {
	return []screen{
		{
			path: "/event-catalogue", file: "event_types.html", title: "Event catalogue", form: true,
			nav: &navItem{group: navPortal, label: "Event catalogue", icon: "audit", front: 3}, get: listEventTypes,
		},
		{path: "/event-catalogue/{channel}", file: "event_type.html", title: "Event type", postScope: model.ScopeEventsTest, anytime: true, get: showEventType, post: testEventType},
	}
}

// typesPerPage is how many event types the list has at a time.
const typesPerPage = 100

// typeHref is the page of an event type. Its name is in the query, because it can be "..".
func typeHref(channel, name string) string {
	return address(at("/event-catalogue/{}", channel), url.Values{"event": {name}})
}

// offeredTypes are the event types of the offered channels, own ones first.
func offeredTypes(cat *model.Catalogue) (out []eventtree.Type) {
	for _, c := range eventtree.Ordered(offeredChannels(cat)) {
		out = append(out, eventtree.Types(c)...)
	}
	return out
}

// eventTypesView is a page of the catalogue.
type eventTypesView struct {
	Filter   *form
	Channels []option
	Groups   []typeGroup
	Pager    pager
}

// typeGroup is the types of one channel on that page.
type typeGroup struct {
	Title, Description string
	Types              []typeRow
}

type typeRow struct {
	eventtree.Type
	Href string
}

func listEventTypes(v *visit) (*answer, error) {
	cat, err := v.catalogue()
	if err != nil {
		return nil, err
	}
	f := v.filters("q", "channel")
	view := eventTypesView{Filter: f, Channels: []option{{"", "All channels"}}}
	for _, c := range eventtree.Ordered(offeredChannels(cat)) {
		view.Channels = append(view.Channels, option{c.Name, channelTitle(c.Name)})
	}
	q, channel := f.Text("q"), f.Text("channel")
	found := slices.DeleteFunc(offeredTypes(cat), func(t eventtree.Type) bool {
		return channel != "" && t.Channel != channel || q != "" && !t.Matches(q, channelTitle(t.Channel))
	})
	page := pageOf(found, client.Read{Page: v.read().Page, Size: typesPerPage})
	view.Pager = pagerOf(page)
	for i, t := range page.Results {
		if i == 0 || page.Results[i-1].Channel != t.Channel {
			c, _ := cat.Channel(t.Channel)
			view.Groups = append(view.Groups, typeGroup{Title: channelTitle(c.Name), Description: c.Declared.Description})
		}
		group := &view.Groups[len(view.Groups)-1]
		group.Types = append(group.Types, typeRow{t, typeHref(t.Channel, t.Name)})
	}
	return v.show(view), nil
}

// eventTypeView is the page of an event type.
type eventTypeView struct {
	model.EventType
	Channel string
	// Declared: the platform has declared the type, and so can change it.
	Declared bool
	Fields   schemadoc.Doc
	Form     *form
	// Endpoints can get a test. With ByID they cannot all be listed.
	Endpoints []option
	ByID      bool
	Tested    *testedProfile
}

// Subscribe is the form of an endpoint for this type.
func (view *eventTypeView) Subscribe() string {
	return list("/new-endpoint", "events", eventtree.Value(view.Channel, view.Name))
}

// Page is the address of this page.
func (view *eventTypeView) Page() string { return typeHref(view.Channel, view.Name) }

func eventTypePage(v *visit) (*eventTypeView, error) {
	cat, err := v.catalogue()
	if err != nil {
		return nil, err
	}
	name := v.query("event")
	c, ok := cat.Channel(v.param("channel"))
	if !ok || !c.Has(name) || c.Declared.Hidden && v.inPortal() {
		return nil, model.Errorf(model.CodeNotFound, "event type not found")
	}
	view := &eventTypeView{Channel: c.Name, Form: v.form()}
	if _, view.Declared = c.Type(name); view.Declared {
		full, err := v.api.Catalogue().Channel(v.ctx(), c.Name, client.Read{Stale: true}, name)
		if err != nil {
			return nil, err
		}
		if len(full.Events) > 0 {
			view.EventType = full.Events[0].EventType
		}
		view.Fields = schemadoc.Of(view.Schema)
	} else {
		view.Example, view.Batched = v.builtInSample(c.Name, name), model.Batches(c.Name, name)
	}
	view.Name, view.Archived = name, c.Archived(name)
	if view.ByID = true; v.can(model.ScopeEventsTest) && v.can(model.ScopeSubscriptionsRead) {
		page, err := v.api.Profiles(v.ctx(), client.ProfileFilter{}, client.Read{Size: model.MaxPageSize})
		view.ByID = err != nil || page.Paging.TotalPages > 1 // an ID can be typed
		for _, p := range page.Results {
			if !p.Pulls() {
				view.Endpoints = append(view.Endpoints, option{p.ProfileID, urlOf(p)})
			}
		}
	}
	return view, nil
}

func (view *eventTypeView) answer(v *visit, a *answer) *answer {
	if !v.inPortal() {
		return inChannel(a, view.Channel).titled("%s", view.Name)
	}
	return a.titled("%s", view.Name).under("Event catalogue", at("/event-catalogue"))
}

func showEventType(v *visit) (*answer, error) {
	view, err := eventTypePage(v)
	if err != nil {
		return nil, err
	}
	return view.answer(v, v.show(view)), nil
}

func testEventType(v *visit) (*answer, error) {
	view, err := eventTypePage(v)
	if err != nil {
		return nil, err
	}
	if id := view.Form.Text("profileId"); id == "" {
		err = &model.Error{Code: model.CodeInvalid, Field: "profileId", Message: "select an endpoint"}
	} else if view.Tested, err = sendTest(v, id, view.Channel, view.Name); err == nil {
		return view.answer(v, v.show(view)), nil
	}
	a, err := v.invalid(view, view.Form, err, "profileId")
	if err != nil {
		return nil, err
	}
	return view.answer(v, a), nil
}
