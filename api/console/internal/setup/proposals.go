package setup

import (
	"cmp"
	"net/netip"
	"net/url"

	"example.com/belfry/api/client"
	"example.com/belfry/api/console/internal/web"
	"example.com/belfry/fsm/model"
)

func proposalScreens() []web.Screen {
	const manage = model.ScopeSubscriptionsManage
	return []web.Screen{
		web.ProposalScreen("/new-subscription", manage, proposeSubscription),
		web.ProposalScreen("/new-profile", manage, func(v *web.Visit, f *web.Form) { proposeProfile(v, f, "") }),
		web.ProposalScreen(newPollingPath, manage, func(v *web.Visit, f *web.Form) { proposeProfile(v, f, "") }),
		web.ProposalScreen("/new-authentication", manage, func(v *web.Visit, f *web.Form) { proposeSecurity(v, f, "", "auth") }),
	}
}

// proposeSubscription proposes a subscription's ID from its name, or else from its channel and events.
func proposeSubscription(v *web.Visit, f *web.Form) {
	channel, what := f.Text("channel"), "events"
	if events := f.Values("events"); len(events) == 1 {
		what = events[0]
	}
	if channel != "" {
		web.Propose(f, "subscriptionId", cmp.Or(web.Slug(f.Text("name")), web.Slug(channel+" "+what)), func(id string, r client.Read) (any, error) {
			return v.API.Subscription(v.Ctx(), channel, id, r)
		})
	}
	if f.Text("profileMode") == modeNew {
		proposeProfile(v, f, "profile.")
	}
}

// proposeProfile proposes a profile's ID from the host of its webhook. The URL's path is not used,
// because it may hold a token.
func proposeProfile(v *web.Visit, f *web.Form, prefix string) {
	var host string
	if u, err := url.Parse(f.Text(prefix + "webhook.notifyUrl")); err == nil {
		host = u.Hostname()
	}
	if _, err := netip.ParseAddr(host); err == nil {
		host = "webhook"
	}
	web.Propose(f, prefix+"profileId", cmp.Or(web.Slug(host), web.ProfileWord(v)), func(id string, r client.Read) (any, error) { return v.API.Profile(v.Ctx(), id, r) })
	if f.Text(prefix+"securityMode") == modeNew {
		proposeSecurity(v, f, prefix+"security.", f.Text(prefix+"profileId"))
	}
}

// proposeSecurity proposes an authentication setting's ID from its type and from user, which is the
// ID of the profile that uses it or a generic word.
func proposeSecurity(v *web.Visit, f *web.Form, prefix, user string) {
	web.Propose(f, prefix+"authId", web.Slug(user+" "+f.Text(prefix+"type")), func(id string, r client.Read) (any, error) { return v.API.Security(v.Ctx(), id, r) })
}
