package web

import (
	"net/url"

	"example.com/belfry/api/client"
	"example.com/belfry/fsm/model"
)

// MaxReferred is how many profiles and subscriptions one page looks up for its links.
const MaxReferred = 20

// Referred is a profile or a subscription that an event's history names, and may have outlived.
type Referred struct {
	// Href is empty if it was deleted or the caller may not read it. Beyond MaxReferred it is the
	// address of a search, which opens in any case.
	Href    string
	Deleted bool
	// URL is the one that a profile has now, masked, if that is known.
	URL string
}

// ReferredProfile looks up a profile for a link.
func (p *Page) ReferredProfile(id string) Referred {
	if !p.v.Can(model.ScopeSubscriptionsRead) && p.v.Can(model.ScopeEventsRead) { // its page shows them the deliveries
		return Referred{Href: ProfileHref(p.v, id)}
	}
	return p.refer(ProfileHref(p.v, id), Address(At("/"+ProfileWord(p.v)+"s"), url.Values{"q": {id}}), func() (string, error) {
		got, err := p.v.API.Profile(p.v.Ctx(), id, client.Read{Stale: true})
		return model.MaskURL(WebhookURL(got)), err
	})
}

// ReferredSubscription looks up a subscription for a link in the operator's console.
func (p *Page) ReferredSubscription(channel, id string) Referred {
	return p.refer(At("/subscriptions/{}/{}", channel, id), Address(At("/subscriptions"), url.Values{"q": {id}}), func() (string, error) {
		_, err := p.v.API.Subscription(p.v.Ctx(), channel, id, client.Read{Stale: true})
		return "", err
	})
}

func (p *Page) refer(href, search string, read func() (string, error)) Referred {
	r, known := p.referred[href]
	switch {
	case known, !p.v.Can(model.ScopeSubscriptionsRead):
		return r
	case len(p.referred) >= MaxReferred:
		return Referred{Href: search}
	}
	hook, err := read()
	if r.Deleted = model.CodeOf(err) == model.CodeNotFound; !r.Deleted {
		r.Href, r.URL = href, hook
	}
	p.referred[href] = r
	return r
}
