package setup

import (
	"example.com/belfry/api/client"
	"example.com/belfry/api/console/internal/health"
	"example.com/belfry/api/console/internal/web"
	"example.com/belfry/dispatch/event"
	"example.com/belfry/fsm/model"
)

func switchScreens() []web.Screen {
	const manage = model.ScopeSubscriptionsManage
	return []web.Screen{
		{Path: "/profiles/{id}/enabled", Title: "Enable or disable", Scope: manage, Post: switchProfile},
		{Path: "/profiles/{id}/disable", File: "confirm.html", Title: "Disable", Scope: manage, Get: askDisableProfile, Post: switchProfile},
		{Path: "/profiles/{id}/paused", Title: "Pause or resume", Scope: manage, Post: pauseProfile},
		{Path: "/profiles/{id}/missed", Title: "Replay missed events", Scope: model.ScopeEventsResend, Post: replayMissed},
	}
}

// HaltCard is the part of a profile's or endpoint's page that explains why it is paused or
// disabled, and how many events it has missed.
type HaltCard struct {
	// Word and Effect are the state and its consequence, as [health.HaltOf] returns them.
	Word, Effect string
	// By names who disabled the profile. It is empty if that is unknown, and in the portal.
	By string
	// Missed is the number of dead letters that the profile has because belfry disabled it.
	Missed int
}

// HaltCardOf returns the [HaltCard] of p. It asks the API for the missed events.
func HaltCardOf(v *web.Visit, p client.Profile) (c HaltCard) {
	c.Word, c.Effect = health.HaltOf(p)
	c.By, c.Missed = health.Disabler(v, p.DisabledBy), readMissed(v, p.ProfileID).DeadLetters
	return c
}

// readMissed returns the events that a profile has missed, or zero if they cannot be read. Errors
// are ignored because dead letters also have a page of their own.
func readMissed(v *web.Visit, profileID string) (m event.Missed) {
	if v.Can(model.ScopeEventsRead) {
		m, _ = v.API.Missed(v.Ctx(), profileID)
	}
	return m
}

func askDisableProfile(v *web.Visit) (*web.Answer, error) {
	p, err := v.API.Profile(v.Ctx(), v.Param("id"), client.Read{})
	if err != nil {
		return nil, err
	}
	k := web.Confirmation{
		Question: "Disable profile " + p.ProfileID + "?", Verb: "Disable and skip new events", Cancel: web.At("/profiles/{}", p.ProfileID),
		Effects: []string{health.DisabledEffect, "To keep new events, pause the profile instead."},
	}
	return v.Confirm(k).Under("Notification profiles", web.At("/profiles")).Under(p.ProfileID, k.Cancel), nil
}

// switchProfile enables a profile if the form says so, and else disables it.
func switchProfile(v *web.Visit) (*web.Answer, error) {
	id, on := v.Param("id"), v.Form().Has("enabled", "true")
	if _, err := v.API.UpdateProfile(v.Ctx(), id, client.ProfileUpdate{Enabled: model.Some(on)}); err != nil {
		return nil, err
	}
	if !on {
		return v.Warn(web.At("/profiles/{}", id), "The profile %s is disabled. %s", id, health.DisabledEffect), nil
	}
	return v.Done(web.At("/profiles/{}", id), "The profile %s is enabled.", id), nil
}

func pauseProfile(v *web.Visit) (*web.Answer, error) {
	id, paused := v.Param("id"), v.Form().Has("paused", "true")
	if _, err := v.API.UpdateProfile(v.Ctx(), id, client.ProfileUpdate{Paused: model.Some(paused)}); err != nil {
		return nil, err
	}
	if paused {
		return v.Done(web.At("/profiles/{}", id), "The profile %s is paused.", id), nil
	}
	return v.Done(web.At("/profiles/{}", id), "The profile %s was resumed.", id), nil
}

func replayMissed(v *web.Visit) (*web.Answer, error) {
	id := v.Param("id")
	m, err := v.API.Missed(v.Ctx(), id)
	if err != nil {
		return nil, err
	}
	if m.DeadLetters == 0 {
		return v.Warn(web.At("/profiles/{}", id), "The profile %s has no missed events. They were already replayed or have expired.", id), nil
	}
	job, err := v.API.StartReplay(v.Ctx(), client.ReplayRequest{Filter: m.Filter})
	if err != nil {
		return nil, err
	}
	return v.Done(web.At("/replays/{}", job.ID), "The replay has started."), nil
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
		{Verb: "Enable", done: "enabled", Icon: "check", Effect: "The profiles will receive new events again. You can replay events missed after an automatic disabling from each profile's page.", do: set(client.ProfileUpdate{Enabled: model.Some(true)})},
		{Verb: "Disable", done: "disabled", Icon: "warn", Effect: health.DisabledEffect + " To keep new events, pause the profiles instead.", do: set(client.ProfileUpdate{Enabled: model.Some(false)})},
	}
}
