package health

import (
	"cmp"
	"slices"
	"time"

	"example.com/belfry/api/client"
	"example.com/belfry/api/console/internal/web"
	"example.com/belfry/dispatch/event"
)

// Webhook is the present state of one webhook.
type Webhook struct {
	verdict
	// Incident is nil unless its last attempt has failed.
	Incident *IncidentCard
	// FailingSince is the first failure since the last success, or zero.
	FailingSince time.Time
	// Missing lists what could not be loaded, with the reasons.
	Missing []string
}

// ReadWebhook loads the state of a profile's webhook. It needs the scope events:read.
func ReadWebhook(v *web.Visit, id string) Webhook {
	hooks := readWebhooks(v, "", []string{id})
	w := Webhook{verdict: hooks.Of(id), Missing: []string{hooks.missing(v)}}
	if i := slices.IndexFunc(hooks.Activity, func(a event.Activity) bool { return a.ProfileID == id }); i >= 0 && w.Entry.Trouble == event.TroubleFailing { // INV console-one-health
		w.FailingSince = hooks.Activity[i].FailingSince
	}
	if w.State != nil {
		cards, missing := cardsOf(v, "", []event.DestinationState{w.State.DestinationState})
		if len(cards) > 0 {
			w.Incident = &cards[0]
		}
		w.Missing = append(w.Missing, missing)
	}
	w.Missing = slices.DeleteFunc(w.Missing, func(s string) bool { return s == "" })
	return w
}

// AsProfile returns what the state tells of a profile, for a caller who may not read the profile itself.
func (w Webhook) AsProfile(id string) client.Profile {
	p := client.Profile{
		ProfileID: id, Enabled: new(w.Entry.Trouble != event.TroubleDisabled), Paused: w.Entry.Trouble == event.TroublePaused && !w.Entry.AccountDisabled,
		DisabledBy: w.Entry.DisabledBy, DisabledAt: w.Entry.DisabledAt, DisabledReason: w.Entry.DisabledReason, KeptUntil: w.Entry.KeptUntil,
	}
	if w.Incident != nil && w.Incident.URL != "" {
		p.Webhook = &client.Webhook{NotifyURL: w.Incident.URL}
	}
	return p
}

// WebhookFigures are the statistics of one webhook.
type WebhookFigures struct {
	Statistics
	// Outcomes has the most frequent first.
	Outcomes []outcomeShare
}

// outcomeShare counts the attempts with one outcome.
type outcomeShare struct {
	Name, Tone string
	Count      int64
	Percent    float64
}

// ReadWebhookFigures loads the statistics of a profile for the period that the request chooses. missing
// describes the parts that could not be loaded. f is nil if the figures could not be loaded at all.
func ReadWebhookFigures(v *web.Visit, id string) (f *WebhookFigures, missing []string) {
	f = &WebhookFigures{Statistics: Statistics{Period: PeriodOf(v, "24h")}}
	series := web.Ahead(func() (event.Series, error) { return v.API.Series(v.Ctx(), id, f.Period.charted()) })
	st, err := v.API.Stats(v.Ctx(), f.Period.Length, client.StatsFilter{ProfileID: id})
	points, failed := series()
	if failed != nil {
		missing = append(missing, "chart data: "+failed.Error())
	}
	if err != nil {
		return nil, append(missing, "statistics: "+err.Error())
	}
	if len(st.Unreachable) > 0 {
		missing = append(missing, v.Unreached("statistics", len(st.Unreachable)))
	}
	p := f.addProfile(v, st, id)
	f.Outcomes = sharesOf(p)
	if failed == nil && p.Attempts+p.Delivered > 0 {
		f.Charts = chartsOf(points, false)
	}
	return f, missing
}

func sharesOf(p event.ProfileStats) (shares []outcomeShare) {
	for name, n := range p.Outcomes {
		if n > 0 {
			words, tone := Outcome(name)
			shares = append(shares, outcomeShare{words, tone, n, 100 * float64(n) / float64(max(p.Attempts, 1))})
		}
	}
	slices.SortFunc(shares, func(a, b outcomeShare) int { return cmp.Or(cmp.Compare(b.Count, a.Count), cmp.Compare(a.Name, b.Name)) })
	return shares
}
