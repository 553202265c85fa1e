package setup

import (
	"cmp"
	"strings"
	"time"

	"example.com/belfry/api/client"
	"example.com/belfry/api/configfile"
	"example.com/belfry/api/console/internal/format"
	"example.com/belfry/api/console/internal/health"
	"example.com/belfry/api/console/internal/signing"
	"example.com/belfry/api/console/internal/web"
	"example.com/belfry/dispatch/event"
	"example.com/belfry/fsm/model"
)

// profileView is the page of a profile.
type profileView struct {
	client.Profile
	YAML       string // as written in a configuration file
	Signing    signing.Card
	On         bool
	Halt       HaltCard
	Uses       []knob
	Users      []ChannelSubscription
	UsersTotal int
	Picture    *picture
	Stats      *event.ProfileStats
	Tone       string
	Figures    health.Statistics
	StatsError string
	Incidents  health.IncidentList
	CanTest    bool
	CAs        []authorityRow
}

// knob is a setting and its value, as a profile's page lists it.
type knob struct{ Label, Value, Note string }

// usersShown is how many referring objects the page of an object lists.
const usersShown = 20

func showProfile(v *web.Visit) (*web.Answer, error) {
	r := newReading(v)
	p, err := v.API.Profile(v.Ctx(), v.Param("id"), r.part(0, 0))
	if err != nil {
		return nil, err
	}
	users, err := r.usersOf(p.ProfileID, usersShown)
	if err != nil {
		return nil, err
	}
	view := profileView{
		Profile: p, YAML: v.YAML(configfile.Objects{Profiles: []client.Profile{p}}), On: web.ProfileEnabled(p), Uses: knobsOf(p, v.InPortal()), Users: users.Rows, UsersTotal: users.Total,
		Picture: pictureOf(p, users, focus{kindProfile, p.ProfileID}), CanTest: v.Can(model.ScopeEventsTest) && !p.Pulls(),
		Signing: signing.CardOf(v, web.At("/profiles/{}", p.ProfileID), model.ScopeSubscriptionsManage),
		CAs:     authoritiesOf(v, p), Halt: HaltCardOf(v, p),
	}
	if v.Can(model.ScopeEventsRead) {
		view.addStats(v)
		view.Incidents = health.IncidentsOf(v, p.ProfileID)
	}
	return v.Show(view).Titled("%s", p.ProfileID).Under("Notification profiles", web.At("/profiles")), nil
}

// addStats adds the statistics of the chosen period. If they cannot be read, the page is still
// shown, with StatsError.
func (p *profileView) addStats(v *web.Visit) {
	p.Figures.Period = health.PeriodOf(v, "5m")
	st, err := v.API.Stats(v.Ctx(), p.Figures.Period.Length, client.StatsFilter{ProfileID: p.ProfileID})
	if err != nil {
		p.StatsError = err.Error()
		return
	}
	if len(st.Unreachable) > 0 {
		p.StatsError = v.Unreached("statistics", len(st.Unreachable))
	}
	p.Stats = new(p.Figures.AddProfile(v, st, p.ProfileID))
	p.Tone = health.RateTone(p.Stats.SuccessRate)
}

// knobsOf returns the delivery settings of a profile.
func knobsOf(p client.Profile, inPortal bool) []knob {
	if p.Pulls() {
		return pullKnobs(p)
	}
	or := func(s, none string) string {
		if s == "" {
			return none
		}
		return s
	}
	rate := "none"
	if p.RateLimit > 0 {
		rate = format.Number(p.RateLimit) + " requests/s"
	}
	batch := "up to " + format.Plural(p.MaxBucketSize, "event", "events") + " per request"
	if (model.Profile{Envelope: p.Envelope, ComputedHeaders: p.ComputedHeaders, ContentType: p.Webhook.ContentType}).SendsAlone() {
		batch = "1 event per request"
	}
	knobs := []knob{
		{"Content type", or(p.Webhook.ContentType, model.DefaultContentType), ""},
		{"Window size", format.Plural(p.WindowSize, "concurrent request", "concurrent requests"), ""},
		{"Rate limit", rate, ""},
		{"Batch size", batch, ""},
		{"Connect timeout", format.Milliseconds(float64(p.ConnectTimeout)), ""},
		{"Read timeout", format.Milliseconds(float64(p.ReadTimeout)), ""},
		{"TLS versions", or(strings.Join(p.EnabledSSLProtocols, ", "), "TLSv1.2, TLSv1.3"), ""},
		{"Ordering", or(strings.ToLower(p.Ordering), "none"), ""},
		retryKnob(p.Retry, inPortal),
	}
	if p.ResponseRegex != "" {
		knobs = append(knobs, knob{"Status must match", p.ResponseRegex, ""})
	}
	if p.ResponseBodyRegex != "" {
		knobs = append(knobs, knob{"Body must match", p.ResponseBodyRegex, ""})
	}
	return append(knobs, requestKnobs(p)...)
}

func retryKnob(r *client.RetryPolicy, inPortal bool) knob {
	r = cmp.Or(r, &client.RetryPolicy{Policy: string(model.RetryInfobip)})
	k := knob{"Retry policy", r.Policy, ""}
	if inPortal && r.Policy == string(model.RetryInfobip) {
		k.Value = builtInRetries
	}
	var notes []string
	for _, s := range r.Schedule {
		notes = append(notes, waitText(s))
	}
	if len(notes) > 0 {
		notes = []string{"after " + strings.Join(notes, ", ")}
	}
	if r.MaxAttempts > 0 {
		notes = append(notes, "at most "+format.Plural(r.MaxAttempts, "attempt", "attempts"))
	}
	if r.MaxAge > 0 {
		notes = append(notes, "for "+format.Duration(time.Duration(r.MaxAge)*time.Second))
	}
	k.Note = strings.Join(notes, "; ")
	return k
}
