package console

import (
	"example.com/belfry/api/client"
	"example.com/belfry/dispatch/event"
	"example.com/belfry/fsm/model"
)

// skipsEvents is what a person has to know before disabling a profile.
const skipsEvents = "New events are skipped, and only a catch-up can send them later. Pending deliveries are kept."

func switchScreens() []screen {
	const manage = model.ScopeSubscriptionsManage
	return []screen{
		{path: "/profiles/{id}/enabled", title: "Enable or disable", scope: manage, post: switchProfile},
		{path: "/profiles/{id}/disable", file: "confirm.html", title: "Disable", scope: manage, get: askDisableProfile, post: switchProfile},
		{path: "/profiles/{id}/paused", title: "Pause or resume", scope: manage, post: pauseProfile},
		{path: "/profiles/{id}/missed", title: "Replay missed events", scope: model.ScopeEventsResend, post: replayMissed},
	}
}

// haltOf says in a word why nothing is delivered to a profile, and what becomes of its events; both
// are empty if it delivers.
func haltOf(p client.Profile) (word, effect string) {
	switch {
	case !enabled(p) && p.DisabledReason == "":
		return "disabled", skipsEvents
	case !enabled(p) && p.DisabledAt.IsZero(): // a node runs a version that keeps no events
		return "disabled", sentence(p.DisabledReason) + ". " + skipsEvents
	case !enabled(p) && p.Paused:
		return "disabled", sentence(p.DisabledReason) + ". Deliveries stay pending until the profile is enabled and resumed."
	case !enabled(p):
		return "disabled", sentence(p.DisabledReason) + ". New events are kept as dead letters. You can replay them after you enable the profile."
	case p.Paused:
		return "paused", "New and existing deliveries stay pending until the profile is resumed."
	}
	return "", ""
}

// haltCard is what the page of a profile says about that, and about the events that it has missed.
type haltCard struct {
	Word, Effect string
	// By is who disabled it; empty: not known, or not the visitor's business.
	By     string
	Missed int
}

func (v *visit) haltCard(p client.Profile) (c haltCard) {
	c.Word, c.Effect = haltOf(p)
	c.By, c.Missed = v.disabler(p.DisabledBy), v.missed(p.ProfileID).DeadLetters
	return c
}

// disabler names who disabled a profile. The portal names neither belfry nor the operator's keys and users.
func (v *visit) disabler(actor string) string {
	switch {
	case v.inPortal():
		return ""
	case actor == model.SystemActor:
		return "belfry"
	}
	return actor
}

// missed is zero if it cannot be read: the dead letters have their own page too.
func (v *visit) missed(profileID string) (m event.Missed) {
	if v.can(model.ScopeEventsRead) {
		m, _ = v.api.Missed(v.ctx(), profileID)
	}
	return m
}

func askDisableProfile(v *visit) (*answer, error) {
	p, err := v.api.Profile(v.ctx(), v.param("id"), client.Read{})
	if err != nil {
		return nil, err
	}
	k := confirmation{
		Question: "Disable profile " + p.ProfileID + "?", Verb: "Disable and skip new events", Cancel: at("/profiles/{}", p.ProfileID),
		Effects: []string{skipsEvents, "To keep new events, pause the profile instead."},
	}
	return v.confirm(k).under("Notification profiles", at("/profiles")).under(p.ProfileID, k.Cancel), nil
}

// switchProfile enables a profile if the form says so, and else disables it.
func switchProfile(v *visit) (*answer, error) {
	id, on := v.param("id"), v.form().Has("enabled", "true")
	if _, err := v.api.UpdateProfile(v.ctx(), id, client.ProfileUpdate{Enabled: model.Some(on)}); err != nil {
		return nil, err
	}
	if !on {
		return v.warn(at("/profiles/{}", id), "The profile %s is disabled. %s", id, skipsEvents), nil
	}
	return v.done(at("/profiles/{}", id), "The profile %s is enabled.", id), nil
}

func pauseProfile(v *visit) (*answer, error) {
	id, paused := v.param("id"), v.form().Has("paused", "true")
	if _, err := v.api.UpdateProfile(v.ctx(), id, client.ProfileUpdate{Paused: model.Some(paused)}); err != nil {
		return nil, err
	}
	if paused {
		return v.done(at("/profiles/{}", id), "The profile %s is paused.", id), nil
	}
	return v.done(at("/profiles/{}", id), "The profile %s was resumed.", id), nil
}

func replayMissed(v *visit) (*answer, error) {
	id := v.param("id")
	m, err := v.api.Missed(v.ctx(), id)
	if err != nil {
		return nil, err
	}
	if m.DeadLetters == 0 {
		return v.warn(at("/profiles/{}", id), "The profile %s has no missed events. They were already replayed or have expired.", id), nil
	}
	job, err := v.api.StartReplay(v.ctx(), client.ReplayRequest{Filter: m.Filter})
	if err != nil {
		return nil, err
	}
	return v.done(at("/replays/{}", job.ID), "The replay has started."), nil
}

// profileSwitches are the actions on a selection of profiles that stop and start their deliveries.
func profileSwitches() []bulkAction {
	set := func(u client.ProfileUpdate) func(*visit, *form, string) error {
		return func(v *visit, _ *form, id string) error {
			_, err := v.api.UpdateProfile(v.ctx(), id, u)
			return err
		}
	}
	return []bulkAction{
		{Verb: "Pause", done: "paused", Icon: "pause", Effect: "New and existing deliveries stay pending until the profiles are resumed.", do: set(client.ProfileUpdate{Paused: model.Some(true)})},
		{Verb: "Resume", done: "resumed", Icon: "play", Effect: "Pending deliveries will be sent.", do: set(client.ProfileUpdate{Paused: model.Some(false)})},
		{Verb: "Enable", done: "enabled", Icon: "check", Effect: "The profiles will receive new events again. You can replay events missed after a 410 from each profile's page.", do: set(client.ProfileUpdate{Enabled: model.Some(true)})},
		{Verb: "Disable", done: "disabled", Icon: "warn", Effect: skipsEvents + " To keep new events, pause the profiles instead.", do: set(client.ProfileUpdate{Enabled: model.Some(false)})},
	}
}
