package web

import (
	"example.com/belfry/api/client"
	"example.com/belfry/api/console/internal/format"
)

// FieldURL is the name of the form field for the URL of a webhook.
const FieldURL = "webhook.notifyUrl"

// WebhookURL returns the URL that a profile delivers to, or "" if it has no webhook or is polled.
func WebhookURL(p client.Profile) string {
	if p.Webhook == nil || p.Pulls() {
		return ""
	}
	return p.Webhook.NotifyURL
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
