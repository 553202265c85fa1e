package health

import (
	"cmp"
	"strings"

	"example.com/belfry/api/client"
	"example.com/belfry/api/console/internal/web"
	"example.com/belfry/fsm/model"
)

// RowWebhook is the URL and verdict of a profile's webhook, for a row of a list.
type RowWebhook struct {
	ProfileID, URL string
	// Pulls reports whether the receiver polls for its events.
	Pulls bool
	verdict
}

// Where returns the URL without "https://", or names the profile if it is polled or has no URL.
func (w RowWebhook) Where() string {
	if w.Pulls {
		return "polled from " + w.ProfileID
	}
	return cmp.Or(strings.TrimPrefix(w.URL, "https://"), "profile "+w.ProfileID)
}

// WebhooksOf returns the webhooks of a page's profiles by profile ID. It loads their states with one
// request, if the caller may read events.
func WebhooksOf(v *web.Visit, profiles []client.Profile) map[string]RowWebhook {
	var ids []string
	for _, p := range profiles {
		ids = append(ids, p.ProfileID)
	}
	verdictOn := func(string) verdict { return verdict{} }
	if v.Can(model.ScopeEventsRead) {
		verdictOn = readWebhooks(v, "", ids).Of
	}
	out := map[string]RowWebhook{}
	for _, p := range profiles {
		w := RowWebhook{ProfileID: p.ProfileID, URL: web.WebhookURL(p), Pulls: p.Pulls(), verdict: verdictOn(p.ProfileID)}
		if word, effect := HaltOf(p); word != "" {
			w.Words, w.Tone, w.Why = word, "warn", effect
		}
		out[p.ProfileID] = w
	}
	return out
}
