package health

import (
	"example.com/belfry/api/client"
	"example.com/belfry/api/console/internal/format"
	"example.com/belfry/api/console/internal/web"
	"example.com/belfry/fsm/model"
)

// These texts suit operators and customers alike: "it" is the profile or the endpoint.
const (
	skipsEvents = "New events are skipped, but can be recovered from the history."
	keepsEvents = "New events are kept as dead letters. You can recover them after you enable it."
)

// DisabledEffect is the warning about the effect of disabling a profile.
const DisabledEffect = skipsEvents + " Pending deliveries are kept."

// HaltOf returns "disabled" or "paused" for a profile that receives no deliveries, and a text that
// explains the effect on its events. Both are empty for an active profile.
func HaltOf(p client.Profile) (word, effect string) {
	switch {
	case !web.ProfileEnabled(p) && p.DisabledReason == "":
		return "disabled", DisabledEffect
	case !web.ProfileEnabled(p) && p.DisabledAt.IsZero(): // a node runs a version that keeps no events
		return "disabled", format.Sentence(p.DisabledReason) + ". " + DisabledEffect
	case !web.ProfileEnabled(p) && p.Paused:
		return "disabled", format.Sentence(p.DisabledReason) + ". Deliveries stay pending until it is enabled and resumed."
	case !web.ProfileEnabled(p):
		return "disabled", format.Sentence(p.DisabledReason) + ". " + keepsEvents
	case p.Paused:
		return "paused", "New and existing deliveries stay pending until it is resumed."
	}
	return "", ""
}

// Disabler returns the name to show for the actor that disabled a profile. It returns "" in the
// portal, which names neither belfry nor the operator's keys and users.
func Disabler(v *web.Visit, actor string) string {
	switch {
	case v.InPortal():
		return ""
	case actor == model.SystemActor:
		return "belfry"
	}
	return actor
}
