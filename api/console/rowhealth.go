package console

import (
	"cmp"
	"maps"
	"slices"
	"strings"

	"example.com/belfry/api/client"
	"example.com/belfry/fsm/model"
)

// rowWebhook is what a row of a list says of the webhook of a profile.
type rowWebhook struct {
	ProfileID, URL string
	Pulls          bool
	verdict
}

// Where is the URL without the usual scheme, or else the profile.
func (w rowWebhook) Where() string {
	if w.Pulls {
		return "polled from " + w.ProfileID
	}
	return cmp.Or(strings.TrimPrefix(w.URL, "https://"), "profile "+w.ProfileID)
}

// profilesOf reads the profiles of a page of subscriptions. One request has all of a
// small account. A profile that cannot be read comes with its id alone.
func (v *visit) profilesOf(subs []channelSubscription) []client.Profile {
	if len(subs) == 0 {
		return nil
	}
	newest, _ := v.api.Profiles(v.ctx(), client.ProfileFilter{}, client.Read{Size: model.MaxPageSize, Stale: true}) // or else one by one
	found := map[string]client.Profile{}
	for _, s := range subs {
		id := s.Profile.ProfileID
		if _, ok := found[id]; ok {
			continue
		}
		found[id] = s.Profile
		if i := slices.IndexFunc(newest.Results, func(p client.Profile) bool { return p.ProfileID == id }); i >= 0 {
			found[id] = newest.Results[i]
		} else if p, err := v.api.Profile(v.ctx(), id, client.Read{Stale: true}); err == nil {
			found[id] = p
		}
	}
	return slices.Collect(maps.Values(found))
}

// webhooksOf asks the nodes once about the profiles of a page, and answers by profile.
func (v *visit) webhooksOf(profiles []client.Profile) map[string]rowWebhook {
	var ids []string
	for _, p := range profiles {
		ids = append(ids, p.ProfileID)
	}
	verdictOn := func(string) verdict { return verdict{} }
	if v.can(model.ScopeEventsRead) {
		verdictOn = v.webhooks("", ids).Of
	}
	out := map[string]rowWebhook{}
	for _, p := range profiles {
		w := rowWebhook{ProfileID: p.ProfileID, URL: urlOf(p), Pulls: p.Pulls(), verdict: verdictOn(p.ProfileID)}
		if word, effect := haltOf(p); word != "" {
			w.Words, w.Tone, w.Why = word, "warn", effect
		}
		out[p.ProfileID] = w
	}
	return out
}
