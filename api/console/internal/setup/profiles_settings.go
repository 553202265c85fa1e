package setup

import (
	"cmp"
	"strings"
	"time"

	"example.com/belfry/api/client"
	"example.com/belfry/api/configfile"
	"example.com/belfry/api/console/internal/format"
	"example.com/belfry/api/console/internal/web"
	"example.com/belfry/fsm/model"
)

// ProfileSettings are the settings of a profile, prepared for its page.
type ProfileSettings struct {
	Knobs []knob
	CAs   []authorityRow
	// YAML is the profile as written in a configuration file.
	YAML string
}

// SettingsOf returns the settings of p.
func SettingsOf(v *web.Visit, p client.Profile) *ProfileSettings {
	return &ProfileSettings{Knobs: knobsOf(p, v.InPortal()), CAs: authoritiesOf(v, p), YAML: v.YAML(configfile.Objects{Profiles: []client.Profile{p}})}
}

// knob is a setting and its value, as a profile's page lists it.
type knob struct{ Label, Value, Note string }

// usersShown is how many referring objects the page of an object lists.
const usersShown = 20

// knobsOf returns the delivery settings of a profile.
func knobsOf(p client.Profile, inPortal bool) []knob {
	if p.Pulls() {
		return pullKnobs(p)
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
		{"Content type", cmp.Or(p.Webhook.ContentType, model.DefaultContentType), ""},
		{"Window size", format.Plural(p.WindowSize, "concurrent request", "concurrent requests"), ""},
		{"Rate limit", rate, ""},
		{"Batch size", batch, ""},
		{"Connect timeout", format.Milliseconds(float64(p.ConnectTimeout)), ""},
		{"Read timeout", format.Milliseconds(float64(p.ReadTimeout)), ""},
		{"TLS versions", cmp.Or(strings.Join(p.EnabledSSLProtocols, ", "), "TLSv1.2, TLSv1.3"), ""},
		{"Ordering", cmp.Or(strings.ToLower(p.Ordering), "none"), ""},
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
