package health

import (
	"example.com/belfry/api/client"
	"example.com/belfry/api/console/internal/format"
	"example.com/belfry/api/console/internal/web"
	"example.com/belfry/fsm/model"
)

// SkipsEvents is what a person has to know before disabling a profile.
const SkipsEvents = "New events are skipped, and only a catch-up can send them later. Pending deliveries are kept."

// HaltOf says in a word why nothing is delivered to a profile, and what becomes of its events; both
// are empty if it delivers.
func HaltOf(p client.Profile) (word, effect string) {
	switch {
	case !web.ProfileEnabled(p) && p.DisabledReason == "":
		return "disabled", SkipsEvents
	case !web.ProfileEnabled(p) && p.DisabledAt.IsZero(): // a node runs a version that keeps no events
		return "disabled", format.Sentence(p.DisabledReason) + ". " + SkipsEvents
	case !web.ProfileEnabled(p) && p.Paused:
		return "disabled", format.Sentence(p.DisabledReason) + ". Deliveries stay pending until the profile is enabled and resumed."
	case !web.ProfileEnabled(p):
		return "disabled", format.Sentence(p.DisabledReason) + ". New events are kept as dead letters. You can replay them after you enable the profile."
	case p.Paused:
		return "paused", "New and existing deliveries stay pending until the profile is resumed."
	}
	return "", ""
}

// Disabler names who disabled a profile. The portal names neither belfry nor the operator's keys and users.
func Disabler(v *web.Visit, actor string) string {
	switch {
	case v.InPortal():
		return ""
	case actor == model.SystemActor:
		return "belfry"
	}
	return actor
}
