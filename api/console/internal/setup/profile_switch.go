package setup

import (
	"example.com/belfry/api/client"
	"example.com/belfry/api/console/internal/health"
	"example.com/belfry/api/console/internal/web"
	"example.com/belfry/fsm/model"
)

func askDisableProfile(v *web.Visit) (*web.Answer, error) {
	p, err := v.API.Profile(v.Ctx(), v.Param("id"), client.Read{})
	if err != nil {
		return nil, err
	}
	k := web.Confirmation{
		Question: "Disable profile " + p.ProfileID + "?", Verb: "Disable and skip new events", Cancel: web.At("/profiles/{}", p.ProfileID),
		Effects: []string{health.DisabledEffect, "To keep new events, pause the profile instead."},
	}
	return web.UnderWebhook(v, v.Confirm(k), p), nil
}

func disableProfile(v *web.Visit) (*web.Answer, error) {
	id := v.Param("id")
	if _, err := v.API.UpdateProfile(v.Ctx(), id, client.ProfileUpdate{Enabled: model.Some(false)}); err != nil {
		return nil, err
	}
	return v.Warn(web.At("/profiles/{}", id), "The profile %s was disabled.", id), nil
}

// profileSwitches returns the bulk actions that pause, resume, enable and disable profiles.
func profileSwitches() []bulkAction {
	set := func(u client.ProfileUpdate) func(*web.Visit, *web.Form, string) error {
		return func(v *web.Visit, _ *web.Form, id string) error {
			_, err := v.API.UpdateProfile(v.Ctx(), id, u)
			return err
		}
	}
	return []bulkAction{
		{Verb: "Pause", done: "paused", Icon: "pause", Effect: "New and existing deliveries stay pending until the profiles are resumed.", do: set(client.ProfileUpdate{Paused: model.Some(true)})},
		{Verb: "Resume", done: "resumed", Icon: "play", Effect: "Pending deliveries will be sent.", do: set(client.ProfileUpdate{Paused: model.Some(false)})},
		{Verb: "Enable", done: "enabled", Icon: "check", Effect: "The profiles will receive new events again. To send what a profile has missed, choose Recover events on its page.", do: set(client.ProfileUpdate{Enabled: model.Some(true)})},
		{Verb: "Disable", done: "disabled", Icon: "warn", Effect: health.DisabledEffect + " To keep new events, pause the profiles instead.", do: set(client.ProfileUpdate{Enabled: model.Some(false)})},
	}
}
