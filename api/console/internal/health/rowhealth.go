package health

import (
	"cmp"
	"strings"

	"example.com/belfry/api/client"
	"example.com/belfry/api/console/internal/web"
	"example.com/belfry/fsm/model"
)

// RowWebhook is what a row of a list says of the webhook of a profile.
type RowWebhook struct {
	ProfileID, URL string
	Pulls          bool
	verdict
}

// Where is the URL without the usual scheme, or else the profile.
func (w RowWebhook) Where() string {
	if w.Pulls {
		return "polled from " + w.ProfileID
	}
	return cmp.Or(strings.TrimPrefix(w.URL, "https://"), "profile "+w.ProfileID)
}

// WebhooksOf asks the nodes once about the profiles of a page, and answers by profile.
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
