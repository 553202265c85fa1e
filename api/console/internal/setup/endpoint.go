package setup

import (
	"cmp"
	"strings"

	"example.com/belfry/api/client"
	"example.com/belfry/api/console/internal/endpoint"
	"example.com/belfry/api/console/internal/web"
	"example.com/belfry/fsm/model"
)

const newPollingPath = "/new-polling-endpoint"

// endpointScreens returns the forms of profiles and subscriptions at addresses below an endpoint, where
// they are its advanced settings and its conditions. Callers who may change nothing can read them.
func endpointScreens() []web.Screen {
	const read, manage, conditions = model.ScopeSubscriptionsRead, model.ScopeSubscriptionsManage, "/endpoints/{endpoint}/conditions/{channel}/{id}"
	return []web.Screen{
		{Path: newPollingPath, File: "profile_form.html", Title: "Add polling endpoint", Scope: manage, ForOperators: true, Get: newProfile, Post: createProfile},
		{Path: "/endpoints/{id}/settings", File: "profile_form.html", Title: "Advanced settings", Scope: read, PostScope: manage, Get: editProfile, Post: changeProfile},
		{
			Path: "/endpoints/{endpoint}/new-conditions", File: "subscription_form.html", Title: "Add events with conditions", Scope: manage,
			Get: newSubscription, Post: createSubscription, Scripts: subscriptionScripts, MaxBody: web.MaxEventsForm,
		},
		{
			Path: conditions, File: "subscription_form.html", Title: "Conditions", Scope: read, PostScope: manage,
			Get: editSubscription, Post: changeSubscription, Scripts: subscriptionScripts, MaxBody: web.MaxEventsForm,
		},
	}
}

// ConditionsHref returns the URL of the subscription's form below its endpoint.
func (s ChannelSubscription) ConditionsHref() string {
	return web.At("/endpoints/{}/conditions/{}/{}", s.Profile.ProfileID, s.Channel, s.SubscriptionID)
}

// place is where a form stands: below one of the operator's lists, or below an endpoint.
type place struct {
	// OfEndpoint reports whether the form is one of endpointScreens.
	OfEndpoint bool
	// title replaces the screen's, unless it is empty.
	title  string
	crumbs []web.Link
}

// Cancel returns the URL of the page above the form.
func (p place) Cancel() string { return p.crumbs[len(p.crumbs)-1].Href }

// put gives a page the title and the breadcrumbs of the place.
func (p place) put(a *web.Answer) *web.Answer {
	for _, c := range p.crumbs {
		a.Under(c.Label, c.Href)
	}
	return a.Titled("%s", p.title)
}

func ofEndpoint(v *web.Visit) bool {
	return v.Request.URL.Path == web.At(newPollingPath) || strings.HasPrefix(v.Request.URL.Path, web.At("/endpoints/"))
}

// groupsByEndpoint reports whether the visit's subscriptions get the group of their endpoint.
func groupsByEndpoint(v *web.Visit) bool {
	return v.InPortal() || ofEndpoint(v)
}

// grouped returns s in the group of its endpoint, unless it names another. stored is nil for a new
// subscription. One that was stored without a group stays so, or an edit would change who gets its events.
func grouped(v *web.Visit, channel string, s client.Subscription, stored *client.Subscription) client.Subscription {
	needs := s.SubscriptionGroupID == ""
	if stored != nil {
		moved := s.Profile.ProfileID != stored.Profile.ProfileID
		needs = stored.SubscriptionGroupID != "" && (needs || moved && s.SubscriptionGroupID == stored.Profile.ProfileID)
	}
	if needs && groupsByEndpoint(v) {
		s.SubscriptionGroupID = endpoint.Group(cmp.Or(s.Profile.ProfileID, endpoint.NewID("endpoint")), channel)
	}
	return s
}

// belowEndpoint returns the place below an endpoint, or below their list if id is empty.
func belowEndpoint(v *web.Visit, id string) place {
	p := place{OfEndpoint: true, crumbs: []web.Link{{Label: "Endpoints", Href: web.At("/endpoints")}}}
	if id != "" {
		e, _ := v.API.Profile(v.Ctx(), id, client.Read{Stale: true}) // on an error, its ID names it
		p.crumbs = append(p.crumbs, web.Link{Label: cmp.Or(web.EndpointName(e), id), Href: web.At("/endpoints/{}", id)})
	}
	return p
}

// profilePlace returns the place of the profile's form that is being visited.
func profilePlace(v *web.Visit) place {
	id := v.Param("id")
	if ofEndpoint(v) {
		return belowEndpoint(v, id)
	}
	p := place{crumbs: []web.Link{{Label: "Notification profiles", Href: web.At("/profiles")}}}
	if id != "" {
		p.title, p.crumbs = "Edit "+id, append(p.crumbs, web.Link{Label: id, Href: web.At("/profiles/{}", id)})
	}
	return p
}

// subscriptionPlace returns the place of the subscription's form that is being visited.
func subscriptionPlace(v *web.Visit) place {
	if ofEndpoint(v) {
		return belowEndpoint(v, v.Param("endpoint"))
	}
	p := place{crumbs: []web.Link{{Label: "Subscriptions", Href: web.At("/subscriptions")}}}
	if id := v.Param("id"); id != "" {
		p.title, p.crumbs = "Edit "+id, append(p.crumbs, web.Link{Label: id, Href: web.At("/subscriptions/{}/{}", v.Param("channel"), id)})
	}
	return p
}

// conditionsSaved returns to the endpoint that a saved subscription belongs to.
func conditionsSaved(v *web.Visit, s client.Subscription) *web.Answer {
	return v.Done(web.SettingsHref(v, s.Profile.ProfileID), "The conditions were saved. They apply to events from now on.")
}

// profileLink returns a link to a profile. Customers know an endpoint by its URL.
func profileLink(v *web.Visit, p client.Profile) web.Link {
	l := web.Link{Label: p.ProfileID, Href: web.ProfileHref(v, p.ProfileID)}
	if v.InPortal() {
		l.Label = cmp.Or(web.WebhookURL(p), p.ProfileID)
	}
	return l
}

// usersList returns the URL of the list of the profiles in which a field has the value id. It returns ""
// in the portal, which has no such list.
func usersList(v *web.Visit, field, id string) string {
	if v.InPortal() {
		return ""
	}
	return web.ListAddress("/profiles", field, id)
}
