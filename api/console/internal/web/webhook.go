package web

import (
	"net/url"
	"strings"

	"example.com/belfry/api/client"
	"example.com/belfry/api/console/internal/format"
	"example.com/belfry/fsm/model"
)

// FieldURL is the name of the form field for the URL of a webhook.
const FieldURL = "webhook.notifyUrl"

// ProfileWord returns what the visitor calls a profile: "endpoint" in the portal, and "profile" in the
// console. Templates call it as profileWord.
func ProfileWord(v *Visit) string { return profileWord(v.InPortal()) }

// ProfileHref returns the address of a profile's page, which in the portal is the endpoint's. Templates
// call it as profileHref.
func ProfileHref(v *Visit, id string) string { return profileHref(v.InPortal(), id) }

// SettingsHref returns the address of the tab with a profile's settings, which is where saving them leads.
func SettingsHref(v *Visit, id string) string { return ProfileHref(v, id) + "?tab=settings" }

func profileWord(portal bool) string {
	if portal {
		return "endpoint"
	}
	return "profile"
}

func profileHref(portal bool, id string) string { return At(webhooksPath(portal)+"/{}", id) }

// The lists of webhooks in the console and in the portal.
const profilesPath, endpointsPath = "/profiles", "/endpoints"

func webhooksPath(portal bool) string {
	if portal {
		return endpointsPath
	}
	return profilesPath
}

// ownAddress returns the address that the visitor's audience has for a screen marked OfWebhook, or "" if
// the request is there already.
func (v *Visit) ownAddress() string {
	rest, foreign := strings.CutPrefix(v.Request.URL.RequestURI(), Prefix+webhooksPath(!v.InPortal()))
	if !foreign || !v.screen.OfWebhook {
		return ""
	}
	return Prefix + webhooksPath(v.InPortal()) + rest
}

// WebhookName returns what titles and breadcrumbs call a profile: its ID, or in the portal its [EndpointName].
func WebhookName(v *Visit, p client.Profile) string {
	if v.InPortal() {
		return EndpointName(p)
	}
	return p.ProfileID
}

// UnderWebhooks puts a page below the list of profiles or endpoints, if the caller may open that.
func UnderWebhooks(v *Visit, a *Answer) *Answer {
	switch settings := v.Can(model.ScopeSubscriptionsRead); {
	case v.InPortal() && settings:
		return a.Under("Endpoints", At(endpointsPath))
	case !v.InPortal() && (settings || v.Can(model.ScopeEventsRead)):
		return a.Under("Notification profiles", At(profilesPath))
	}
	return a
}

// UnderWebhook puts a page below that of a profile.
func UnderWebhook(v *Visit, a *Answer, p client.Profile) *Answer {
	return UnderWebhooks(v, a).Under(WebhookName(v, p), ProfileHref(v, p.ProfileID))
}

// WebhookURL returns the URL that a profile delivers to, or "" if it has no webhook or is polled.
func WebhookURL(p client.Profile) string {
	if p.Webhook == nil || p.Pulls() {
		return ""
	}
	return p.Webhook.NotifyURL
}

// EndpointName returns the short name of an endpoint for titles and breadcrumbs: the host of its URL, or
// else its ID. The path is left out, because it may hold a token and browsers keep titles.
func EndpointName(p client.Profile) string {
	if u, err := url.Parse(WebhookURL(p)); err == nil && u.Host != "" {
		return u.Host
	}
	return p.ProfileID
}

// ProfileEnabled reports whether a profile is enabled, which is the default.
func ProfileEnabled(p client.Profile) bool { return p.Enabled == nil || *p.Enabled }

// MaxChoices is how many objects a field offers at a time. An account with more gets a search field
// instead of a select.
const MaxChoices = 20

// ProfileOption returns a profile as an option, labelled with its ID and URL.
func ProfileOption(p client.Profile) Option {
	if WebhookURL(p) == "" {
		return Option{p.ProfileID, p.ProfileID}
	}
	return Option{p.ProfileID, p.ProfileID + " · " + format.Clip(WebhookURL(p), 60)}
}
